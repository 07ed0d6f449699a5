import type { ClientEvent } from './events';

/** Promises that wait for the reply to a request, by its ID. */
export class PendingReplies<Reply> {
  /** Resolvers of the pending promises, by request ID. */
  private readonly waiting = new Map<string, (event: Reply) => void>();
  private lastId = 0;
  private ending: Reply | undefined;

  /** `prefix` is prepended to all request IDs, to keep them unique if other code shares the client. */
  constructor(private readonly prefix: string) {}

  /** Allocates a request ID, calls `send` to issue the request with it, and resolves with the event that carries the same ID. */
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
