/** The chat's name and icon. The gateway serves them with the web app, and the model has later changes. */
import type { ChatModel } from '../../ui/model';

const SERVED_NAME = document.title;

export function chatName(model?: ChatModel): string {
  return (model?.branding?.name ?? SERVED_NAME) || 'Synod';
}

/** The ID makes the browser and the gateway load a changed icon. */
export function chatIcon({ branding }: ChatModel): string {
  return branding ? `icon.svg?id=${branding.icon}` : 'icon.svg';
}
