/** Who comes in through a gateway: the people of this machine, or anybody with a password, and guests. */

import { fold } from '../chat/names';
import { isMadePassword } from '../client/session/invitations';
import { keyOfToken, parseToken } from '../keys/token';
import type { Machine } from '../lib/machine';
import { newKey } from '../lib/secret-keys';
import { keyOfPassword } from './accounts';
import { isLoopback } from './addresses';

/** What opens a session of the chat. */
export interface Credentials {
  /** '': only somebody whom the chat knows gets in. */
  readonly nick: string;
  /** The secret key (lib/secret-keys.ts); '': that of this machine for this nick, as with `synod chat --nick`. */
  readonly key: string;
  readonly guest: boolean;
  /** A password that the chat made is a code as well, and so is a token. */
  readonly code?: string | undefined;
}

export interface Authenticator {
  /** For a client that has not logged in. @param address where it connects from */
  credentialsFor(nick: string, address: string): Credentials;
  /** The link to a guest was lost. @returns whether they can return: under the same nick, from the same address */
  onLost(guest: Credentials, address: string): boolean;
  /** For a client with a password or a token; undefined: this gateway has no accounts. */
  readonly login?: (name: string, password: string) => Promise<Credentials>;
}

/** For the people of this machine: whoever connects is its owner. */
export const PERSONAL_GATEWAY: Authenticator = {
  credentialsFor: (nick) => ({ nick, key: '', guest: false }),
  onLost: () => false,
};

/** How long a guest whose link was lost is expected: as long as the chat keeps them. */
const RETURN_MS = 60_000;

/** For everybody: with a password, or as a guest. @param secret what all gateways of the cluster share */
export function sharedGateway(secret: Uint8Array, machine: Machine): Authenticator {
  const lost = new Map<string, Credentials>();
  const keyOf = (nick: string, address: string) => `${address} ${fold(nick)}`;
  return {
    credentialsFor: (nick, address) => {
      const back = lost.get(keyOf(nick, address));
      lost.delete(keyOf(nick, address));
      return back ?? { nick, key: newKey(), guest: true };
    },
    onLost: (guest, address) => {
      // Behind a proxy that names nobody, everybody has such an address, so it says nothing about who returns.
      if (isLoopback(address)) return false;
      const key = keyOf(guest.nick, address);
      lost.set(key, guest);
      machine.timers.after(RETURN_MS, () => lost.get(key) === guest && lost.delete(key));
      return true;
    },
    login: async (name, password) => {
      // Without its prefix, a token cannot be told from a password that somebody chose.
      const token = password.startsWith('synod_') ? parseToken(password) : undefined;
      if (token) return { nick: '', key: keyOfToken(token.secret), guest: false, code: token.secret };
      const code = isMadePassword(password) ? password : undefined;
      return { nick: '', key: await keyOfPassword(secret, name, password), guest: false, code };
    },
  };
}
