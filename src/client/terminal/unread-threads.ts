/** Tracks which followed threads have unread replies, to mark them in the room and to visit them with Alt-A. Pure. */

import { fold } from '../../chat/names';
import { noEffects, sendQuery } from '../model/effects';
import type { AnswerEvent, ClientEvent } from '../session/events';
import type { WindowState, WindowUpdated } from './state';

export interface UnreadThreads {
  readonly rows: AnswerEvent<'threads'>['rows'];
  /** The number of unread replies in all rooms when `rows` was requested. */
  readonly total: number;
  readonly isRequested: boolean;
}

export const NO_UNREAD_THREADS: UnreadThreads = { rows: [], total: 0, isRequested: false };
const QUERY_ID = 'unread threads';

/** Queries the threads when the number of unread replies changes. The room list only has their sum for each room. */
export function refreshUnreadThreads(state: WindowState): WindowUpdated {
  const { chat, unreadThreads: known } = state;
  let total = 0;
  for (const { counted } of chat.rooms.values()) total += counted?.replies ?? 0;
  if (total === known.total || known.isRequested) return noEffects(state);
  if (total === 0) return noEffects({ ...state, unreadThreads: NO_UNREAD_THREADS });
  return {
    model: { ...state, unreadThreads: { ...known, total, isRequested: true } },
    effects: [sendQuery({ type: 'query', what: 'threads', args: {} }, QUERY_ID)],
  };
}

/** @returns undefined unless the event ends the query for unread threads */
export function onUnreadThreads(state: WindowState, event: ClientEvent): WindowUpdated | undefined {
  if ((event.type !== 'answer' && event.type !== 'error') || event.id !== QUERY_ID) return undefined;
  const rows = event.type === 'answer' && event.what === 'threads' ? event.rows.filter(({ unread }) => unread > 0) : [];
  return noEffects({ ...state, unreadThreads: { ...state.unreadThreads, rows, isRequested: false } });
}

/** A room's threads with unread replies, except the open one. */
export function unreadThreadsIn({ unreadThreads, chat: { thread } }: WindowState, key: string): UnreadThreads['rows'] {
  return unreadThreads.rows.filter(
    ({ room, root }) => fold(room) === key && (thread?.key !== key || thread.root !== root),
  );
}
