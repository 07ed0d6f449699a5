/**
 * The chat's name and icon. The initial ones come with the page from the gateway; later changes come from the model.
 */
import type { ChatModel } from '../../ui/model';

const SERVED_NAME = document.title;

export function chatName(model?: ChatModel): string {
  return (model?.branding?.name ?? SERVED_NAME) || 'Synod';
}

/** The URL of the chat's icon. It includes the icon's ID, so that caches do not serve the old icon after a change. */
export function chatIcon({ branding }: ChatModel): string {
  return branding ? `icon.svg?id=${branding.icon}` : 'icon.svg';
}
