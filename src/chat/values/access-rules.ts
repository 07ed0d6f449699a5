/** The access rules from the configuration: who may enter the chat. Roles are not here; they belong to people (people.ts). */
import { count, flag, listOf, type Of, oneOf, optional, record, textTo } from '../../lib/schema';
import { PersonKey } from './ids';
import { MAX_KEYS } from './limits';

/** `closed`: only invited people can connect. `open`: so can anybody who has the cluster's client key file. */
export const ACCESS_MODES = ['closed', 'open'] as const;

/** DNS allows no longer name. */
export const MAX_HOST_UNITS = 255;

export const AccessRules = record({
  mode: oneOf(ACCESS_MODES),
  /** The key of a device. While the cluster has no admin, this device is admitted and its owner becomes the first admin. */
  firstAdmin: optional(PersonKey),
  /** The owners of these devices are exempt from the per-person limits on posts, sessions and invitations. */
  unlimited: listOf(PersonKey, MAX_KEYS),
  /** Whether anonymous users are allowed. */
  anonymousUsers: flag,
  /** The key with which gateways prove that they may host sessions, send pushes and vouch for sign-ins. It belongs to no person. */
  gatewayKey: optional(PersonKey),
  /** The host name in the chat's URL. Passkeys that were created under another name do not work there. */
  webHost: optional(textTo(MAX_HOST_UNITS)),
});
export type AccessRules = Of<typeof AccessRules>;

export const OPEN_TO_ALL: AccessRules = { mode: 'open', firstAdmin: undefined, unlimited: [], anonymousUsers: false };

export const MAX_ISSUER_UNITS = 256;
export const ISSUER = textTo(MAX_ISSUER_UNITS);

/** What the servers enforce of the configuration of single sign-on. */
export const SignInRules = record({
  /** The only identity provider for which gateways may vouch; '' for none. */
  issuer: ISSUER,
  /** Whether it is the only way in for members. */
  isRequired: flag,
  /** Whether the provider may make admins. */
  hasAdminGroup: flag,
  checkIntervalMs: count,
});
export type SignInRules = Of<typeof SignInRules>;

export const NO_SIGN_IN: SignInRules = { issuer: '', isRequired: false, hasAdminGroup: false, checkIntervalMs: 0 };
