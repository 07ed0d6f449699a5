/** Sends changed profiles, in batches, to the clients that have queried any profile (ADR 57). */

import { Profiles, profileRow } from '../../chat/features/profiles';
import type { PersonKey } from '../../chat/ids';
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
    const rows = people.map((one) => ({ key: one.key, row: profileRow(chat, one) }));
    const send = (to: readonly AssignedClient[]) => {
      const visible = rows.flatMap(({ key, row }) => (maySee(chat, to[0]?.person ?? '', key) ? row : []));
      if (visible.length > 0) sendToAll(to, { type: 'answer', id: 0, what: 'profiles', rows: visible });
    };
    send(watchers.filter(({ person }) => !chat.isGuest(person)));
    for (const client of watchers) if (chat.isGuest(client.person)) send([client]);
  }
}
