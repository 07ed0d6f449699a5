/** What a browser shows for a line. The page and the gateway that pushes write the same, so that the two are one on the screen. */
import { isConversation, isGroup, nicksIn } from '../../chat/names';
import { clipped } from '../../chat/text';
import { linkTo } from '../commands/place';
import type { MessageEvent } from '../session/events';
import { plainOf } from './markdown';
import { inertLine } from './sanitize';

/** Even with three bytes for each, and the longest names, a push has less than 4,096 bytes. */
const BODY_UNITS = 300;
const TITLE_UNITS = 100;
const LINK_UNITS = 2000;

export interface Note {
  readonly tag: string;
  readonly title: string;
  readonly body: string;
  readonly time: number;
  /** As the reader calls it. */
  readonly room: string;
  readonly index: number;
  /** To the line. */
  readonly link: string;
}

/** What a service worker gets by a push: a line, or the tags of those that no longer call. */
export type PagePush = Note | { readonly close: readonly string[] };

/**
 * Whether a subscription is one of Safari. There a tag replaces nothing, each push has to show something, and what is shown cannot be
 * closed for half a minute. So whatever is sent to take a notification away would stay on the screen itself.
 */
export function isOfSafari(endpoint: string): boolean {
  return /^https:\/\/[\w.-]+\.push\.apple\.com\//.test(endpoint);
}

/** With the time, because a log that was restored gives out positions again. */
export function tagOf({ position, time }: Pick<MessageEvent, 'position' | 'time'>): string {
  return `${position}-${time}`;
}

/** @param reader their nick */
export function noteOf(message: MessageEvent, reader: string): Note {
  const { room, index, position, time, nick, text, file, action, invitation } = message;
  const others = nicksIn(room).filter((one) => one !== nick);
  const place = isGroup(room) ? ` with ${others.join(', ')}` : isConversation(room) ? '' : ` in #${room}`;
  const words = invitation === undefined ? plainOf(clipped(text, 2 * BODY_UNITS)) : `invites you to #${invitation}`;
  const said = clipped(`${action ? `${nick} ` : ''}${words || file?.name || ''}`, BODY_UNITS);
  const link = linkTo(room, position, reader);
  return {
    tag: tagOf(message),
    title: clipped(nick + place, TITLE_UNITS),
    body: inertLine(said.replace(/\s+/g, ' ')),
    time,
    room: clipped(room, TITLE_UNITS),
    index,
    link: link.length <= LINK_UNITS ? link : '',
  };
}
