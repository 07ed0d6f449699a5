/** Formats the reason why a connection was refused. */
import type { Refusal, RefusalReason } from '../../protocol/transport/security';

const OF_THE_OTHER: Readonly<Partial<Record<RefusalReason, string>>> = {
  key: 'its key is not on the list',
  'other key': 'it expects another key here',
  mechanism: 'it does not speak CURVE',
  'broken off': 'it broke off',
};

/** @param self how the text refers to this process when the other end refuses it */
export function formatRefusal({ address, bound, why }: Refusal, self = 'this process'): string {
  if (bound) return `refused a connection to ${address}: ${OF_THE_OTHER[why]}`;
  switch (why) {
    case 'key':
      return `${address} does not admit ${self}'s key: is it on the list of this cluster?`;
    case 'mechanism':
      return `${address} and ${self} do not agree on encryption: does one of them run with --insecure?`;
    case 'other key':
    case 'broken off':
      return `${address} has another key than ${self} expects, or is just ending`;
    case 'unknown name':
      return `${address}: there is no host of this name; check its spelling, DNS and /etc/hosts`;
    case 'slow name':
      return `${address}: no answer to the lookup of this name; check the name server`;
  }
}
