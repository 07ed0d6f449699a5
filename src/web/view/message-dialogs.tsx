/** The menu with all actions on a message, and the prompt that confirms a deletion. */

import type { MessageEvent } from '../../client/session/events';
import { linkTo } from '../../client/text/history-location';
import { copiedOf } from '../../client/text/markdown';
import { plainQuotation } from '../../client/text/quotation';
import { badgesFor } from '../../client/text/relevance';
import { sanitizeLine } from '../../client/text/sanitize';
import { moderates } from '../core/catalog';
import type { Chat } from '../core/chat';
import type { Choice } from '../core/choice';
import type { IconName } from '../core/icon';
import { Menu } from './menu';
import { beginEdit, beginReply, insertLink, messageAt, type Props, QUICK, Reactions, showThread } from './message-menu';
import { Modal } from './modal';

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
  const exists = !message.deleted;
  const isOwn = message.author === person;
  const mayDelete = isOwn || moderates(chat);
  const mayPin = !current.row?.repliesOnly && !current.preview;
  const pane = chat.drafts.paneOf(message.index);
  const post = (type: 'pin' | 'unpin' | 'mark-unread') => chat.post({ type, room: current.name, index: message.index });
  const link = linkTo(current.name, message.position, nick);
  const copied = copiedOf(message.text);
  const choices: Choice[] = [];
  const add = (icon: IconName, label: string, act: () => void) => choices.push({ icon, label, act });
  if (exists) add('reply', 'Reply', () => beginReply(chat, message));
  else if (pane === 'room') add('thread', 'Open the thread', () => showThread(chat, message));
  const timelineOf = { room: current.name, index: message.index };
  if (exists && (message.alert || message.urgency)) add('bell', 'Timeline', () => chat.show({ timelineOf }));
  if (exists && !chat.drafts.isBlocked(pane)) add('quote', 'Quote', () => insertLink(chat, pane, link));
  if (exists) add('next', 'Forward', () => chat.navigation.open({ type: 'switcher', forwarded: link }));
  if (exists && isOwn && !message.cards && !current.preview) add('edit', 'Edit', () => beginEdit(chat, message));
  if (exists && mayPin) add('pin', message.pinnedBy ? 'Unpin' : 'Pin', () => post(message.pinnedBy ? 'unpin' : 'pin'));
  if (exists) add('clock', 'Save for later', () => chat.navigation.open({ type: 'later', message }));
  if (exists && !current.preview) add('unread', 'Mark unread', () => post('mark-unread'));
  if (exists) add('copy', 'Copy text', () => chat.copy(message.text));
  if (copied !== message.text) add('code', 'Copy code', () => chat.copy(copied));
  add('link', 'Copy link', () => chat.copy(`${location.origin}${location.pathname}#${link}`));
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
