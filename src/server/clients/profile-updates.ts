/** Sends changed profiles, in batches, to the clients that have queried any profile (ADR 57). */

import { Profiles, profileRow } from '../../chat/features/profiles';
import type { PersonKey } from '../../chat/ids';
import type { ServerContext } from '../context';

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
    sendToAll(watchers, { type: 'answer', id: 0, what: 'profiles', rows: people.map((one) => profileRow(chat, one)) });
  }
}
