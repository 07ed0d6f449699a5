/** Tracks the progress of the user's uploads. The view, not the model, reads the files and passes them to the session. Pure. */
import { formatBytes } from '../../lib/format';
import type { UploadEvent } from '../session/events';
import type { ChatModel } from './model';

export function onUpload(model: ChatModel, step: UploadEvent): ChatModel {
  const { uploads } = model;
  if (step.isOver) return { ...model, uploads: uploads.filter(({ id }) => id !== step.id) };
  const at = uploads.findIndex(({ id }) => id === step.id);
  return { ...model, uploads: at < 0 ? [...uploads, step] : uploads.with(at, step) };
}

export function formatUpload({ name, sent, bytes }: UploadEvent): string {
  return `${Math.floor((100 * sent) / Math.max(1, bytes))} % of ${formatBytes(bytes)}: ${name}`;
}
