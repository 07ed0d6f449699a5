/** Sends changed profiles, in batches, to the clients that have queried any profile (ADR 57). */

import { areTogether, mayList } from '../../chat/access/visibility';
import { changedProfiles, profileRow } from '../../chat/features/profiles';
import type { PersonKey } from '../../chat/ids';
import type { Person, Role } from '../../chat/people/people';
import { pushTo } from '../../lib/multimap';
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
    if (clients.size > 0) for (const key of changedProfiles(chat)) if (chat.people.has(key)) this.changed.add(key);
  }

  tick(nowMs: number): void {
    if (this.changed.size === 0 || nowMs < this.dueMs) return;
    this.dueMs = nowMs + BATCH_INTERVAL_MS;
    const { chat, clients, sendToAll } = this.context;
    for (const key of this.changed) if (!chat.people.has(key)) this.changed.delete(key);
    const people = [...this.changed].slice(0, MAX_AT_ONCE).flatMap((key) => chat.people.get(key) ?? []);
    for (const { key } of people) this.changed.delete(key);
    const byRole = new Map<Role | undefined, AssignedClient[]>();
    for (const client of clients.all())
      if (client.watchesProfiles && client.person !== '') pushTo(byRole, chat.people.get(client.person)?.role, client);
    const all = people.map((person) => ({ person, row: profileRow(chat, person) }));
    const send = (to: readonly AssignedClient[], some: typeof all) => {
      if (some.length > 0) sendToAll(to, { type: 'answer', id: 0, what: 'profiles', rows: some.map(({ row }) => row) });
    };
    for (const [role, watchers] of byRole) {
      // Members may have cached any author's profile, also that of a removed or imported person. Only invitees are hidden from them.
      const isForAll = ({ key, state, until }: Person) =>
        role === 'member'
          ? state !== 'invited' || until === 0
          : role !== 'guest' && mayList(chat, watchers[0]?.person ?? '', key);
      const common = all.filter(({ person }) => isForAll(person));
      const others = all.filter(({ person }) => !isForAll(person));
      send(watchers, common);
      for (const client of watchers) {
        const nearby = others.filter(({ person }) => areTogether(chat, client.person, person.key));
        send([client], nearby);
      }
    }
  }
}
