/** The actions on a message: the common ones in a hover toolbar, and all of them in a menu. */

import { post } from '../../client/commands/actions';
import { linkTo } from '../../client/commands/history-location';
import { parseInput } from '../../client/commands/input';
import { MESSAGE_COMMANDS } from '../../client/commands/table';
import { answeredBy } from '../../client/model/message-changes';
import { shownNick } from '../../client/model/messages';
import { run } from '../../client/model/run-command';
import type { MessageEvent } from '../../client/session/events';
import { quotation } from '../../client/text/events';
import { copiedOf } from '../../client/text/markdown';
import { badgesFor } from '../../client/text/relevance';
import { sanitizeLine } from '../../client/text/sanitize';
import type { Chat } from '../chat';
import { isTouch } from '../screen';
import { focusInput, focusSoon } from './focus';
import { IconButton, isIconName } from './icon';
import { type Choice, Menu, placeOf } from './menu';
import { Modal } from './modal';

const QUICK = ['👍', '❤️', '🎉', '😄', '👀'];
const IN_TOOLBAR = 3;

interface Props {
  readonly chat: Chat;
  readonly message: MessageEvent;
}

/** The current version of the message with this index, from the room or the open thread; undefined if it is not loaded. */
export function messageAt({ model, threads }: Chat, index: number): MessageEvent | undefined {
  return (
    answeredBy(model.current, { target: index }) ?? threads.shown?.messages.find((message) => message.index === index)
  );
}

export function showThread(chat: Chat, message: MessageEvent): void {
  chat.threads.open(message);
  focusSoon(isTouch() ? '.thread .messages' : '.thread textarea');
}

export function beginEdit({ writing }: Chat, message: MessageEvent): void {
  writing.beginEdit(message);
  focusInput(writing.placeOf(message.index));
}

function beginReply({ writing }: Chat, message: MessageEvent): void {
  writing.beginReply(message);
  focusInput(writing.placeOf(message.index));
}

/** Toggles the user's reaction with this emoji. */
function react(chat: Chat, message: MessageEvent, emoji: string): void {
  const on = !badgesFor(message, [], chat.model.person).some(({ isOwn, command }) => isOwn && command?.emoji === emoji);
  chat.act((model) => run(model, post({ type: 'react', room: model.current.name, index: message.index, emoji, on })));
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
    pickReaction(chat, message, near ?? placeOf(event));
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
  const more = (event: Event) => chat.navigation.open({ type: 'message-menu', message, near: placeOf(event) });
  if (message.deleted) return null;
  return (
    <div class="toolbar-track">
      <div class="toolbar">
        <Reactions chat={chat} message={message} count={IN_TOOLBAR} />
        <IconButton icon="reply" label="Reply" tabIndex={-1} onClick={() => beginReply(chat, message)} />
        {!chat.threads.has(message.index) && (
          <IconButton icon="thread" label="Open the thread" tabIndex={-1} onClick={() => showThread(chat, message)} />
        )}
        <IconButton icon="more" label="More" tabIndex={-1} onClick={more} />
      </div>
    </div>
  );
}

export function MessageMenu({ chat, message: opened, near }: Props & { near: DOMRect }) {
  const message = messageAt(chat, opened.index) ?? opened;
  const reactions = badgesFor(message, chat.model.preferences.ignored).filter(({ command }) => command);
  return (
    <Menu chat={chat} title="Message" near={near} choices={choicesFor(chat, message)}>
      <p class="about">
        <bdi>{sanitizeLine(quotation(message.index, message))}</bdi>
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
  const [isThere, isOwn] = [!message.deleted, message.author === person];
  // The room's moderators may also delete other people's messages.
  const mayDelete = isOwn || current.people.some((one) => one.moderator && one.nick === nick);
  const link = `${location.origin}${location.pathname}#${linkTo(current.name, message.position, nick)}`;
  const [copied, author] = [copiedOf(message.text), shownNick(message)];
  const all: readonly (Choice | false)[] = [
    isThere && { icon: 'reply', label: 'Reply', act: () => beginReply(chat, message) },
    !chat.threads.has(message.index) && {
      icon: 'thread',
      label: 'Open the thread',
      act: () => showThread(chat, message),
    },
    isThere && isOwn && { icon: 'edit', label: 'Edit', act: () => beginEdit(chat, message) },
    ...(isThere ? commandChoices(chat, message) : []),
    isThere && { icon: 'copy', label: 'Copy text', act: () => chat.copy(message.text) },
    copied !== message.text && { icon: 'code', label: 'Copy code', act: () => chat.copy(copied) },
    { icon: 'link', label: 'Copy link', act: () => chat.copy(link) },
    !isOwn && { icon: 'person', label: `About ${author}`, act: () => chat.show({ type: 'person', nick: author }) },
    isThere &&
      mayDelete && {
        icon: 'trash',
        label: 'Delete',
        isDangerous: true,
        act: () => chat.navigation.open({ type: 'delete', message }),
      },
  ];
  return all.filter((choice) => choice !== false);
}

/** The slash commands that ask for an entry in the menu. Each gets the icon of its name, if there is one. */
function commandChoices(chat: Chat, message: MessageEvent): readonly Choice[] {
  return MESSAGE_COMMANDS.flatMap(({ name, start, menuLabel }) => {
    if (!start || !menuLabel) return [];
    const act = () => chat.act((model) => run(model, parseInput(start(message), model.current.name, 'window')));
    return [{ icon: isIconName(name) ? name : 'next', label: menuLabel(message), act }];
  });
}

export function DeleteMessage({ chat, message }: Props) {
  const confirm = () => {
    chat.navigation.close();
    chat.act((model) => run(model, post({ type: 'delete', room: model.current.name, index: message.index })));
  };
  return (
    <Modal chat={chat} class="prompt" title="Delete this message?">
      <blockquote>
        <bdi>{sanitizeLine(quotation(message.index, message))}</bdi>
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
