/** The actions on a message: the common ones in a hover toolbar, and all of them in a menu. */

import type { MessageEvent } from '../../client/session/events';
import { linkTo } from '../../client/text/history-location';
import { copiedOf } from '../../client/text/markdown';
import { plainQuotation } from '../../client/text/quotation';
import { badgesFor } from '../../client/text/relevance';
import { sanitizeLine } from '../../client/text/sanitize';
import { answeredBy } from '../../ui/message-changes';
import { openThread } from '../../ui/thread';
import { moderates } from '../core/catalog';
import type { Chat } from '../core/chat';
import type { Choice } from '../core/choice';
import { focusInput, focusSoon } from '../core/focus';
import { IconButton, type IconName } from '../core/icon';
import { isTouch } from '../core/screen';
import { boundsOf, Menu } from './menu';
import { Modal } from './modal';

const QUICK = ['👍', '❤️', '🎉', '😄', '👀'];
const IN_TOOLBAR = 3;

interface Props {
  readonly chat: Chat;
  readonly message: MessageEvent;
}

/** The current version of the message with this index, from the room or the open thread; undefined if it is not loaded. */
export function messageAt({ model }: Chat, index: number): MessageEvent | undefined {
  return answeredBy(model.current, { target: index }) ?? (model.thread && answeredBy(model.thread, { target: index }));
}

export function showThread(chat: Chat, { index }: { index: number }, room = chat.model.current.name): void {
  chat.act((model) => openThread(model, room, index));
  focusSoon(isTouch() ? '.thread .messages' : '.thread textarea');
}

export function beginEdit({ drafts }: Chat, message: MessageEvent): void {
  drafts.beginEdit(message);
  focusInput(drafts.paneOf(message.index));
}

function beginReply(chat: Chat, message: MessageEvent): void {
  if (chat.drafts.paneOf(message.index) === 'room') showThread(chat, message);
  chat.drafts.beginReply(message);
  focusInput('thread');
}

/** Toggles the user's reaction with this emoji. */
function react(chat: Chat, message: MessageEvent, emoji: string): void {
  const on = !badgesFor(message, [], chat.model.person).some(({ isOwn, command }) => isOwn && command?.emoji === emoji);
  chat.post({ type: 'react', room: chat.model.current.name, index: message.index, emoji, on });
}

export function pickReaction(chat: Chat, message: MessageEvent, near: DOMRect): void {
  chat.navigation.open({ type: 'emoji', near, choose: (emoji) => react(chat, message, emoji) });
}

function Reactions({ chat, message, count, near }: Props & { count: number; near?: DOMRect }) {
  const tabIndex = near ? 0 : -1;
  const closeMenu = () => near && chat.navigation.close();
  const choose = (emoji: string) => {
    closeMenu();
    react(chat, message, emoji);
  };
  const pick = (event: Event) => {
    closeMenu();
    pickReaction(chat, message, near ?? boundsOf(event));
  };
  return (
    <>
      {QUICK.slice(0, count).map((emoji) => (
        <button key={emoji} type="button" class="icon-button emoji" tabIndex={tabIndex} onClick={() => choose(emoji)}>
          {emoji}
        </button>
      ))}
      <IconButton icon="smile" label="React" tabIndex={tabIndex} onClick={pick} />
    </>
  );
}

export function Toolbar({ chat, message }: Props) {
  const more = (event: Event) => chat.navigation.open({ type: 'message-menu', message, near: boundsOf(event) });
  if (message.deleted) return null;
  return (
    <div class="toolbar-track">
      <div class="toolbar">
        <Reactions chat={chat} message={message} count={IN_TOOLBAR} />
        <IconButton icon="reply" label="Reply" tabIndex={-1} onClick={() => beginReply(chat, message)} />
        <IconButton icon="more" label="More" tabIndex={-1} onClick={more} />
      </div>
    </div>
  );
}

export function MessageMenu({ chat, message: opened, near }: Props & { near: DOMRect }) {
  const message = messageAt(chat, opened.index) ?? opened;
  const reactions = badgesFor(message, chat.model.settings.ignored).filter(({ command }) => command);
  return (
    <Menu chat={chat} title="Message" near={near} choices={choicesFor(chat, message)}>
      <p class="about truncated">
        <bdi>{sanitizeLine(plainQuotation(chat.model, message.index, message))}</bdi>
      </p>
      {!message.deleted && (
        <div class="reactions">
          <Reactions chat={chat} message={message} count={QUICK.length} near={near} />
        </div>
      )}
      {reactions.length > 0 && <p class="who">{sanitizeLine(reactions.map(({ title }) => title).join(' · '))}</p>}
    </Menu>
  );
}

function choicesFor(chat: Chat, message: MessageEvent): readonly Choice[] {
  const { current, nick, person } = chat.model;
  const [exists, isOwn] = [!message.deleted, message.author === person];
  const mayDelete = isOwn || moderates(chat);
  const mayPin = !current.row?.repliesOnly && !current.preview;
  const post = (type: 'pin' | 'unpin' | 'mark-unread') => chat.post({ type, room: current.name, index: message.index });
  const link = `${location.origin}${location.pathname}#${linkTo(current.name, message.position, nick)}`;
  const copied = copiedOf(message.text);
  const choices: Choice[] = [];
  const add = (icon: IconName, label: string, act: () => void) => choices.push({ icon, label, act });
  if (exists) add('reply', 'Reply', () => beginReply(chat, message));
  else if (chat.drafts.paneOf(message.index) === 'room')
    add('thread', 'Open the thread', () => showThread(chat, message));
  if (exists && isOwn && !message.cards && !current.preview) add('edit', 'Edit', () => beginEdit(chat, message));
  if (exists && mayPin) add('pin', message.pinnedBy ? 'Unpin' : 'Pin', () => post(message.pinnedBy ? 'unpin' : 'pin'));
  if (exists) add('clock', 'Save for later', () => chat.navigation.open({ type: 'later', message }));
  if (exists && !current.preview) add('unread', 'Mark unread', () => post('mark-unread'));
  if (exists) add('copy', 'Copy text', () => chat.copy(message.text));
  if (copied !== message.text) add('code', 'Copy code', () => chat.copy(copied));
  add('link', 'Copy link', () => chat.copy(link));
  if (!isOwn) add('person', 'View profile', () => chat.show({ person: message.author ?? 0 }));
  const confirmDelete = () => chat.navigation.open({ type: 'delete', message });
  if (exists && mayDelete) choices.push({ icon: 'trash', label: 'Delete', act: confirmDelete, isDangerous: true });
  return choices;
}

export function DeleteMessage({ chat, message }: Props) {
  const confirm = () => {
    chat.navigation.close();
    chat.post({ type: 'delete', room: chat.model.current.name, index: message.index });
  };
  return (
    <Modal chat={chat} class="prompt" title="Delete this message?">
      <blockquote>
        <bdi>{sanitizeLine(plainQuotation(chat.model, message.index, message))}</bdi>
      </blockquote>
      <p>It will be deleted for everyone. This cannot be undone.</p>
      <div class="choices">
        <button type="button" onClick={() => chat.navigation.close()}>
          Cancel
        </button>
        <button type="button" class="primary danger" onClick={confirm}>
          Delete
        </button>
      </div>
    </Modal>
  );
}
