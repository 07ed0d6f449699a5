/**
 * The access rules from the configuration, which decide who may enter the chat. Roles are not configured here: each
 * person's record has one (people.ts).
 */
import { count, flag, listOf, type Of, oneOf, optional, record, textTo } from '../../lib/schema';
import { PersonKey } from './ids';
import { MAX_KEYS } from './limits';

/**
 * In a `closed` chat, only invited people can connect. An `open` chat also admits anybody who has the cluster's client
 * key file.
 */
export const ACCESS_MODES = ['closed', 'open'] as const;

/** The longest host name that DNS allows. */
export const MAX_HOST_UNITS = 255;

export const AccessRules = record({
  mode: oneOf(ACCESS_MODES),
  /** The key of a device. While the cluster has no admin, this device is admitted and its owner becomes the first admin. */
  firstAdmin: optional(PersonKey),
  /** The owners of these devices are exempt from the per-person limits on posts, sessions and invitations. */
  unlimited: listOf(PersonKey, MAX_KEYS),
  /** Whether anonymous users are allowed. */
  anonymousUsers: flag,
  /**
   * The key with which a gateway proves that it may host sessions, send notifications and confirm single sign-on
   * logins. It belongs to no person.
   */
  gatewayKey: optional(PersonKey),
  /** The host name in the chat's URL. Passkeys that were created under another name do not work there. */
  webHost: optional(textTo(MAX_HOST_UNITS)),
});
export type AccessRules = Of<typeof AccessRules>;

export const OPEN_TO_ALL: AccessRules = { mode: 'open', firstAdmin: undefined, unlimited: [], anonymousUsers: false };

export const MAX_ISSUER_UNITS = 256;
export const ISSUER = textTo(MAX_ISSUER_UNITS);

/** The part of the single sign-on configuration that the servers enforce. */
export const SignInRules = record({
  /** The only identity provider whose logins the servers accept from a gateway; '' if single sign-on is off. */
  issuer: ISSUER,
  /** Whether members must use single sign-on, and cannot sign in by any other method. */
  isRequired: flag,
  /** Whether membership of a group at the identity provider can make a person an admin. */
  hasAdminGroup: flag,
  checkIntervalMs: count,
});
export type SignInRules = Of<typeof SignInRules>;

export const NO_SIGN_IN: SignInRules = { issuer: '', isRequired: false, hasAdminGroup: false, checkIntervalMs: 0 };
