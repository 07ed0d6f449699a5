/**
 * Saves what a tab has not sent and what is not in its outbox (the store of unconfirmed commands): attached files,
 * their captions, and failed posts. If the tab closes, the tab that takes over its outbox puts the texts back into
 * their inputs, and tells the user which files were not sent.
 */

import { roomLabel } from '../../chat/values/names';
import type { ClientEvent } from '../../client/session/events';
import { draftOf, returnToDraft } from '../../ui/drafts';
import type { RoomDraft } from '../../ui/model';
import { addNotice, roomsOf } from '../../ui/rooms';
import type { Chat } from './chat';
import { load, save, type TabOutbox } from './storage';

/** A text and the input that it came from. A file has a name, and an ID once its upload has begun. */
export interface Unsent {
  readonly draft: RoomDraft;
  readonly fileName?: string;
  readonly fileId?: string;
}

/**
 * The list of unsent items that this tab last saved, for each outbox. An unchanged list is not written again, because that would bring
 * back data that signing out in another tab has deleted.
 */
const lastSaved = new WeakMap<TabOutbox, string>();

export function saveUnsent({ model, attachments }: Chat, outbox: TabOutbox): void {
  const failed = [...roomsOf(model), model.thread ?? []].flat().flatMap((room) =>
    room.failed.map(({ text, target, urgent }) => ({
      draft: draftOf({ ...room, isUrgent: urgent, ...(target && { root: room.root ?? target }) }, text),
    })),
  );
  const all = [...attachments.unsent, ...failed];
  const text = JSON.stringify(all);
  if (text !== lastSaved.get(outbox)) save(outbox.unsentKey, all.length > 0 ? all : undefined);
  lastSaved.set(outbox, text);
}

export function restoreUnsent(chat: Chat, { unsentKey, saved }: TabOutbox): void {
  // Skip files whose upload had finished. Their message is in the outbox and will still be posted, so restoring the caption would
  // duplicate it.
  const lost = (load<Unsent[]>(unsentKey) ?? []).filter(
    ({ fileId }) => !saved?.commands.some((command) => command.type === 'share' && command.file === fileId),
  );
  save(unsentKey, undefined);
  if (lost.length === 0) return;
  chat.act((model) => lost.reduce((next, { draft }) => returnToDraft(next, draft), model));
  chat.drafts.save();
  const lines = lost.map(({ draft: { name, thread, text, isUrgent }, fileName }) => {
    const where = `${thread ? 'a thread in ' : ''}${roomLabel(name)}`;
    // Say "may not have been sent" for a message, because a post can fail without its outcome being known.
    const what = fileName ? `${fileName} was not` : `${isUrgent ? 'An urgent' : 'A'} message may not have been`;
    return `${what} sent to ${where} before its tab closed.${text && ' Your text is back in that input.'}`;
  });
  chat.toasts.add(lines.join('\n'), true, 'until dismissed');
}

/** If the event is the failure of a command that a closed tab left in this outbox, shows its text, which is stored nowhere else. */
export function showIfFailed(chat: Chat, { saved }: TabOutbox, event: ClientEvent): void {
  if (event.type !== 'error') return;
  const command = saved?.commands.find((_, at) => event.id === `restored ${saved.settled + at + 1}`);
  if (!command) return;
  const text = 'text' in command ? `\n\n${command.text}` : '';
  const problem = `A message from a tab that you closed may not have been sent: ${event.message}${text}`;
  chat.act((model) => addNotice(model, text ? 'warning' : 'info', problem));
}
