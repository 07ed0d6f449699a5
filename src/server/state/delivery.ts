/**
 * Decides which assigned clients receive which events of a round. Clients that receive the same events share one message. Each
 * client receives its events in position order: in one message, or in one per room if that is cheaper.
 */

import { ALL_MESSAGE_KINDS, isPostedMessage } from '../../chat/api/event-kinds';
import { withoutCauses } from '../../chat/api/scrub';
import { fullNameOf } from '../../chat/features/profiles/profiles';
import { detailsFor, reasonFor } from '../../chat/notify';
import { hasAccess, mayRead, maySee, visibleAuthor } from '../../chat/rules/visibility';
import type { Applied } from '../../chat/state/applied';
import type { ChatState } from '../../chat/state/state';
import type { EventRun, Outcome } from '../../chat/values/events';
import { NOTICE_SENDER, type PersonKey } from '../../chat/values/ids';
import { isConversation } from '../../chat/values/names';
import { hasNotified, storedDetails } from '../../chat/values/notified';
import { wordsOf } from '../../chat/values/refusals';
import { Texts } from '../../chat/values/text';
import { inBatches } from '../../lib/batches';
import { pushTo } from '../../lib/multimap';
import type { AckRun, ServerMessage, WireRun } from '../../protocol/wire/client';
import type { AssignedClient, AssignedClients } from './assigned';

/** Sending one more message costs about as much as adding this many recipients to a message. */
const MESSAGE_COST = 4;

/**
 * An event that notifies somebody is encoded separately for that person, together with the other events in the same
 * message. To limit that extra encoding, a round's events are split into messages of this size.
 */
const PART_BYTES = 16 * 1024;
/** The approximate encoded size of a run (consecutive events by one author), excluding its texts and details. */
const RUN_BYTES = 128;
/**
 * A round with more event runs than this is delivered in several messages. A single message could be too large,
 * because the size limit of a round does not count the display names that `viewOf` adds for delivery.
 */
const MAX_UNSPLIT_RUNS = 4096;

/** One message to send: a list of events, and the clients that receive exactly these events. */
export interface Delivery {
  readonly clients: readonly AssignedClient[];
  readonly runs: readonly WireRun[];
}

/** The deliveries of an applied round to the live clients assigned to this server. */
export function deliveriesOf(applied: Applied, chat: ChatState, clients: AssignedClients): readonly Delivery[] {
  const shared = sharedDeliveries(applied, chat, clients);
  const isSplit = applied.runs.length > MAX_UNSPLIT_RUNS || applied.runs.some(hasNotified);
  return (isSplit ? splitByReason(shared, chat) : shared).map(({ clients, runs }) => ({
    clients,
    // Include the author's name without checking visibility. Every recipient could see the author when the event
    // happened, even if the author left the room later in this round.
    runs: runs.map((run) => viewOf(run, clients[0]?.person ?? '', chat, chat.personNumbered(run.author))),
  }));
}

/**
 * Splits deliveries so that all clients in one are notified by the same events for the same reasons (such as a
 * mention), and can therefore share one encoded message.
 */
function splitByReason(deliveries: readonly Delivery[], chat: ChatState): readonly Delivery[] {
  return deliveries.flatMap(({ clients, runs: all }) =>
    inBatches(all, PART_BYTES, sizeOfRun).flatMap((runs) => {
      const notifying = runs.filter(hasNotified);
      const alike = new Map<string, AssignedClient[]>();
      for (const client of clients) {
        const person = chat.people.get(client.person);
        pushTo(alike, notifying.map((run) => reasonFor(run, person)).join(), client);
      }
      return Array.from(alike.values(), (same) => ({ clients: same, runs }));
    }),
  );
}

/** The approximate encoded size of a run. */
export function sizeOfRun({ texts, details = '' }: EventRun): number {
  return RUN_BYTES + texts.bytes.length + details.length;
}

/**
 * Groups the clients by the events that they receive. The returned events are in their stored form; `viewOf` adapts
 * them to a reader later.
 */
function sharedDeliveries(applied: Applied, chat: ChatState, clients: AssignedClients): readonly Delivery[] {
  const { runs, audiences } = applied;
  const [audience] = audiences;
  if (!audience || clients.size === 0) return [];
  if (audiences.every((other) => other === audience) && !isConversation(runs[0]?.room ?? '')) {
    const live = readersOf(runs[0] as EventRun, audience, chat, clients);
    return live.length === 0 ? [] : [{ clients: live, runs }];
  }
  return grouped(applied, chat, clients);
}

/** Builds the messages that report command outcomes to a client: one `failed` per refused command, and one `acks` for the rest. */
export function messagesOf(outcomes: readonly Outcome[]): readonly ServerMessage[] {
  const messages: ServerMessage[] = [];
  const runs: AckRun[] = [];
  for (const { firstSeq, count, firstPosition, round, refusal } of outcomes) {
    if (refusal) messages.push({ type: 'failed', seq: firstSeq, ...wordsOf(refusal) });
    else runs.push({ firstSeq, count, firstPosition, round });
  }
  return runs.length === 0 ? messages : [...messages, { type: 'acks', runs }];
}

/**
 * Converts stored events to the form in which `reader` receives them. A room gets the name that it had at the time of
 * the events, and a direct conversation is named after its other members.
 */
export function viewOf(
  run: EventRun,
  reader: PersonKey,
  chat: ChatState,
  writer = visibleAuthor(chat, reader, run.author),
): WireRun {
  const room = chat.nameFor(reader, run.room, run.position);
  const stored = hasNotified(run) ? detailsFor(run, chat.people.get(reader)) : run.details;
  // The history does not store display names (ADR 57).
  const name = writer && (isPostedMessage(run) || run.kind === 'join') && fullNameOf(chat, writer);
  const details = name ? JSON.stringify({ ...storedDetails({ details: stored }), ...name }) : stored;
  const { kind, position, round, time, index, session, nick, author, seq, texts, target } = run;
  const roomId = chat.roomsByKey.get(run.room)?.id;
  return { kind, position, round, time, room, index, session, nick, author, seq, texts, target, details, roomId };
}

