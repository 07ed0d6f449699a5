/**
 * Tells all clients here who came, went, or changed their nick or away text. Such news is no event of the log. It is sent
 * together a few times a second, so that it costs little even if thousands of people return at once.
 */
import type { PersonKey } from '../../chat/ids';
import type { ServerParts } from '../parts';
import { address } from './attached';

const EVERY_MS = 300;
/** People in one message. The others wait for the next one. */
const MOST_AT_ONCE = 1000;

export class PresenceNews {
  /** People, with the nick that others know. */
  private readonly changed = new Map<PersonKey, string>();
  private dueMs = 0;

  constructor(private readonly parts: ServerParts) {}

  onChanged(people: ReadonlyMap<PersonKey, string>): void {
    for (const [person, nick] of people) if (!this.changed.has(person)) this.changed.set(person, nick);
  }

  tick(nowMs: number): void {
    if (this.changed.size === 0 || nowMs < this.dueMs) return;
    this.dueMs = nowMs + EVERY_MS;
    const { chat, clients, send } = this.parts;
    const told = [...this.changed].slice(0, MOST_AT_ONCE);
    for (const [key] of told) this.changed.delete(key);
    const to = [...clients.all()].filter(({ live }) => live).map(address);
    const people = told.flatMap(([key, before]) => {
      const person = chat.people.get(key);
      if (person)
        return [{ before, nick: person.nick, person: person.number, online: chat.isOnline(key), away: person.away }];
      // They were forgotten. Somebody else may have the nick now.
      return chat.nicks.holderOf(before) ? [] : [{ before, nick: before, person: 0, online: false, away: '' }];
    });
    const message = { type: 'presence', position: chat.position, people } as const;
    if (to.length > 0 && people.length > 0) send({ type: 'toClients', to, message });
  }
}
