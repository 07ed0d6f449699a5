/** When the notices above the input go away, and how long ones are scrolled. Pure. */

import type { ChatModel, Notice } from '../../ui/model';
import { isLooking } from '../../ui/rooms';
import { chordOf, type Key } from '../state/keys';
import type { WindowState } from '../state/state';
import { isBrief, noticePage } from '../view/notice-rows';
import { isAlarmShown } from '../view/status';

/** For how many ticks, of a second each, brief notices stay in front of the user. */
const BRIEF_TICKS = 15;
/** An error younger than this survives the next input, because somebody who is typing has not read it yet. */
const UNREAD_MS = 2000;

/** Removes the notices of `before`, after the user has entered a line or gone to another room. */
export function dropOldNotices(before: ChatModel, chat: ChatModel): ChatModel {
  const stays = (one: Notice) =>
    one.kind === 'secret' || one.kind === 'alarm' || (one.kind === 'error' && chat.time - one.time < UNREAD_MS);
  return { ...chat, notices: chat.notices.filter((one) => stays(one) || !before.notices.includes(one)) };
}

/** The timeout runs only while the user sees the notices, and none of them asks for a confirmation. */
export function isTimeoutRunning({ chat }: WindowState): boolean {
  // A pane grows when a notice goes. If that happens just before PgUp, the rows that it gains are scrolled past unseen.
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

/** Esc dismisses the notices, and declines what they ask to confirm. PgUp and PgDn scroll them if they do not fit. */
export function onNoticeKey(state: WindowState, key: Key): WindowState | undefined {
  const { chat } = state;
  if (chat.notices.length === 0) return undefined;
  if (chordOf(key) === 'escape') return dismissNotices(state);
  const { rows, top, height } = noticePage(state);
  const by = { pageup: -height, pagedown: height }[chordOf(key)];
  return by && rows.length > height ? { ...state, noticeTop: top + by, noticeTicks: 0 } : undefined;
}

/** A secret cannot be shown again, so it survives an Esc that may be meant for a later notice, a thread, a selection or the alarm. */
function dismissNotices(state: WindowState): WindowState | undefined {
  const { chat } = state;
  const hasOtherUse = chat.thread || chat.current.highlighted || isAlarmShown(chat);
  const secrets = chat.notices.filter(({ kind }) => kind === 'secret');
  const notices = hasOtherUse || chat.notices.at(-1)?.kind !== 'secret' ? secrets : [];
  if (notices.length === chat.notices.length) return undefined;
  const alarm = isAlarmShown(chat) ? undefined : chat.alarm;
  return { ...state, chat: { ...chat, notices, alarm, confirmation: undefined } };
}
