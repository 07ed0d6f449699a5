/** Formats the reason why a connection was refused. */
import type { Refusal, RefusalReason } from '../../protocol/transport/security';

const PEER_PROBLEMS: Readonly<Partial<Record<RefusalReason, string>>> = {
  key: 'its key is not among the allowed keys',
  'other key': 'it expects a different public key from this process',
  mechanism: 'it does not use CURVE encryption',
  'broken off': 'it closed the connection during the handshake',
};

/** Explains why a connection was refused. `self` is the name by which the explanation refers to the local process. */
export function formatRefusal({ address, bound, why }: Refusal, self = 'this process'): string {
  if (bound) return `refused a connection to ${address}: ${PEER_PROBLEMS[why]}`;
  switch (why) {
    case 'key':
      return `${address} does not admit ${self}'s key: is it among the cluster's allowed keys?`;
    case 'mechanism':
      return `${address} and ${self} do not agree on encryption: does another program use that port?`;
    case 'other key':
    case 'broken off':
      return `${address} has a different key than ${self} expects, or is shutting down`;
    case 'unknown name':
      return `${address}: there is no host of this name; check its spelling, DNS and /etc/hosts`;
    case 'slow name':
      return `${address}: no answer to the lookup of this name; check the name server`;
  }
}
