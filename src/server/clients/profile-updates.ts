/** Sends changed profiles, in batches, to the clients that have queried any profile (ADR 57). */

import { Profiles, profileRow } from '../../chat/features/profiles';
import type { PersonKey } from '../../chat/ids';
import type { Person } from '../../chat/people';
import { maySee } from '../../chat/visibility';
import type { ServerContext } from '../context';
import type { AssignedClient } from './assigned';

const BATCH_INTERVAL_MS = 500;
/** The maximum number of profiles in one batch. The rest wait for the next batch. */
const MAX_AT_ONCE = 50;

export class ProfileUpdates {
  private readonly changed = new Set<PersonKey>();
  private dueMs = 0;

  constructor(private readonly context: ServerContext) {}

  onApplied(): void {
    const { chat, clients } = this.context;
    if (clients.size > 0)
      for (const key of chat.table(Profiles).changed) if (chat.people.has(key)) this.changed.add(key);
  }

  tick(nowMs: number): void {
    if (this.changed.size === 0 || nowMs < this.dueMs) return;
    this.dueMs = nowMs + BATCH_INTERVAL_MS;
    const { chat, clients, sendToAll } = this.context;
    for (const key of this.changed) if (!chat.people.has(key)) this.changed.delete(key);
    const people = [...this.changed].slice(0, MAX_AT_ONCE).flatMap((key) => chat.people.get(key) ?? []);
    for (const { key } of people) this.changed.delete(key);
    const watchers = [...clients.all()].filter(({ watchesProfiles }) => watchesProfiles);
    // Only admins may list invitees, so the others must not be told of one who is in no room yet.
    const isUnlisted = ({ state, until, rooms }: Person) => state === 'invited' && until > 0 && rooms.size === 0;
    const rows = people.map((one) => ({ key: one.key, forAdmins: isUnlisted(one), row: profileRow(chat, one) }));
    const send = (to: readonly AssignedClient[]) => {
      const viewer = to[0]?.person ?? '';
      const visible = rows
        .filter(({ key, forAdmins }) => (forAdmins ? chat.isAdmin(viewer) : maySee(chat, viewer, key)))
        .map(({ row }) => row);
      if (visible.length > 0) sendToAll(to, { type: 'answer', id: 0, what: 'profiles', rows: visible });
    };
    send(watchers.filter(({ person }) => chat.isAdmin(person)));
    send(watchers.filter(({ person }) => !chat.isAdmin(person) && !chat.isGuest(person)));
    for (const client of watchers) if (chat.isGuest(client.person)) send([client]);
  }
}
