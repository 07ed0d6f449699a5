/** The access rules from the configuration: who may enter the chat. Roles are not here; they belong to people (people.ts). */
import { flag, listOf, type Of, oneOf, optional, record } from '../lib/schema';
import { PersonKey } from './ids';
import { MAX_KEYS } from './limits';

/** `closed`: only people who were invited get in. `open`: so does everybody who has the clients' key file. */
export const ACCESS_MODES = ['closed', 'open'] as const;

export const AccessRules = record({
  mode: oneOf(ACCESS_MODES),
  /** The key of a device. While the cluster has no admin, this device is admitted and its owner becomes the first admin. */
  firstOperator: optional(PersonKey),
  /** Keys of devices whose people have no limit for posts, sessions and invitations. */
  unlimited: listOf(PersonKey, MAX_KEYS),
  /** Whether anonymous users are allowed. */
  guests: flag,
  /** The key with which gateways prove that they may send push notifications. It belongs to no person. */
  doorKey: optional(PersonKey),
});
export type AccessRules = Of<typeof AccessRules>;

export const OPEN_TO_ALL: AccessRules = { mode: 'open', firstOperator: undefined, unlimited: [], guests: false };

export function sameRules(one: AccessRules, other: AccessRules): boolean {
  return (
    one.mode === other.mode &&
    one.firstOperator === other.firstOperator &&
    one.doorKey === other.doorKey &&
    one.guests === other.guests &&
    one.unlimited.join() === other.unlimited.join()
  );
}
