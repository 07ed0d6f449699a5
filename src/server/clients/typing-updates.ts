/**
 * Tells people who is typing in their rooms. That is a hint between clients: it passes the servers, is in no log, and is dropped
 * when there is too much of it.
 */
import { payerOf } from '../../chat/budgets';
import { refuseMuted, requireVoice, roomOrConversation } from '../../chat/checks';
import type { PersonKey } from '../../chat/ids';
import { listenersOf } from '../../chat/rooms';
import { MAX_TYPING, type Typing } from '../../protocol/wire/peer';
import type { ServerParts } from '../parts';
import { type AssignedClient, address } from './assigned';

const EVERY_MS = 250;
/** How many people of one room a server passes on at a time. Nobody reads more names. */
const MAX_IN_ROOM = 2;
/** In a larger room somebody is always typing. */
const MAX_LISTENERS = 500;

export class TypingNews {
  /** The latest hint of each person or one of their bots, by payer. */
  private readonly waiting = new Map<PersonKey, Typing['people'][number]>();
  private dueMs = 0;

  constructor(private readonly parts: ServerParts) {}

  /** Only people who may post in the room are passed on. */
  onClient({ person: key }: AssignedClient, name: string, on: boolean): void {
    const { chat } = this.parts;
    const person = chat.people.get(key);
    const room = person && !refuseMuted(chat, key) && roomOrConversation(chat, person, name);
    if (!room || room.members.length > MAX_LISTENERS || requireVoice(chat, room, key)) return;
    const payer = payerOf(chat, key);
    const others = [...this.waiting].flatMap(([other, hint]) => (other === payer ? [] : hint));
    if (others.length >= MAX_TYPING || others.filter((one) => one.room === room.key).length >= MAX_IN_ROOM) return;
    this.waiting.set(payer, { person: key, room: room.key, on });
  }

  /** The person has posted a line. A hint that came after it would show them as typing again. */
  onSubmit({ person }: AssignedClient): void {
    for (const [payer, hint] of this.waiting) if (hint.person === person) this.waiting.delete(payer);
  }

  tick(nowMs: number): void {
    if (this.waiting.size === 0 || nowMs < this.dueMs) return;
    this.dueMs = nowMs + EVERY_MS;
    const message = { type: 'Typing', people: [...this.waiting.values()] } as const;
    this.waiting.clear();
    this.parts.send({ type: 'broadcast', message });
    this.tell(message);
  }

  /** Tells the clients of this server. */
  tell({ people }: Typing): void {
    const { chat, clients, send } = this.parts;
    for (const { person: key, room: where, on } of people) {
      const [person, room] = [chat.people.get(key), chat.roomsByKey.get(where)];
      if (!person || !room) continue;
      const others = listenersOf(room).filter((one) => one !== key);
      // Each person of a conversation has a name of their own for it.
      for (const readers of room.members.length > 0 ? [others] : others.map((one) => [one])) {
        const to = readers.flatMap((one) => [...clients.ofPerson(one)].filter(({ live }) => live).map(address));
        const name = chat.nameFor(readers[0] ?? '', where);
        const message = { type: 'typing', room: name, nick: person.nick, person: person.number, on } as const;
        if (to.length > 0) send({ type: 'toClients', to, message });
      }
    }
  }
}
