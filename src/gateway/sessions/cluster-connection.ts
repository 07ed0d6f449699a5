/** The gateway as a client of the cluster: each user has a session, and all sessions share one connection (multiplexer/). */

import type { Balancers } from '../../client/session/balancers';
import type { SessionHooks } from '../../client/session/chat-session';
import { Client } from '../../client/session/client';
import type { ClientLimits } from '../../config/client-limits';
import { signerOfKey } from '../../lib/secret-keys';
import type { Addresses } from '../../protocol/wire/frames';
import type { Credentials } from './authenticator';

export interface ClusterConnection extends Balancers {
  readonly limits: ClientLimits;
  /** Returns the part that all invitation links of this cluster share (config/keys/invitation-link.ts). */
  readonly baseLink?: () => string;
}

/** What a gateway tells its clients about the cluster. */
export interface ClusterView {
  addresses(): Addresses;
  /** Why the cluster does not answer through this gateway; '' if it does. */
  problem(): string;
}

/** Creates a chat client that logs in with these credentials. */
export type Connect = (credentials: Credentials, options: SessionHooks) => Client;

export function connectOver(connection: ClusterConnection): Connect {
  return ({ nick, key, anonymous, code = '', isToken }, hooks) => {
    const identity = { signer: signerOfKey(key), code, isToken, nick, anonymous, named: nick !== '' && !anonymous };
    return new Client({
      device: 'IRC',
      history: 0,
      tags: true,
      hasPersonalLinks: true,
      ...connection,
      ...identity,
      ...hooks,
    });
  };
}
