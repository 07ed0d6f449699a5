/** The actions on a message: the common ones in a hover toolbar, and all of them in a menu. */

import { post } from '../../client/commands/actions';
import { linkTo } from '../../client/commands/place';
import { answeredBy } from '../../client/model/changes';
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
import { IconButton } from './icon';
import { type Choice, Menu, placeOf } from './menu';
import { Modal } from './modal';

const QUICK = ['👍', '❤️', '🎉', '😄', '👀'];
const IN_TOOLBAR = 3;

interface Props {
  readonly chat: Chat;
  readonly line: MessageEvent;
}

/** The current version of the message with this index, from the room or the open thread; undefined if it is not loaded. */
export function lineAt({ model, threads }: Chat, index: number): MessageEvent | undefined {
  return answeredBy(model.current, { target: index }) ?? threads.shown?.lines.find((line) => line.index === index);
}

export function showThread(chat: Chat, line: MessageEvent): void {
  chat.threads.open(line);
  focusSoon(isTouch() ? '.thread .lines' : '.thread textarea');
}

export function beginEdit({ writing }: Chat, line: MessageEvent): void {
  writing.beginEdit(line);
  focusInput(writing.placeOf(line.index));
}

function beginReply({ writing }: Chat, line: MessageEvent): void {
  writing.beginReply(line);
  focusInput(writing.placeOf(line.index));
}

/** Toggles the user's reaction with this emoji. */
function react(chat: Chat, line: MessageEvent, emoji: string): void {
  const on = !badgesFor(line, [], chat.model.person).some(({ isOwn, command }) => isOwn && command?.emoji === emoji);
  chat.act((model) => run(model, post({ type: 'react', room: model.current.name, index: line.index, emoji, on })));
}

export function pickReaction(chat: Chat, line: MessageEvent, near: DOMRect): void {
  chat.navigation.open({ type: 'emoji', near, choose: (emoji) => react(chat, line, emoji) });
}

function Reactions({ chat, line, count, near }: Props & { count: number; near?: DOMRect }) {
  const tabIndex = near ? 0 : -1;
  const closeMenu = () => near && chat.navigation.close();
  const choose = (emoji: string) => {
    closeMenu();
    react(chat, line, emoji);
  };
  const pick = (event: Event) => {
    closeMenu();
    pickReaction(chat, line, near ?? placeOf(event));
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

export function Toolbar({ chat, line }: Props) {
  const more = (event: Event) => chat.navigation.open({ type: 'line-menu', line, near: placeOf(event) });
  if (line.deleted) return null;
  return (
    <div class="toolbar-track">
      <div class="toolbar">
        <Reactions chat={chat} line={line} count={IN_TOOLBAR} />
        <IconButton icon="reply" label="Reply" tabIndex={-1} onClick={() => beginReply(chat, line)} />
        {!chat.threads.has(line.index) && (
          <IconButton icon="thread" label="Open the thread" tabIndex={-1} onClick={() => showThread(chat, line)} />
        )}
        <IconButton icon="more" label="More" tabIndex={-1} onClick={more} />
      </div>
    </div>
  );
}

export function LineMenu({ chat, line: opened, near }: Props & { near: DOMRect }) {
  const line = lineAt(chat, opened.index) ?? opened;
  const reactions = badgesFor(line, chat.model.preferences.ignored).filter(({ command }) => command);
  return (
    <Menu chat={chat} title="Message" near={near} choices={choicesFor(chat, line)}>
      <p class="about">
        <bdi>{sanitizeLine(quotation(line.index, line))}</bdi>
      </p>
      {!line.deleted && (
        <div class="reactions">
          <Reactions chat={chat} line={line} count={QUICK.length} near={near} />
        </div>
      )}
      {reactions.length > 0 && <p class="who">{sanitizeLine(reactions.map(({ title }) => title).join(' · '))}</p>}
    </Menu>
  );
}

function choicesFor(chat: Chat, line: MessageEvent): readonly Choice[] {
  const { current, nick, person } = chat.model;
  const [isThere, isOwn] = [!line.deleted, line.author === person];
  // The room's moderators may also delete other people's messages.
  const mayDelete = isOwn || current.people.some((one) => one.moderator && one.nick === nick);
  const link = `${location.origin}${location.pathname}#${linkTo(current.name, line.position, nick)}`;
  const [copied, author] = [copiedOf(line.text), shownNick(line)];
  const all: readonly (Choice | false)[] = [
    isThere && { icon: 'reply', label: 'Reply', act: () => beginReply(chat, line) },
    !chat.threads.has(line.index) && { icon: 'thread', label: 'Open the thread', act: () => showThread(chat, line) },
    isThere && isOwn && { icon: 'edit', label: 'Edit', act: () => beginEdit(chat, line) },
    isThere && { icon: 'copy', label: 'Copy text', act: () => chat.copy(line.text) },
    copied !== line.text && { icon: 'code', label: 'Copy code', act: () => chat.copy(copied) },
    { icon: 'link', label: 'Copy link', act: () => chat.copy(link) },
    !isOwn && { icon: 'person', label: `About ${author}`, act: () => chat.show({ type: 'person', nick: author }) },
    isThere &&
      mayDelete && {
        icon: 'trash',
        label: 'Delete',
        isDangerous: true,
        act: () => chat.navigation.open({ type: 'delete', line }),
      },
  ];
  return all.filter((choice) => choice !== false);
}

export function DeleteLine({ chat, line }: Props) {
  const confirm = () => {
    chat.navigation.close();
    chat.act((model) => run(model, post({ type: 'delete', room: model.current.name, index: line.index })));
  };
  return (
    <Modal chat={chat} class="prompt" title="Delete this message?">
      <blockquote>
        <bdi>{sanitizeLine(quotation(line.index, line))}</bdi>
      </blockquote>
      <p>It is erased from all servers, and nobody can bring it back.</p>
      <div class="choices">
        <button type="button" onClick={() => chat.navigation.close()}>
          Keep it
        </button>
        <button type="button" class="primary danger" onClick={confirm}>
          Delete
        </button>
      </div>
    </Modal>
  );
}
