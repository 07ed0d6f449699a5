import { ChatSession, type SessionHooks } from '../client/session/chat-session';
import type { Client } from '../client/session/client';
import type { Credentials } from './doorkeeper';

/** Connects a client of the chat. */
export type Connect = (credentials: Credentials, options: SessionHooks) => Client;

/** A session at a door. It keeps what opened it, for the next worker. */
export class DoorSession extends ChatSession {
  constructor(
    connect: Connect,
    readonly credentials: Credentials,
    hooks: SessionHooks,
  ) {
    super((own) => connect(credentials, own), hooks);
  }
}
