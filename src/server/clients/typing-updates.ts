/**
 * Relays typing indicators to the other members of a room. They are best effort: servers forward them without logging them, and
 * drop them under load.
 */

import { budgetOwnerOf } from '../../chat/rules/budgets';
import { refuseResponse, roomOrConversation } from '../../chat/rules/preconditions';
import { listenersOf } from '../../chat/state/rooms';
import type { PersonKey } from '../../chat/values/ids';
import type { WhichRoom } from '../../chat/values/room-address';
import { MAX_TYPING, type Typing } from '../../protocol/wire/peer';
import type { AssignedClient } from '../state/assigned';
import type { ServerContext } from '../state/context';

const BATCH_INTERVAL_MS = 250;
/** The maximum number of typing people per room in one batch. Readers have no use for more names. */
const MAX_IN_ROOM = 2;
/** Rooms with more members get no typing indicators, because somebody would always be typing. */
const MAX_LISTENERS = 500;

export class TypingUpdates {
  /**
   * The latest unsent typing indicator of each person. A person and their bots share one entry, so that bots cannot
   * multiply the traffic.
   */
  private readonly waiting = new Map<PersonKey, Typing['people'][number]>();
  private dueMs = 0;

  constructor(private readonly context: ServerContext) {}

  /** Queues a client's typing indicator, provided that the person may post in the room. */
  onClient(client: AssignedClient, name: WhichRoom, on: boolean): void {
    const { chat } = this.context;
    const key = client.person;
    const person = chat.people.get(key);
    const room = person && roomOrConversation(chat, person, name);
    if (!room || room.members.length > MAX_LISTENERS || refuseResponse(chat, room, client)) return;
    const budgetOwner = budgetOwnerOf(chat, key);
    const others = [...this.waiting].flatMap(([other, typing]) => (other === budgetOwner ? [] : typing));
    if (others.length >= MAX_TYPING || others.filter((one) => one.room === room.key).length >= MAX_IN_ROOM) return;
    this.waiting.set(budgetOwner, { person: key, room: room.key, on });
  }

  /**
   * Drops the unsent typing indicator of a person who has just posted. If the indicator arrived after the message, it
   * would show the person as typing again.
   */
  onSubmit({ person }: AssignedClient): void {
    for (const [budgetOwner, typing] of this.waiting) if (typing.person === person) this.waiting.delete(budgetOwner);
  }

  tick(nowMs: number): void {
    if (this.waiting.size === 0 || nowMs < this.dueMs) return;
    this.dueMs = nowMs + BATCH_INTERVAL_MS;
    const message = { type: 'Typing', people: [...this.waiting.values()] } as const;
    this.waiting.clear();
    this.context.send({ type: 'broadcast', message });
    this.deliver(message);
  }

  /** Delivers typing indicators to the clients of this server. */
  deliver({ people }: Typing): void {
    const { chat, clients, sendToAll } = this.context;
    for (const { person: key, room: where, on } of people) {
      const person = chat.people.get(key);
      const room = chat.roomsByKey.get(where);
      if (!person || !room) continue;
      const others = listenersOf(room).filter((one) => one !== key);
      // Each member of a direct conversation sees it under a different name, and so gets a separate message.
      for (const readers of room.members.length > 0 ? [others] : others.map((one) => [one])) {
        const to = readers.flatMap((one) => clients.liveOf(one));
        const name = chat.nameFor(readers[0] ?? '', where);
        sendToAll(to, { type: 'typing', room: name, nick: person.nick, person: person.number, on });
      }
    }
  }
}