/** Like `viewOf`, but with the current names of the room and the author. For events read from the history. */
export function presentViewOf(run: EventRun, reader: PersonKey, chat: ChatState): WireRun {
  const nickNow = ALL_MESSAGE_KINDS.has(run.kind) ? chat.nickNow(run, (key) => maySee(chat, reader, key)) : undefined;
  const person = chat.people.get(reader);
  const texts = person?.role === 'guest' ? textsForGuest(run, person.number) : run.texts;
  return { ...viewOf(run, reader, chat), room: chat.nameFor(reader, run.room), nickNow, texts };
}

/**
 * Hides from a guest why other people were removed or silenced. Only events from before the room had guests contain
 * such reasons; later ones are written without them (`Application.addAbout`).
 */
function textsForGuest({ kind, seq, author, texts, details = '{}' }: EventRun, guest: number): Texts {
  if (seq > 0) return texts;
  if (kind === 'notice') return Texts.of(texts.toStrings().map(withoutCauses));
  const hasReason = ['kick', 'uninvited', 'mute', 'unmute', 'leave', 'quit'].includes(kind);
  return hasReason && (JSON.parse(details).person ?? author) !== guest ? Texts.of(['']) : texts;
}

/** Handles a round whose events have different recipients. Clients that receive the same events share one delivery. */
function grouped({ runs, audiences }: Applied, chat: ChatState, clients: AssignedClients): readonly Delivery[] {
  const stretches = stretchesOf(audiences);
  const stretchesFor = new Map<AssignedClient, number[]>();
  // Cache the clients of each recipient list, because the same list recurs when events of several rooms are interleaved.
  const live = new Map<readonly PersonKey[], readonly AssignedClient[]>();
  stretches.forEach(({ audience, from }, number) => {
    const listeners = live.get(audience) ?? readersOf(runs[from] as EventRun, audience, chat, clients);
    live.set(audience, listeners);
    for (const client of listeners) pushTo(stretchesFor, client, number);
  });
  const groups = new Map<string, { clients: AssignedClient[]; runs: readonly EventRun[] }>();
  for (const [client, numbers] of stretchesFor) {
    const received = numbers.map((number) => stretches[number] as Stretch);
    // Each member of a direct conversation sees it under a different name, so they cannot share a message.
    const personal = received.some(({ from }) => isConversation((runs[from] as EventRun).room));
    const key = `${personal ? client.person : ''}:${numbers.join()}`;
    const group = groups.get(key);
    if (group) group.clients.push(client);
    else {
      const shared = received.flatMap(({ from, to }) => runs.slice(from, to));
      groups.set(key, { clients: [client], runs: shared });
    }
  }
  const addressees = stretches.reduce((sum, { audience }) => sum + (live.get(audience)?.length ?? 0), 0);
  const isPersonal = runs.some(({ room }) => isConversation(room));
  // Count each copy of an event that goes through a gateway. The gateway has to decode every copy, whereas an
  // additional recipient of the same copy costs it little.
  const copies = [...groups.values()].reduce((sum, group) => sum + (group.clients[0]?.via ? group.runs.length : 0), 0);
  const groupsCost = MESSAGE_COST * groups.size + stretchesFor.size + copies;
  if (!isPersonal && MESSAGE_COST * stretches.length + addressees < groupsCost) {
    return stretches.flatMap(({ audience, from, to }) => {
      const listeners = live.get(audience) ?? [];
      return listeners.length === 0 ? [] : { clients: listeners, runs: runs.slice(from, to) };
    });
  }
  return [...groups.values()];
}

/** A range of consecutive event runs that have the same recipients. */
interface Stretch {
  readonly audience: readonly PersonKey[];
  readonly from: number;
  /** The index after the last run. */
  to: number;
}

function stretchesOf(audiences: Applied['audiences']): readonly Stretch[] {
  const stretches: Stretch[] = [];
  audiences.forEach((audience, index) => {
    const last = stretches[stretches.length - 1];
    if (last?.audience === audience) last.to = index + 1;
    else stretches.push({ audience, from: index, to: index + 1 });
  });
  return stretches;
}

/**
 * The clients of the people who were in the room when an event happened. This includes accounts that were deleted later
 * in the same round, because receiving their own posts is how those clients learn that the posts succeeded.
 */
function readersOf(
  { room }: EventRun,
  audience: readonly PersonKey[],
  chat: ChatState,
  clients: AssignedClients,
): readonly AssignedClient[] {
  // Scan this server's clients if they are fewer than the room's members, unless the members have changed since the event.
  const listeners =
    clients.size < audience.length && audience === chat.roomsByKey.get(room)?.members
      ? [...clients.all()].filter(({ live, person }) => live && chat.people.get(person)?.rooms.has(room))
      : liveOf(audience, clients);
  if (room.includes(NOTICE_SENDER)) return listeners.filter((client) => mayRead(chat, client, room));
  return listeners.filter(({ person }) => hasAccess(chat, person) || !chat.people.has(person));
}

function liveOf(audience: readonly PersonKey[], clients: AssignedClients): readonly AssignedClient[] {
  if (clients.size < audience.length) {
    const wanted = new Set(audience);
    return [...clients.all()].filter(({ live, person }) => live && wanted.has(person));
  }
  const live: AssignedClient[] = [];
  for (const person of new Set(audience)) {
    for (const client of clients.ofPerson(person)) if (client.live) live.push(client);
  }
  return live;
}
