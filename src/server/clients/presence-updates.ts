/**
 * Sends presence updates (online, offline, nick, away text, profile) to the person, to everyone who shares a room or conversation with
 * them, and to their watchers. Updates are not events in the log. They are batched briefly and sent as one message per room.
 */

import { maySee } from '../../chat/access/visibility';
import { Profiles, profileRow } from '../../chat/features/profiles';
import type { PersonKey } from '../../chat/ids';
import { fold, isConversation } from '../../chat/names';
import { listenersOf } from '../../chat/rooms/rooms';
import { addTo } from '../../lib/multimap';
import type { Presence } from '../../protocol/wire/client';
import type { ServerContext } from '../context';
import type { AssignedClient } from './assigned';

const BATCH_INTERVAL_MS = 300;
/** The maximum number of people in one batch of updates. The rest wait for the next batch. */
const MAX_AT_ONCE = 1000;

interface Change {
  readonly key: PersonKey;
  readonly isProfile?: true;
  /** The nick before the first unsent change, which is the one that other clients still have. */
  readonly before: string;
  /** The log's position at the latest change. */
  readonly position: number;
}

export class PresenceUpdates {
  private readonly changed = new Map<string, Change>();
  private dueMs = 0;
  private edition = 0;

  constructor(private readonly context: ServerContext) {}

  onChanged(people: ReadonlyMap<PersonKey, string>): void {
    const { chat } = this.context;
    const { position } = chat;
    for (const [key, nick] of people)
      this.changed.set(key, { key, before: this.changed.get(key)?.before ?? nick, position });
    for (const { key } of chat.table(Profiles).changes)
      this.changed.set(`profile ${key}`, { key, before: chat.nickOf(key), position, isProfile: true });
  }

  tick(nowMs: number): void {
    if (this.changed.size === 0 || nowMs < this.dueMs) return;
    this.dueMs = nowMs + BATCH_INTERVAL_MS;
    this.edition += 1;
    const { chat, clients } = this.context;
    const byRoom = new Map<string, Set<Presence>>();
    const byNick = new Map<string, Set<Presence>>();
    for (const [id, { key, before, position, isProfile }] of [...this.changed].slice(0, MAX_AT_ONCE)) {
      this.changed.delete(id);
      const updates = this.presenceOf(key, before, isProfile);
      if (!updates) continue;
      // Skip rooms that the person joined after this change: the join already showed them as online. A join does not carry the
      // away text or profile, so no room is skipped if there is one.
      const rooms = [...(chat.people.get(key)?.rooms ?? [])].filter(
        ([, from]) => from <= position || updates.away !== '' || isProfile,
      );
      for (const room of [...rooms.map(([one]) => one), ...chat.conversations(key)]) addTo(byRoom, room, updates);
      for (const nick of [before, updates.nick]) addTo(byNick, fold(nick), updates);
      if (rooms.length === 0) this.send(clients.liveOf(key), [updates]);
    }
    for (const [key, updates] of [...byRoom].sort(([a], [b]) => +isConversation(a) - +isConversation(b))) {
      const room = chat.roomsByKey.get(key);
      const listeners = room ? listenersOf(room).flatMap((person) => clients.liveOf(person)) : [];
      this.send(listeners, [...updates], isConversation(key));
    }
    for (const client of clients.all()) {
      const updates = client.watched
        .flatMap((nick) => [...(byNick.get(nick) ?? [])])
        .filter(({ person }) => maySee(chat, client.person, chat.personNumbered(person)?.key ?? ''));
      if (client.live && updates.length > 0) this.send([client], [...new Set(updates)], true);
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

  private send(clients: readonly AssignedClient[], people: readonly Presence[], outside = false): void {
    const { chat, sendToAll } = this.context;
    sendToAll(clients, { type: 'presence', position: chat.position, edition: this.edition, people, outside });
  }
}
