/** Finds out who opens a session, from the key of the device and its code. It changes nothing; apply-open.ts admits them. */

import type { AccessRules } from './access';
import type { Open } from './commands';
import { fold } from './names';
import { hasDevice, type Person } from './people';
import type { Refusal } from './refusals';
import type { ChatState } from './state';

export const NOT_INVITED: Refusal = {
  code: 'not-invited',
  message: 'only people who were invited get in; ask somebody in the chat for a link, and run synod chat LINK',
};
export const NO_GUESTS: Refusal = { code: 'no-guests', message: 'this cluster has no guests' };
const BAD_CODE: Refusal = {
  code: 'bad-code',
  message: 'the link or code is wrong, was used already, was taken back, or is too old; ask for a new one',
};

/**
 * - `known`: a person of the chat, by one of their devices or by a code that lets a new device join them.
 * - `new`: an unknown device that becomes a new person.
 * - `reader`: an unknown device that stays nobody, and may only read.
 */
export type Identity =
  | { readonly kind: 'known'; readonly person: Person }
  | { readonly kind: 'new'; readonly role: 'guest' | 'member' }
  | { readonly kind: 'reader' };

/** Who opens this session, or why their key and code do not let them in. */
export function identify(state: ChatState, open: Open): Identity | Refusal {
  const owner = state.people.get(state.personOf(open.key));
  const invited = state.invitedBy(open.code, state.monotonicTime);
  if (owner && invited && owner !== invited) return otherPerson(owner);
  // A device that has used its code may repeat it.
  const person = invited ?? (owner && hasDevice(owner, open.key) ? owner : undefined);
  if (person) return owner && !mayStay(state.access, owner) ? NO_GUESTS : { kind: 'known', person };
  if (open.code !== '') return BAD_CODE;
  if (owner) return refuseRevoked(state, owner, open);
  const refusal = refuseStranger(state, open);
  if (refusal) return refusal;
  return onlyReads(state, open) ? { kind: 'reader' } : { kind: 'new', role: isGuest(open) ? 'guest' : 'member' };
}

/** Whether the client has asked for this person, or for nobody in particular. They may have taken another nick since. */
export function isMeant({ nicks }: ChatState, { key, formerNicks }: Person, { named, nick }: Open): boolean {
  const holder = nicks.holderOf(nick);
  return !named || (holder === undefined ? formerNicks.some((one) => fold(one) === fold(nick)) : holder === key);
}

export function otherPerson({ nick }: Person): Refusal {
  return { code: 'other-person', message: `this device belongs to ${nick}` };
}

function refuseRevoked(state: ChatState, person: Person, open: Open): Refusal {
  const { nick } = person;
  if (!isMeant(state, person, open)) return otherPerson(person);
  if (person.state === 'removed') return { code: 'removed', message: `an operator has removed ${nick} from this chat` };
  const advice = 'a link from another device of yours (/devices add) or from an operator lets it in again';
  return { code: 'device-removed', message: `this is no longer a device of ${nick}; ${advice}` };
}

/** Says why a device that the log does not know cannot come in without a code. */
function refuseStranger(state: ChatState, open: Open): Refusal | undefined {
  const { access } = state;
  if (isGateway(state, open)) return undefined;
  if (isGuest(open))
    return mayStay(access, { role: 'guest', cameAs: cameAs(open) }) ? undefined : open.guest ? NO_GUESTS : NOT_INVITED;
  return access.mode === 'open' || state.isFirstOperator(open.key) ? undefined : NOT_INVITED;
}

export function mayStay({ mode, guests }: AccessRules, { role, cameAs }: Pick<Person, 'role' | 'cameAs'>): boolean {
  return role !== 'guest' || guests || (mode === 'open' && cameAs === 'passer-by');
}

function isGuest({ guest, visit }: Open): boolean {
  return guest || visit === 'passer-by';
}

export function cameAs({ visit }: Open): Person['cameAs'] {
  return visit === undefined || visit === 'reading' ? 'chat' : visit;
}

/** Whether a device that the log does not know stays nobody. */
function onlyReads(state: ChatState, { visit, key }: Open): boolean {
  return visit === 'reading' || (visit === 'command' && !state.isFirstOperator(key));
}

/** Whether a gateway comes to send pushes. It stays nobody. */
export function isGateway({ access }: ChatState, { visit, key }: Open): boolean {
  return visit === 'reading' && key === access.doorKey;
}
