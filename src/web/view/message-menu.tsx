/**
 * The functions behind the actions on a message, such as reply and edit, and the hover toolbar with the common ones.
 */

import { useLayoutEffect, useRef } from 'preact/hooks';
import type { MessageEvent } from '../../client/session/events';
import { withLink } from '../../client/text/history-location';
import { badgesFor } from '../../client/text/relevance';
import { answeredBy } from '../../ui/message-changes';
import { openThread } from '../../ui/thread';
import type { Chat } from '../core/chat';
import type { Pane } from '../core/drafts';
import { focusInput, focusSoon } from '../core/focus';
import { IconButton } from '../core/icon';
import { isTouch } from '../core/screen';
import { boundsOf } from './menu';

export const QUICK = ['👍', '❤️', '🎉', '😄', '👀'];
const IN_TOOLBAR = 3;

export interface Props {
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

export function beginReply(chat: Chat, message: MessageEvent): void {
  if (chat.drafts.paneOf(message.index) === 'room') showThread(chat, message);
  chat.drafts.beginReply(message);
  focusInput('thread');
}

/** Quotes or forwards a message, by adding its link to the draft. */
export function insertLink({ drafts }: Chat, pane: Pane, link: string): void {
  const text = withLink(drafts.read(pane).text, link);
  drafts.write(pane, { text, cursor: text.length });
  focusInput(pane);
}

/** Toggles the user's reaction with this emoji. */
function react(chat: Chat, message: MessageEvent, emoji: string): void {
  const on = !badgesFor(message, [], chat.model.person).some(({ isOwn, command }) => isOwn && command?.emoji === emoji);
  chat.post({ type: 'react', room: chat.model.current.name, index: message.index, emoji, on });
}

export function pickReaction(chat: Chat, message: MessageEvent, near: DOMRect): void {
  chat.navigation.open({ type: 'emoji', near, choose: (emoji) => react(chat, message, emoji) });
}

export function Reactions({ chat, message, count, near }: Props & { count: number; near?: DOMRect }) {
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
  const track = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => (track.current ? keepOffButtons(track.current) : undefined), []);
  if (message.deleted) return null;
  return (
    <div class="toolbar-track" ref={track}>
      <div class="toolbar">
        <Reactions chat={chat} message={message} count={IN_TOOLBAR} />
        <IconButton icon="reply" label="Reply" tabIndex={-1} onClick={() => beginReply(chat, message)} />
        <IconButton icon="more" label="More" tabIndex={-1} onClick={more} />
      </div>
    </div>
  );
}

/**
 * Makes a toolbar slim for as long as it would cover a button. That must be measured, because the toolbar reaches into the
 * row above its message, and slides along a tall one.
 * @returns a function that stops this
 */
function keepOffButtons(track: HTMLElement): () => void {
  const pane = track.closest('.conversation') as HTMLElement;
  const place = () => {
    track.classList.remove('slim');
    const own = (track.firstElementChild as Element).getBoundingClientRect();
    const isCovered = (button: Element) => {
      const { left, right, top, bottom } = button.getBoundingClientRect();
      return left < own.right && right > own.left && top < own.bottom && bottom > own.top;
    };
    track.classList.toggle('slim', [...pane.querySelectorAll('button:not(.toolbar *), .framed a')].some(isCovered));
  };
  // The observer also reports once at the start, before the toolbar is painted.
  const resizing = new ResizeObserver(place);
  resizing.observe(track.closest('.day') as Element);
  pane.addEventListener('scroll', place, true);
  return () => {
    resizing.disconnect();
    pane.removeEventListener('scroll', place, true);
  };
}
