/** How a command says that it posts a reply, and what a message records about its thread (ADR 52). */

import { count, countFrom, flag, listOf, nested, optional, text, type ValuesOf } from '../../lib/schema';

/** The fields of a command that may post a reply. */
export const REPLY_FIELDS = {
  /** The index of the message replied to, even a deleted one. */
  target: optional(countFrom(1)),
  /** Whether the reply is shown in the room as well as in its thread. */
  inRoom: optional(flag),
};
export type ReplyFields = ValuesOf<typeof REPLY_FIELDS>;

/**
 * The thread fields of a reply, which are kept even after it is deleted. `root` is the first message of the thread, and
 * is set only if that differs from `target`.
 */
export const REPLY_DETAILS = { root: optional(countFrom(1)), threadOnly: optional(flag) };

/** Returns the index of the first message of a reply's thread; undefined if the message is not a reply. */
export function rootOf(message: Pick<ReplyFields, 'target'> & { readonly root?: number }): number | undefined {
  return message.root ?? message.target;
}

/** Reads `REPLY_DETAILS` from the details of a stored message. */
export function replyDetailsIn(details = '{}'): { readonly root?: number; readonly threadOnly?: boolean } {
  const { root, threadOnly } = JSON.parse(details);
  return { root, threadOnly };
}

/** What the first message of a thread shows about its replies. Deleted replies do not count. */
export const THREAD_SUMMARY = {
  /** The number of replies. `MAX_COUNTED_REPLIES` stands for that many or more. */
  count,
  /** The people who replied last, the latest first. */
  nicks: listOf(text),
  /** The people in `nicks`, with their numeric IDs and the nicks that they had when they replied. */
  repliers: listOf(nested({ nick: text, author: optional(count) })),
  /** The time and the index of the last reply. */
  lastTime: count,
  lastIndex: count,
};
export type ThreadSummary = ValuesOf<typeof THREAD_SUMMARY>;

/**
 * A thread's replies are counted only up to this number, so that one endless thread cannot make its room slow to read.
 */
export const MAX_COUNTED_REPLIES = 10_000;
const MAX_SUMMARY_NICKS = 5;

/** Adds a reply to a summary, unless the summary already includes it. */
export function withReply(
  summary: ThreadSummary | undefined,
  { index, nick, author, time }: { index: number; nick: string; author?: number | undefined; time: number },
  nickNow = nick,
): ThreadSummary {
  if (summary && summary.lastIndex >= index) return summary;
  const earlier = summary?.repliers.findIndex((one) => (one.author ?? one.nick) === (author || nick));
  const toFront = <Item>(first: Item, items: readonly Item[] = []) =>
    [first, ...items.filter((_, at) => at !== earlier)].slice(0, MAX_SUMMARY_NICKS);
  const repliers = toFront<ThreadSummary['repliers'][0]>({ nick, author: author || undefined }, summary?.repliers);
  const count = Math.min((summary?.count ?? 0) + 1, MAX_COUNTED_REPLIES);
  return { count, nicks: toFront(nickNow, summary?.nicks), repliers, lastTime: time, lastIndex: index };
}

export function formatReplyCount(count: number, max = MAX_COUNTED_REPLIES): string {
  return count === 1 ? '1 reply' : `${count}${count < max ? '' : '+'} replies`;
}

/** Max replies in one page of a thread. */
export const MAX_THREAD_MESSAGES = 200;

/** Unread replies are counted up to this number in each thread. */
export const MAX_UNREAD_REPLIES = 1000;

/** A thread's number of unread replies, with a `+` if counting stopped there. */
export function formatUnreadReplies(unread: number): string {
  return `${unread}${unread < MAX_UNREAD_REPLIES ? '' : '+'}`;
}
