/** Reads what the identity provider says about a person, and applies the configured rules for who may join. */
import { MAX_NAME_UNITS } from '../../chat/limits';
import { clipped } from '../../chat/messages/text';
import type { OidcConfig } from '../../config/schema';

export type Claims = Readonly<Record<string, unknown>>;

export function isInGroups({ groupsClaim }: OidcConfig, claims: Claims, groups: readonly unknown[]): boolean {
  return [claims[groupsClaim]].flat().some((group) => typeof group === 'string' && groups.includes(group));
}

export function isInRequiredGroups(config: OidcConfig, claims: Claims): boolean {
  return !config.groups || isInGroups(config, claims, [...config.groups, config.adminGroup]);
}

/** The fields of the command `vouch` that follow from the claims. */
export function personIn(config: OidcConfig, claims: Claims) {
  const textOf = (value: unknown) => (typeof value === 'string' ? value.toWellFormed() : '');
  const address = textOf(claims.email);
  // Only ASCII counts: in lower case, the Kelvin sign would become the k of somebody else's address.
  const isVerified =
    (claims.email_verified === true || claims.email_verified === 'true') && /^[!-~]{3,254}$/.test(address);
  const email = isVerified ? address.toLowerCase() : '';
  const name = textOf(claims.name) || `${textOf(claims.given_name)} ${textOf(claims.family_name)}`.trim();
  const username = (textOf(claims.preferred_username) || address).replace(/@.*/s, '') || name;
  return {
    email,
    name: clipped(name, MAX_NAME_UNITS),
    username: clipped(username, MAX_NAME_UNITS),
    mayJoin: config.domains?.some((domain) => /^[^@]+@(.*)$/.exec(email)?.[1] === domain.toLowerCase()) ?? true,
    inAdminGroup: isInGroups(config, claims, [config.adminGroup]),
  };
}
