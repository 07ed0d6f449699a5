/** Decides when the notices above the input line disappear, and handles the keys that scroll or dismiss them. Pure. */

import type { ChatModel, Notice } from '../../ui/model';
import { isLooking } from '../../ui/rooms';
import { chordOf, type Key } from '../state/keys';
import type { WindowState } from '../state/state';
import { isBrief, noticePage } from '../view/notice-rows';
import { isDiscontinuityShown } from '../view/status';

/** For how many seconds a single-line notice stays. Only the time in which the user can see it counts. */
const BRIEF_TICKS = 15;
/** Entering a line normally clears the notices. An error younger than this stays, because a user who was typing has not read it yet. */
const UNREAD_MS = 2000;

/**
 * Removes the notices that were already in `before`, once the user has entered a line or gone to another room. Secrets,
 * warnings about lost messages and very recent errors stay.
 */
export function dropOldNotices(before: ChatModel, chat: ChatModel): ChatModel {
  const stays = (one: Notice) =>
    one.kind === 'secret' || one.kind === 'warning' || (one.kind === 'error' && chat.time - one.time < UNREAD_MS);
  return { ...chat, notices: chat.notices.filter((one) => stays(one) || !before.notices.includes(one)) };
}

/**
 * Whether the timeout of brief notices is running. It pauses while the user cannot see them or a confirmation is open.
 */
export function isTimeoutRunning({ chat }: WindowState): boolean {
  // Keep notices while the user is scrolled back. Removing one makes the pane taller, and a PgUp right after that would
  // skip the added rows before the user has seen them.
  if (chat.current.scrolled || chat.thread?.scrolled) return false;
  return chat.notices.some(isBrief) && !chat.confirmation && isLooking({ ...chat, covered: !!chat.isThreadCovered });
}

export function tickNotices(state: WindowState): WindowState {
  if (!isTimeoutRunning(state)) return state;
  if (state.noticeTicks < BRIEF_TICKS) return { ...state, noticeTicks: state.noticeTicks + 1 };
  return { ...state, chat: { ...state.chat, notices: state.chat.notices.filter((one) => !isBrief(one)) } };
}

/** Scrolls to a new notice and restarts the timeout. */
export function revealNewNotice(before: ChatModel, state: WindowState): WindowState {
  const last = state.chat.notices.at(-1);
  return last && !before.notices.includes(last) ? { ...state, noticeTop: undefined, noticeTicks: 0 } : state;
}

/** Handles keys for notices. Esc dismisses them and declines an open confirmation. PgUp and PgDn scroll long ones. */
export function onNoticeKey(state: WindowState, key: Key): WindowState | undefined {
  const { chat } = state;
  if (chat.notices.length === 0) return undefined;
  if (chordOf(key) === 'escape') return dismissNotices(state);
  const { rows, top, height } = noticePage(state);
  const by = { pageup: -height, pagedown: height }[chordOf(key)];
  return by && rows.length > height ? { ...state, noticeTop: top + by, noticeTicks: 0 } : undefined;
}

/**
 * Handles Esc by dismissing the notices. A notice with a secret cannot be shown again, so it stays if the user may have pressed Esc to
 * close something else: a later notice, a thread, a selected message or the banner's warning.
 */
function dismissNotices(state: WindowState): WindowState | undefined {
  const { chat } = state;
  const hasOtherUse = chat.thread || chat.current.highlighted || isDiscontinuityShown(chat);
  const secrets = chat.notices.filter(({ kind }) => kind === 'secret');
  const notices = hasOtherUse || chat.notices.at(-1)?.kind !== 'secret' ? secrets : [];
  if (notices.length === chat.notices.length) return undefined;
  const discontinuity = isDiscontinuityShown(chat) ? undefined : chat.discontinuity;
  return { ...state, chat: { ...chat, notices, discontinuity, confirmation: undefined } };
}
