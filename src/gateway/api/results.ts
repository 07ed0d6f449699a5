/**
 * The JSON Schemas of the API's responses, for the OpenAPI document. Each chat feature declares the fields of its own events. The other
 * fields mirror the types in client/session/events.ts, and the compiler reports any that is missing here.
 */

import { KINDS } from '../../chat/api/event-kinds';
import { CARD_DETAILS } from '../../chat/values/alerts';
import { Attachment } from '../../chat/values/attachments';
import { MENTION_DETAILS } from '../../chat/values/notified';
import { THREAD_SUMMARY } from '../../chat/values/replies';
import { SIDEBAR_FIELDS } from '../../chat/values/sidebar-row';
import { URGENCY_DETAILS } from '../../chat/values/urgency';
import type * as events from '../../client/session/events';
import type { listsOf } from '../../client/session/inbox';
import { count, type Fields, flag, listOf, oneOf, optional, record, text } from '../../lib/schema';
import { BalancerSummary, ServerSummary } from '../../protocol/wire/client';
import { arrayOf, fieldsOf, type JsonSchema, objectOf, type Properties, ref } from '../http/json-schema';

/** A schema for each field of an event, except the omitted ones. */
type Describes<Event, Omitted extends string = 'type' | 'id'> = Record<
  Exclude<keyof Event, Omitted>,
  Properties[string]
>;

const ROOM_EVENT_KINDS = [...KINDS.values()].filter(({ asMessage }) => !asMessage);

const COMMON = {
  position: count,
  room: text,
  index: count,
  nick: text,
  author: optional(count),
  text,
  time: count,
  session: text,
  target: optional(count),
  roomId: optional(count),
  conversation: optional(count),
  nickNow: optional(text),
  displayName: optional(text),
};

type InboxLists = ReturnType<typeof listsOf>;

export const Urgency = record({ ...URGENCY_DETAILS, nick: text, time: count });

const MESSAGE: Describes<events.FoundMessage & InboxLists['later'][number], 'headsThread'> = {
  type: oneOf(['message']),
  ...COMMON,
  fullName: optional(text),
  ambiguous: optional(flag),
  round: count,
  seq: count,
  action: optional(flag),
  notice: optional(flag),
  bot: optional(flag),
  earlier: optional(flag),
  edited: optional(flag),
  deleted: optional(flag),
  incomplete: optional(flag),
  invitation: optional(text),
  knownTo: optional(listOf(text)),
  tags: optional(text),
  file: optional(record({ ...fieldsOf(Attachment), url: optional(text) })),
  root: optional(count),
  threadOnly: optional(flag),
  expired: optional(flag),
  thread: optional(record(THREAD_SUMMARY)),
  replies: optional(listOf(count)),
  reactions: optional(listOf(record({ emoji: text, by: listOf(record({ nick: text, author: optional(count) })) }))),
  ...MENTION_DETAILS,
  ...CARD_DETAILS,
  alertChange: optional(flag),
  searchable: optional(flag),
  urgent: optional(flag),
  urgency: optional(Urgency),
  pinnedBy: optional(text),
  matches: optional(listOf(listOf(count))),
  unread: optional(flag),
  remindAt: optional(count),
};

const ROOM_EVENT: Describes<events.RoomEvent, 'before' | 'outside'> = {
  type: oneOf(['room-event']),
  event: oneOf(ROOM_EVENT_KINDS.map(({ kind }) => kind)),
  ...COMMON,
  again: optional(flag),
  former: optional(text),
  ...Object.fromEntries(
    ROOM_EVENT_KINDS.flatMap(({ details }) => Object.entries(details)).map(([name, one]) => [name, optional(one)]),
  ),
};

/** The schemas that `ref` can name. */
export const NAMED_SCHEMAS: Readonly<Record<string, JsonSchema>> = {
  Message: {
    description:
      'Only the results of a search have `matches`, and only those of the inbox have `unread` and `remindAt`.',
    ...objectOf(MESSAGE),
  },
  RoomEvent: {
    description: `The details depend on \`event\`. ${ROOM_EVENT_KINDS.flatMap(({ kind, details }) => {
      const names = Object.keys(details).join(', ');
      return names ? `${kind}: ${names}.` : [];
    }).join(' ')}`,
    ...objectOf(ROOM_EVENT),
  },
  Event: {
    oneOf: [ref('Message'), ref('RoomEvent')],
    discriminator: {
      propertyName: 'type',
      mapping: { message: ref('Message').$ref, 'room-event': ref('RoomEvent').$ref },
    },
  },
};

export const PROBLEM = record({ title: text, status: count, detail: text, code: text });

export const MESSAGES = arrayOf(ref('Message'));

const UNREAD_COUNTS = { firstUnread: count, unread: count, capped: flag, replies: count };
const MENTION_COUNTS = { mentions: count, replyMentions: count, otherMentions: count };

/** The response schemas of the built-in GET operations, by operation name. */
export const RESULTS = {
  history: { room: text, messages: arrayOf(ref('Event')), more: flag } satisfies Describes<events.HistoryEvent>,
  thread: {
    room: text,
    root: count,
    messages: MESSAGES,
    more: flag,
    moreAfter: flag,
  } satisfies Describes<events.ThreadEvent>,
  search: {
    room: text,
    text,
    messages: MESSAGES,
    before: count,
    indexed: optional(count),
  } satisfies Describes<events.FoundEvent>,
  inbox: {
    conversations: listOf(
      record({ room: text, unread: count, capped: optional(flag), last: optional(record(MESSAGE as Fields)) }),
    ),
    later: MESSAGES,
    messages: MESSAGES,
    threads: listOf(record({ room: text, root: record(MESSAGE as Fields), unread: count })),
    urgent: MESSAGES,
  } satisfies Describes<InboxLists>,
  place: { room: text, time: count, index: count, position: optional(count) } satisfies Describes<events.PlaceEvent>,
  sidebar: {
    rows: listOf(record({ ...SIDEBAR_FIELDS, ...UNREAD_COUNTS, ...MENTION_COUNTS })),
  } satisfies Describes<events.SidebarEvent>,
  cluster: {
    server: count,
    leader: count,
    ballot: text,
    servers: listOf(ServerSummary),
    balancers: listOf(BalancerSummary),
  } satisfies Describes<events.ClusterEvent>,
};
