/** Turns a client's commands and queries into promises. The caller must pass the client's reply events to `settle`. */

import type { Command } from '../../chat/commands';
import type { Client } from './client';
import type { AckEvent, ClientEvent, ErrorEvent, InvitedEvent } from './events';
import type { Invitation } from './invitations';
import type { Query } from './queries';
import type { FileToSend } from './transfers';

type AnswerType<Type> = Type extends 'search' ? 'found' : Type extends 'query' ? 'answer' : Type;
export type AnswerTo<Sent extends Query> = Extract<ClientEvent, { readonly type: AnswerType<Sent['type']> }>;

/** Promises that wait for the reply to a request, by its ID. */
export class PendingReplies<Reply> {
  /** Resolvers of the pending promises, by request ID. */
  private readonly waiting = new Map<string, (event: Reply) => void>();
  private lastId = 0;
  private ending: Reply | undefined;

  /** @param prefix prepended to request IDs, to keep them unique if other code shares the client */
  constructor(private readonly prefix: string) {}

  /** Allocates a request ID and resolves with the event that carries it. @param send issues the request with that ID */
  withId<Event extends Reply>(send: (id: string) => void): Promise<Event> {
    if (this.ending) return Promise.resolve(this.ending as Event);
    this.lastId += 1;
    const id = `${this.prefix}${this.lastId}`;
    return new Promise((resolve) => {
      this.waiting.set(id, resolve as (event: Reply) => void);
      send(id);
    });
  }

  /** The event's ID if a promise is waiting for it; otherwise undefined. */
  idOf(event: ClientEvent): string | undefined {
    return 'id' in event && this.waiting.has(event.id ?? '') ? event.id : undefined;
  }

  settle(id: string, event: Reply): void {
    this.waiting.get(id)?.(event);
    this.waiting.delete(id);
  }

  /** Resolves all pending and future promises with this error. */
  end(why: Reply): void {
    this.ending = why;
    for (const id of [...this.waiting.keys()]) this.settle(id, why);
  }
}

export class Requests extends PendingReplies<ClientEvent> {
  constructor(
    private readonly client: () => Client,
    prefix = '',
  ) {
    super(prefix);
  }

  post(command: Command): Promise<AckEvent | ErrorEvent> {
    return this.withId((id) => this.client().post(command, id));
  }

  /** Creates an invitation with which a new device can log in. @param room the room to name in the invitation link */
  invite(invitation: Invitation, room?: string): Promise<InvitedEvent | ErrorEvent> {
    return this.withId((id) => this.client().invite(invitation, { id, line: 0 }, room));
  }

  upload(file: FileToSend): Promise<AckEvent | ErrorEvent> {
    return this.withId((id) => this.client().transfers.upload(file, id));
  }

  sendQuery<Sent extends Query>(query: Sent): Promise<AnswerTo<Sent> | ErrorEvent> {
    return this.withId((id) => this.client().sendQuery(query, { id, line: 0 }));
  }
}
