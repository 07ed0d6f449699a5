/** How a gateway is a client of the cluster: each of its people has a session, and all share one link to a balancer. */

import type { Balancers, SharedLink } from '../client/session/balancers';
import type { SessionHooks } from '../client/session/chat-session';
import { Client } from '../client/session/client';
import type { IdentityOptions } from '../client/session/identity';
import type { ClientLimits } from '../client/session/limits';
import { signerOfKey } from '../lib/secret-keys';
import type { Credentials } from './authenticator';

export interface ClusterLink extends Balancers {
  readonly sharedLink: SharedLink;
  readonly limits: ClientLimits;
  /** What all links to the cluster have (keys/link.ts). */
  readonly wayIn?: () => string;
}

/** Connects a client of the chat. */
export type Connect = (credentials: Credentials, options: SessionHooks) => Client;

/** @param ownKeys the keys of this machine for a nick, for credentials without a key */
export function connectOver(link: ClusterLink, ownKeys: (nick: string) => Pick<IdentityOptions, 'signer'>): Connect {
  const shared = { ...link, device: 'IRC', history: 0, tags: true };
  return ({ nick, key, guest, code = '' }, hooks) => {
    const keys = key === '' ? ownKeys(nick) : { signer: signerOfKey(key) };
    return new Client({ ...shared, ...keys, code, ...hooks, nick, guest, named: nick !== '' && !guest });
  };
}
