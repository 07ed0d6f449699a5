/** The gateway as a client of the cluster: each user has a session, and all sessions share one connection to a balancer. */

import type { Balancers, SharedLink } from '../client/session/balancers';
import type { SessionHooks } from '../client/session/chat-session';
import { Client } from '../client/session/client';
import type { ClientLimits } from '../client/session/limits';
import { signerOfKey } from '../lib/secret-keys';
import type { Credentials } from './authenticator';

export interface ClusterLink extends Balancers {
  readonly sharedLink: SharedLink;
  readonly limits: ClientLimits;
  /** Returns the part that all invitation links of this cluster share (config/keys/invitation-link.ts). */
  readonly wayIn?: () => string;
}

/** Creates a chat client that logs in with these credentials. */
export type Connect = (credentials: Credentials, options: SessionHooks) => Client;

export function connectOver(link: ClusterLink): Connect {
  return ({ nick, key, guest, code = '' }, hooks) => {
    const who = { signer: signerOfKey(key), code, nick, guest, named: nick !== '' && !guest };
    // The spreads come last, or each client's options would get a hidden class of their own (findings/node-spread-classes.sh).
    return new Client({ device: 'IRC', history: 0, tags: true, ...link, ...who, ...hooks });
  };
}
