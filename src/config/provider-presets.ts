/** How identity providers depart from standard OpenID Connect. docs/how-to/sign-in.md says which of them were tried. */

export interface Preset {
  /** Recognizes the provider by its issuer, its authorization endpoint or the address of its keys. */
  readonly address?: RegExp;
  /** The parameters that ask for a refresh token, instead of the standard's `prompt=consent`. */
  readonly offline?: Readonly<Record<string, string>>;
  /** Whether `offline_access` ends the browser's session if it is requested where the password is typed. */
  readonly needsTwoVisits?: true;
  /** Whether a client is registered for HTTP Basic by default, whatever else the metadata lists. */
  readonly needsBasic?: true;
  /** Replaces `email_verified`. */
  readonly verifiedClaim?: string;
  /** The claim with the domain that manages an account, and the domain of the provider's own private accounts. */
  readonly manager?: { readonly claim: string; readonly otherwise: string };
  /** Error descriptions that mean a disabled person, and thus rule out an expired token. */
  readonly disabled?: RegExp;
  /** Error descriptions that mean a bad code or token, although the error code blames the client. */
  readonly badGrant?: RegExp;
}

export const PRESETS: Readonly<Record<string, Preset>> = {
  google: {
    address: /\/o\/oauth2\/v2\/auth$/,
    offline: { access_type: 'offline', prompt: 'consent' },
    manager: { claim: 'hd', otherwise: 'gmail.com' },
  },
  okta: { address: /\/oauth2\/(\w+\/)?v1\/authorize$/, offline: {}, needsBasic: true },
  keycloak: { address: /\/protocol\/openid-connect\/auth$/, needsTwoVisits: true, disabled: /^User disabled$/ },
  authentik: { address: /\/application\/o\// },
  authelia: { address: /\/api\/oidc\/authorization$/, needsBasic: true },
  gitlab: { address: /\/oauth\/discovery\/keys$/ },
  gitea: {
    address: /\/login\/oauth\/authorize$/,
    badGrant: /^(token was already used|unable to parse refresh token|client is not authorized)$/,
  },
  entra: { address: /\/v2\.0$/, offline: {}, verifiedClaim: 'xms_edov', disabled: /^AADSTS50057\b/ },
  standard: {},
};
