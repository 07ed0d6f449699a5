/** Turns what an IRC client presents into the credentials of a session: a password, a token, or only a nick. */

import { fold } from '../../chat/values/names';
import { isMadePassword } from '../../client/session/invitations';
import { identityOfToken, parseToken } from '../../config/keys/token';
import type { Timers } from '../../lib/machine';
import { keyOfToken, newKey } from '../../lib/secret-keys';
import { isLoopback } from '../net/client-addresses';
import { keyOfPassword } from './accounts';

/** The credentials that open a chat session. */
export interface Credentials {
  /** The nick for a new person. With '', only an existing person can log in. */
  readonly nick: string;
  /** The secret key (lib/secret-keys.ts). */
  readonly key: string;
  readonly anonymous: boolean;
  /** The secret of an API token, or a generated password. At the first login it serves as the invitation code that registers `key`. */
  readonly code?: string | undefined;
  readonly isToken?: boolean;
}

/** How long a disconnected anonymous user can reconnect as the same person. The servers keep such users for as long. */
const RECONNECT_GRACE_MS = 60_000;

export class Authenticator {
  /** The credentials of disconnected anonymous users who can still reconnect, by address and nick. */
  private readonly disconnected = new Map<string, Credentials>();

  /** @param secret the secret shared by all gateways of the cluster */
  constructor(
    private readonly secret: Uint8Array,
    private readonly timers: Timers,
  ) {}

  async login(name: string, password: string): Promise<Credentials> {
    // Accept an API token only with its `synod_` prefix, since otherwise it could be an ordinary password.
    const token = password.startsWith('synod_') ? parseToken(password) : undefined;
    if (token) {
      const { code, isToken } = identityOfToken(token.secret);
      return { nick: '', key: keyOfToken(token.secret), anonymous: false, code, isToken };
    }
    const code = isMadePassword(password) ? password : undefined;
    return { nick: '', key: await keyOfPassword(this.secret, name, password), anonymous: false, code };
  }

  /** Credentials for a client that has not logged in. The servers decide whether anonymous users are allowed. */
  anonymous(nick: string, address: string): Credentials {
    const key = `${address} ${fold(nick)}`;
    const previous = this.disconnected.get(key);
    this.disconnected.delete(key);
    return previous ?? { nick, key: newKey(), anonymous: true };
  }

  /** Records that an anonymous user's connection broke. @returns whether they can reconnect with the same nick and address */
  onLost(user: Credentials, address: string): boolean {
    // Behind a proxy that does not forward client addresses, all clients have a loopback address, so it identifies nobody.
    if (isLoopback(address)) return false;
    const key = `${address} ${fold(user.nick)}`;
    this.disconnected.set(key, user);
    this.timers.after(RECONNECT_GRACE_MS, () => this.disconnected.get(key) === user && this.disconnected.delete(key));
    return true;
  }
}
