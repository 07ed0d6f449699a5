/**
 * How the log and the history record whom a message notifies (ADR 51). The server that receives a post looks up its
 * mentions, keywords and thread, and logs the result as a `Resolution`, so that all servers apply the same facts.
 */

import { count, flag, listOf, nested, type Of, oneOf, optional, record, type ValuesOf } from '../../lib/schema';
import type { CardDetails } from './alerts';
import { MAX_MENTIONS } from './limits';
import { WhichMessage } from './room-address';

/**
 * The maximum number of people in each list of a `Resolution`. If a command carries several texts, they share this
 * limit.
 */
export const MAX_RESOLVED = 4096;

/**
 * A mention's UTF-16 range in the text. `person` is the mentioned person's numeric ID, or 0 for `@channel` and `@here`.
 * In a `Resolution`, it may also be a group's ID.
 */
const Mention = nested({ person: count, from: count, to: count });
export type Mention = Of<typeof Mention>;
const Mentions = listOf(Mention, MAX_MENTIONS);
const GroupMentions = listOf(nested({ group: count, from: count, to: count }), MAX_MENTIONS);
const Everyone = optional(oneOf(['channel', 'here']));

/** Why a message notifies somebody. The first reason that applies counts. */
const REASONS = ['mention', 'everyone', 'reply', 'keyword'] as const;
export type Reason = (typeof REASONS)[number];

/** The fields that mentions add to a message or an edit. `notifies` is not stored: a server adds it for each reader. */
export const MENTION_DETAILS = {
  mentions: optional(Mentions),
  groups: optional(GroupMentions),
  everyone: Everyone,
  notifies: optional(oneOf(REASONS)),
};
export type MentionDetails = ValuesOf<typeof MENTION_DETAILS>;

const People = listOf(count, MAX_RESOLVED);

/**
 * The mentions, keyword matches and thread that the receiving server has looked up for a post or an edit. People are given by numeric ID.
 */
export const Resolution = record({
  /** The sequence number of the command, and the index of the text among those that the command carries. */
  seq: count,
  part: count,
  mentions: Mentions,
  everyone: Everyone,
  /** The people whose keywords are in the text. */
  keyword: People,
  /**
   * For a reply: its thread's root, the author of the message replied to, and the thread's followers in case the state
   * no longer tracks them.
   */
  thread: optional(record({ root: count, answered: count, writers: People })),
  /** The parent of a reply, if the server could not look it up yet. `room` is the name in the command. */
  early: optional(WhichMessage),
  /**
   * For an edit: facts about the message before the edit. `named` lists the groups and people whom its text notified,
   * and `reply` those whom it notified as a reply.
   */
  edited: optional(
    record({ position: count, root: count, threadOnly: flag, everyone: Everyone, named: People, reply: People }),
  ),
});
export type Resolution = Of<typeof Resolution>;

/** The people whom a message notifies, by reason. `everyone` lists those reached by `@here`; `@channel` needs no list. */
type Notified = { readonly [Why in Reason]?: readonly number[] } & {
  /** For an edit: the people whom the earlier text did not notify. The list includes 0 if the edit has added `@channel`. */
  readonly added?: readonly number[];
};

/** The details of a stored message or edit. No client may receive `notified`, because it reveals people's keywords and followed threads. */
export interface StoredDetails extends MentionDetails, CardDetails {
  readonly root?: number | undefined;
  readonly threadOnly?: boolean;
  readonly notified?: Notified | undefined;
  readonly knownTo?: readonly string[];
  readonly urgent?: boolean;
  /** Set only in a search result: the inflected forms of the search words that occur in the text (ADR 93). */
  readonly forms?: readonly string[];
}

type Stored = { readonly details?: string | undefined };

export function storedDetails({ details }: Stored): StoredDetails {
  return details === undefined ? {} : JSON.parse(details);
}

/** Whether an event has the detail `notified`. Quotes inside JSON strings are escaped, so no other detail can imitate it. */
export function hasNotified({ details }: Stored): boolean {
  return details?.includes('"notified":') === true;
}

/** Maps each notified person's numeric ID to the first reason for which the message notifies them. */
export function reasonsOf(notified: Notified = {}): ReadonlyMap<number, Reason> {
  return new Map(REASONS.toReversed().flatMap((why) => notified[why]?.map((person) => [person, why] as const) ?? []));
}
