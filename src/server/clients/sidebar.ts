/**
 * Answers the `sidebar` request, which lists a person's rooms with their unread messages, by counting those messages in
 * the history. Also tells clients when their sidebar has changed so that they must request it again (ADR 53).
 */

import { isPostedMessage } from '../../chat/api/event-kinds';
import { withoutErased } from '../../chat/api/scrub';
import { ErasedPeople } from '../../chat/features/accounts/people';
import { attentionIn } from '../../chat/features/notifications/inbox';
import { closedThrough, markerOn } from '../../chat/features/notifications/read-markers';
import { ignores } from '../../chat/features/settings/settings';
import { mayStartMessages } from '../../chat/rules/preconditions';
import { securityNoticesOn } from '../../chat/rules/security-notices';
import { mayRead } from '../../chat/rules/visibility';
import type { Applied } from '../../chat/state/applied';
import type { Person } from '../../chat/state/people';
import type { Room } from '../../chat/state/rooms';
import type { ChatState } from '../../chat/state/state';
import type { Actor } from '../../chat/values/actor';
import type { EventRun } from '../../chat/values/events';
import type { PersonKey } from '../../chat/values/ids';
import { isConversation } from '../../chat/values/names';
import { levelOf } from '../../chat/values/notification-levels';
import { storedDetails } from '../../chat/values/notified';
import { replyDetailsIn } from '../../chat/values/replies';
import { canBeUnread, MAX_COUNTED, type SidebarRow, type UnreadSet } from '../../chat/values/sidebar-row';
import { utf8Length } from '../../chat/values/text';
import { type RangeSet, withRange } from '../../lib/range-set';
import type { SidebarRequest } from '../../protocol/wire/client';
import { runsOf } from '../../store/history/block';
import { eventAt, messageAt, readBelow } from '../../store/history/reading';
import { unlessDamaged, type Work } from '../../store/journal/file-tasks';
import type { ServerContext } from '../state/context';

/**
 * Counting unread messages stops after this many bytes of one room's history. A sidebar page also ends once all its
 * rooms together have read this much.
 */
export const MAX_COUNTED_BYTES = 4 * 1024 * 1024;
/** Decoding a run of events costs about as much as reading this many bytes. */
const RUN_BYTES = 128;
/** An upper bound on the encoded size of a sidebar row, without its name, topic and message indexes. */
const ROW_BYTES = 128;
/** An upper bound on the encoded size of one message index in a sidebar row. */
const INDEX_BYTES = 8;

/** Caches the position of each conversation's last message, so that sorting the sidebar seldom reads the disk. */
const lastMessages = new WeakMap<Room, { readonly index: number; readonly position: number }>();

/**
 * One page of a person's sidebar (their rooms, with unread counts). New messages may arrive while the page is being
 * read, so each row records the last message that its unread count covers.
 */
export class SidebarPage {
  private readonly counted = new Map<string, Omit<SidebarRow, keyof ReturnType<typeof factsOf>>>();
  /** Where the next page begins; 0 if this is the last one. */
  next = 0;
  /** The approximate size of the rows. */
  bytes = 0;
  /** How much history was counted so far, in bytes. */
  private cost = 0;

  constructor(
    private readonly context: ServerContext,
    private readonly actor: Actor,
  ) {}

  *read({ room: name, onlyConversations, from }: SidebarRequest): Work<SidebarPage> {
    const { chat, options } = this.context;
    const { pageEvents, pageBytes } = options.limits.server;
    const joined = chat.people.get(this.actor.person)?.rooms ?? new Map<string, number>();
    const keys = name
      ? [chat.resolveRoom(this.actor.person, name) ?? '']
      : [...(onlyConversations ? [] : joined.keys()), ...chat.conversations(this.actor.person)];
    // Order the rooms by the log position at which the person joined them, because that order stays the same between
    // the requests for two pages.
    const wanted = keys
      .map((key) => ({ key, start: joined.get(key) ?? (chat.roomsByKey.get(key)?.since ?? 0) + 1 }))
      .filter(({ start }) => start >= from)
      .sort((a, b) => a.start - b.start);
    for (const [at, { key, start }] of wanted.entries()) {
      const isFull = at >= pageEvents || this.bytes >= pageBytes || this.cost >= MAX_COUNTED_BYTES;
      if (isFull && start !== wanted[at - 1]?.start) {
        this.next = start;
        break;
      }
      const room = this.ownRoom(key);
      if (!room) continue;
      this.bytes += ROW_BYTES + utf8Length(chat.nameFor(this.actor.person, key) + room.topic);
      const { ranges, mentions } = yield* this.count(room);
      this.bytes += INDEX_BYTES * (ranges.length + mentions.length);
    }
    return this;
  }

  /** The page's rows, with the current names and permissions. These may have changed while the history was read. */
  rows(): readonly SidebarRow[] {
    return [...this.counted].flatMap(([key, counts]) => {
      const room = this.ownRoom(key);
      return room ? { ...factsOf(this.context.chat, this.actor, room), ...counts } : [];
    });
  }

  private ownRoom(key: string): Room | undefined {
    const { chat } = this.context;
    const isIn = isConversation(key) || chat.people.get(this.actor.person)?.rooms.has(key);
    return isIn && mayRead(chat, this.actor, key) ? chat.roomsByKey.get(key) : undefined;
  }

