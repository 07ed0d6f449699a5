/** A session that the gateway opens with its own key, for the commands and queries that only gateways may send. */
import { ChatSession, type SessionHooks } from '../../client/session/chat-session';
import type { Client } from '../../client/session/client';

export class GatewaySession {
  private session: ChatSession | undefined;

  constructor(private readonly connect: (hooks: SessionHooks) => Client) {}

  /** Opens the session at its first use, and again after it has ended. */
  get(): ChatSession {
    this.session ??= new ChatSession(this.connect, {
      onEvent: ({ type }) => {
        if (type === 'ended') this.session = undefined;
      },
    });
    return this.session;
  }

  close(): void {
    this.session?.drop();
  }
}
