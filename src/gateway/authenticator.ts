/** Turns what an IRC client presents into the credentials of a session: a password, a token, or only a nick. */

import { fold } from '../chat/names';
import { isMadePassword } from '../client/session/invitations';
import { keyOfToken, parseToken } from '../config/keys/token';
import type { Timers } from '../lib/machine';
import { newKey } from '../lib/secret-keys';
import { keyOfPassword } from './accounts';
import { isLoopback } from './addresses';

/** What opens a session of the chat. */
export interface Credentials {
  /** '': only somebody whom the chat knows gets in. */
  readonly nick: string;
  /** The secret key (lib/secret-keys.ts). */
  readonly key: string;
  readonly anonymous: boolean;
  /** A password that the chat made is a code as well, and so is a token. */
  readonly code?: string | undefined;
}

/** How long an anonymous user whose connection broke can return: as long as the chat keeps them. */
const RETURN_MS = 60_000;

export class Authenticator {
  /** The anonymous users who can return, by address and nick. */
  private readonly lost = new Map<string, Credentials>();

  /** @param secret what all gateways of the cluster share */
  constructor(
    private readonly secret: Uint8Array,
    private readonly timers: Timers,
  ) {}

  async login(name: string, password: string): Promise<Credentials> {
    // Without its prefix, a token cannot be told from a password that somebody chose.
    const token = password.startsWith('synod_') ? parseToken(password) : undefined;
    if (token) return { nick: '', key: keyOfToken(token.secret), anonymous: false, code: token.secret };
    const code = isMadePassword(password) ? password : undefined;
    return { nick: '', key: await keyOfPassword(this.secret, name, password), anonymous: false, code };
  }

  /** For a client that has not logged in. The servers decide whether they admit it. */
  anonymous(nick: string, address: string): Credentials {
    const key = `${address} ${fold(nick)}`;
    const back = this.lost.get(key);
    this.lost.delete(key);
    return back ?? { nick, key: newKey(), anonymous: true };
  }

  /** The connection of an anonymous user broke. @returns whether they can return: under the same nick, from the same address */
  onLost(user: Credentials, address: string): boolean {
    // Behind a proxy that names nobody, everybody has such an address, so it says nothing about who returns.
    if (isLoopback(address)) return false;
    const key = `${address} ${fold(user.nick)}`;
    this.lost.set(key, user);
    this.timers.after(RETURN_MS, () => this.lost.get(key) === user && this.lost.delete(key));
    return true;
  }
}