  private *count(room: Room): Work<UnreadSet> {
    const { chat } = this.context;
    const { key, messages, floor } = room;
    const attention = attentionIn(chat, chat.people.get(this.actor.person) as Person, key);
    const marker = markerOn(chat, this.actor, key) ?? (yield* this.messagesAtJoin(room));
    const read = Math.max(marker, floor.index);
    const unreadSet = { ...attention, ...(yield* this.findUnread(key, read, messages)) };
    this.counted.set(key, { messages, read, unreadSet, latest: isConversation(key) ? yield* this.latestIn(room) : 0 });
    return unreadSet;
  }

  private *messagesAtJoin({ key, messages, lastPosition }: Room): Work<number> {
    const { chat, history } = this.context;
    const position = chat.people.get(this.actor.person)?.rooms.get(key);
    if (position === undefined || messages === 0) return 0;
    if (position === lastPosition) return messages;
    return (yield* unlessDamaged(eventAt(history, key, position)))?.index ?? 0;
  }

  private *latestIn(room: Room): Work<number> {
    const known = lastMessages.get(room);
    const index = room.messages;
    if (known?.index === index || index === 0) return known?.position ?? 0;
    const position = (yield* unlessDamaged(messageAt(this.context.history, room.key, index)))?.position ?? room.since;
    lastMessages.set(room, { index, position });
    return position;
  }

  /** Finds the unread messages with indexes in (read, through], from the newest down. */
  private *findUnread(room: string, read: number, through: number): Work<Pick<UnreadSet, 'ranges' | 'uncounted'>> {
    const { chat, history } = this.context;
    const maxCost = this.cost + MAX_COUNTED_BYTES;
    let ranges: RangeSet = [];
    let unread: number = 0;
    let uncounted: number = through;
    const reading = readBelow(history, room, through, (block) => {
      const runs = withoutErased(runsOf(block), [...history.owed, chat.unerased]);
      this.cost += block.bytes + RUN_BYTES * runs.length;
      for (const { index, texts } of runs.filter((run) => this.counts(run)).reverse()) {
        const first = Math.max(index, read + 1);
        const last = Math.min(index + texts.count - 1, through);
        ranges = withRange(ranges, first, last, true);
        unread += Math.max(0, last - first + 1);
        uncounted = first;
        if (unread > MAX_COUNTED) return true;
      }
      uncounted = block.messagesBefore;
      return uncounted <= read || this.cost >= maxCost;
    });
    if (read < through) yield* unlessDamaged(reading);
    return { ranges: withRange(ranges, read + 1, uncounted, true), uncounted: uncounted > read ? uncounted : 0 };
  }

  /** Whether these messages count as unread for this person if they come after the read marker. */
  private counts(run: EventRun): boolean {
    const { chat } = this.context;
    const { kind, author, target, details } = run;
    const message = {
      deleted: kind === 'deleted',
      threadOnly: !!target && replyDetailsIn(details).threadOnly === true,
    };
    const isKnown = kind === 'notice' && storedDetails(run).knownTo?.includes(this.actor.device) === true;
    const isAuthor = isKnown || author === chat.people.get(this.actor.person)?.number;
    const ignoresAuthor = ignores(chat, this.actor.person, author);
    return isPostedMessage(run) && canBeUnread(message, { isAuthor, ignoresAuthor });
  }
}

/** The fields of a sidebar row that come from the chat state alone, without reading the history. */
function factsOf(chat: ChatState, actor: Actor, room: Room) {
  const { person } = actor;
  const { key, topic, options, floor, messages } = room;
  const isDirect = isConversation(key);
  return {
    room: chat.nameFor(person, key),
    roomId: room.id,
    topic,
    private: options.includes('invite-only'),
    archived: options.includes('archived'),
    repliesOnly: !mayStartMessages(chat, room, actor),
    level: levelOf(chat.people.get(person) as Person, key),
    closed:
      isDirect && messages <= closedThrough(chat, person, key) && securityNoticesOn(chat, actor, key).length === 0,
    floor: floor.index,
  };
}

/**
 * Tells the clients that watch their sidebar to request its rows again, if a round has changed those rows in a way
 * that clients cannot work out from the round's events.
 */
export function sendSidebarChanges({ chat, clients, sendToAll }: ServerContext, { attention }: Applied): void {
  const changed = new Map<PersonKey, string | undefined>();
  for (const { person, room } of attention)
    changed.set(person, !changed.has(person) || changed.get(person) === room ? room : undefined);
  // Refresh everybody's whole sidebar when a person is erased. That person's messages may be in any room, including
  // rooms that get no event about the erasure.
  if (chat.table(ErasedPeople).changes.length > 0)
    for (const { person } of clients.all()) changed.set(person, undefined);
  for (const [person, key] of changed) {
    const watching = clients.liveOf(person).filter((one) => one.watchesSidebar && (!key || mayRead(chat, one, key)));
    if (watching.length === 0) continue;
    const room = key ? chat.roomsByKey.get(key)?.id : undefined;
    sendToAll(watching, { type: 'sidebar-changed', room });
  }
}
