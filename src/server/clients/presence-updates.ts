/**
 * Sends presence updates (online, offline, nick, away text, profile) to the person, to everyone who shares a room or conversation with
 * them, and to their watchers. Updates are not events in the log. They are batched briefly and sent as one message per room.
 */

import { Profiles, profileRow } from '../../chat/features/profiles/profiles';
import { maySee } from '../../chat/rules/visibility';
import type { Applied } from '../../chat/state/applied';
import { listenersOf } from '../../chat/state/rooms';
import type { PersonKey } from '../../chat/values/ids';
import { fold, isConversation } from '../../chat/values/names';
import { setBounded } from '../../lib/bounded-map';
import { addTo } from '../../lib/multimap';
import type { Presence } from '../../protocol/wire/client';
import type { AssignedClient, AttachedGateway } from '../state/assigned';
import type { ServerContext } from '../state/context';

const BATCH_INTERVAL_MS = 300;
/** The maximum number of people in one batch of updates. The rest wait for the next batch. */
const MAX_AT_ONCE = 1000;

interface Change {
  readonly key: PersonKey;
  readonly isProfile?: true;
  /** The person's nick before their first change that has not been sent yet. Other clients still know the person by this nick. */
  readonly before: string;
  /** The log's position and round at the latest change. */
  readonly position: number;
  readonly round: number;
}

export class PresenceUpdates {
  private readonly changed = new Map<string, Change>();
  /** The most recently sent changes, kept so that they can be repeated for a gateway that moves to this server. */
  private readonly recent = new Map<string, Change>();
  private appliedRound = 0;
  /** All presence changes up to this round of the log have been sent to the clients. */
  sentRound = 0;
  private dueMs = 0;
  private edition = 0;

  constructor(private readonly context: ServerContext) {}

  onApplied({ changed, round, erasure }: Applied): void {
    const { chat } = this.context;
    const { position } = chat;
    // Forget the recent changes after an erasure, because they contain former nicks, possibly of the erased person.
    if (erasure) this.recent.clear();
    for (const [key, nick] of changed)
      this.changed.set(key, { key, before: this.changed.get(key)?.before ?? nick, position, round });
    for (const { key } of chat.table(Profiles).changes)
      this.changed.set(`profile ${key}`, { key, before: chat.nickOf(key), position, round, isProfile: true });
    this.appliedRound = round;
    if (this.changed.size === 0) this.sentRound = round;
  }

  tick(nowMs: number): void {
    if (this.changed.size === 0 || nowMs < this.dueMs) return;
    this.dueMs = nowMs + BATCH_INTERVAL_MS;
    const batch = [...this.changed].slice(0, MAX_AT_ONCE);
    for (const [id, change] of batch) {
      this.changed.delete(id);
      setBounded(this.recent, id, change, MAX_AT_ONCE);
    }
    if (this.changed.size === 0) this.sentRound = this.appliedRound;
    this.publish(batch.map(([, change]) => change));
  }

  /** Resends the presence changes since `afterRound` to the clients of a gateway that has just moved to this server. */
  repeat(afterRound: number, gateway: AttachedGateway): void {
    const missed = [...this.recent.values()].filter(({ round }) => round > afterRound);
    if (missed.length > 0) this.publish(missed, gateway);
  }

  private publish(changes: readonly Change[], only?: AttachedGateway): void {
    const { chat, clients, sendToAll } = this.context;
    // Derive the batch's number from the log's clock, so that it differs between servers. A client that moves with its
    // gateway could otherwise mistake this batch for the last one from its previous server.
    this.edition = Math.max(this.edition + 1, chat.monotonicTime);
    const send = (all: readonly AssignedClient[], people: readonly Presence[], outside = false) => {
      const to = only ? all.filter(({ via }) => via?.gateway === only) : all;
      sendToAll(to, { type: 'presence', position: chat.position, edition: this.edition, people, outside });
    };
    const byRoom = new Map<string, Set<Presence>>();
    const byNick = new Map<string, Set<Presence>>();
    for (const { key, before, position, isProfile } of changes) {
      const updates = this.presenceOf(key, before, isProfile);
      if (!updates) continue;
      // Skip the rooms that the person joined after this presence change, because the join event already showed them as
      // online. A join event carries no away text or profile, so skip no room if the update has either of those.
      const rooms = [...(chat.people.get(key)?.rooms ?? [])].filter(
        ([, from]) => from <= position || updates.away !== '' || isProfile,
      );
      for (const room of [...rooms.map(([one]) => one), ...chat.conversations(key)]) addTo(byRoom, room, updates);
      for (const nick of [before, updates.nick]) addTo(byNick, fold(nick), updates);
      if (rooms.length === 0) send(clients.liveOf(key), [updates]);
    }
    for (const [key, updates] of [...byRoom].sort(([a], [b]) => +isConversation(a) - +isConversation(b))) {
      const room = chat.roomsByKey.get(key);
      const listeners = room ? listenersOf(room).flatMap((person) => clients.liveOf(person)) : [];
      send(listeners, [...updates], isConversation(key));
    }
    for (const client of clients.all()) {
      const updates = client.watched
        .flatMap((nick) => [...(byNick.get(nick) ?? [])])
        .filter(({ person }) => maySee(chat, client.person, chat.personNumbered(person)?.key ?? ''));
      if (client.live && updates.length > 0) send([client], [...new Set(updates)], true);
    }
  }

  private presenceOf(key: PersonKey, before: string, isProfile = false): Presence | undefined {
    const { chat } = this.context;
    const person = chat.people.get(key);
    const profile = isProfile && person && { profile: profileRow(chat, person) };
    if (person)
      return {
        before,
        nick: person.nick,
        person: person.number,
        online: chat.isOnline(key),
        away: person.away,
        ...profile,
      };
    // The person has been removed. Report their nick as offline, unless somebody else has taken it since.
    return chat.nicks.holderOf(before) ? undefined : { before, nick: before, person: 0, online: false, away: '' };
  }
}
