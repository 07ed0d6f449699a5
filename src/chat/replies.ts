/** How a command says that it posts a reply, and what a message records about its thread (ADR 52). */

import {
  converted,
  count,
  countFrom,
  type Fields,
  flag,
  listOf,
  optional,
  type Schema,
  type Typed,
  text,
  typed,
  type ValuesOf,
} from '../lib/schema';
import type { Request } from './application';
import type { CommandDescription, Result } from './feature';

export interface ReplyFields {
  /** The index of the message replied to, even a deleted one. */
  readonly target?: number | undefined;
  /** Whether the reply is shown in the room as well as in its thread. */
  readonly inRoom?: boolean | undefined;
}

/**
 * `target` and `inRoom` share one value of a row, so that commands keep the width that they have in 0.2.0: `[]` for no reply,
 * `[target]` for a reply that is shown in the room, and `[target, 1]` for one that stays in its thread.
 */
export const WireTarget = listOf(countFrom(1), 2);

type PostFields = Fields & { readonly target: typeof WireTarget };
type WithReply<Described> = Omit<Described, 'target'> & {
  readonly [Name in keyof ReplyFields]-?: Schema<ReplyFields[Name]>;
};

/** Like `typed`, for a command that may post a reply. */
export function typedPost<const Type extends string, const Described extends PostFields>(
  type: Type,
  fields: Described,
): Schema<Typed<Type, WithReply<Described>>> & { readonly type: Type } {
  const schema = converted(
    typed<string, { readonly target: typeof WireTarget }>(type, fields),
    (row): ReplyFields => Object.assign(row, { target: row.target[0], inRoom: row.target.length === 1 || undefined }),
    (post) => ({ ...post, type, target: !post.target ? [] : post.inRoom ? [post.target] : [post.target, 1] }),
  );
  return { ...(schema as Schema<Typed<Type, WithReply<Described>>>), type };
}

/** Like `command`, for one that may post a reply. */
export function postCommand<const Type extends string, const Described extends PostFields>(
  type: Type,
  fields: Described,
  apply: (request: Request, command: ValuesOf<WithReply<Described>>) => Result,
): CommandDescription<Type, WithReply<Described>, true> {
  const named = { ...fields, target: optional(countFrom(1)), inRoom: optional(flag) };
  return { ...typedPost(type, fields), fields: named, isPublic: true, apply };
}

/** Whether a command posts a reply that is not shown in the room. */
export function staysInThread(command: object): boolean {
  const { target, inRoom } = command as ReplyFields;
  return target !== undefined && !inRoom;
}

/**
 * The details of a reply, which its tombstone keeps. `root` is the first message of the thread, if that is not the `target`.
 * `threadOnly` is true or false in all replies except those of 0.2.0.
 */
export const REPLY_DETAILS = { root: optional(countFrom(1)), threadOnly: optional(flag) };

/** The index of the first message of a reply's thread; undefined if the message is no reply. */
export function rootOf(message: Pick<ReplyFields, 'target'> & { readonly root?: number }): number | undefined {
  return message.root ?? message.target;
}

/** The detail `threadOnly` of a new message. */
export function threadOnlyOf({ isLegacy }: { readonly isLegacy: boolean }, sent: ReplyFields): boolean | undefined {
  return isLegacy || sent.target === undefined ? undefined : !sent.inRoom;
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
  /** The time and the index of the last reply. */
  lastTime: count,
  lastIndex: count,
};
export type ThreadSummary = ValuesOf<typeof THREAD_SUMMARY>;

/** Counting stops here, so that one endless thread cannot make its room slow to read. */
export const MAX_COUNTED_REPLIES = 10_000;
const MAX_SUMMARY_NICKS = 5;

/** Adds a reply to a summary, unless the summary already includes it. */
export function withReply(
  summary: ThreadSummary | undefined,
  { index, nick, nickNow = nick, time }: { index: number; nick: string; nickNow?: string | undefined; time: number },
): ThreadSummary {
  if (summary && summary.lastIndex >= index) return summary;
  const nicks = [nickNow, ...(summary?.nicks.filter((one) => one !== nickNow) ?? [])].slice(0, MAX_SUMMARY_NICKS);
  return { count: Math.min((summary?.count ?? 0) + 1, MAX_COUNTED_REPLIES), nicks, lastTime: time, lastIndex: index };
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
