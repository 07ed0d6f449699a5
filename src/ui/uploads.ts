/** Tracks the progress of the user's uploads. The view, not the model, reads the files and passes them to the session. Pure. */

import type { UploadEvent } from '../client/session/events';
import { formatBytes } from '../lib/format';
import type { ChatModel } from './model';
import { notice } from './rooms';

export function onUpload(model: ChatModel, step: UploadEvent): ChatModel {
  const { uploads } = model;
  if (step.isOver) {
    const next = { ...model, uploads: uploads.filter(({ id }) => id !== step.id) };
    // Uploading a photo or an icon posts no message, so confirm it with a notice.
    return step.isPicture && step.sent > 0 ? notice(next, `the web app now shows ${step.name}`) : next;
  }
  const at = uploads.findIndex(({ id }) => id === step.id);
  return { ...model, uploads: at < 0 ? [...uploads, step] : uploads.with(at, step) };
}

export function formatUpload({ name, sent, bytes }: UploadEvent): string {
  return `${Math.floor((100 * sent) / Math.max(1, bytes))} % of ${formatBytes(bytes)}: ${name}`;
}
