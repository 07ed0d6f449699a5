/** The one table of everything that opens an account (ADR 67). `PeopleState` reads and writes it. */
import { count, flag, type Of, oneOf, optional, record, textTo } from '../../lib/schema';
import { lookupIdOf } from '../values/codes';
import { PersonKey } from '../values/ids';
import { singleRow, table } from './table';

/** How many credentials a person may have, without links. */
export const MAX_DEVICES = 64;
/** How many a person may add until an admin has to recover the account: one a day for over five years. */
export const DEVICE_ALLOWANCE = 2048;
/** How many a person may ever have had, however often the account is recovered. */
export const MAX_DEVICES_EVER = 8192;
/** The longest name of a credential, in UTF-16 units. */
export const MAX_DEVICE_UNITS = 64;
export const MAX_ORIGIN_UNITS = 270;
/** Enough for an RSA key of 4,096 bits. */
export const MAX_PUBLIC_KEY_UNITS = 740;

/** These kinds keep their row when they have ended. Those that open no sessions add a device. */
export const LASTING_KINDS = ['device', 'token', 'password', 'passkey', 'recovery code', 'single sign-on'] as const;
/** Links expire, and their rows do not stay. So a device that a link adds gets the parent of that link. */
const LINK_KINDS = ['device code', 'invitation', 'join link'] as const;
export const CredentialKind = oneOf([...LASTING_KINDS, ...LINK_KINDS]);
/** A `full` credential may do all that its owner may. A `chat` one has fewer rights (values/actor.ts). */
export const SCOPES = ['chat', 'full'] as const;

/** `origin`: that of the web app where the passkey was created. `publicKey`: SPKI, in base64url. */
export const PASSKEY = { origin: textTo(MAX_ORIGIN_UNITS), publicKey: textTo(MAX_PUBLIC_KEY_UNITS) };

const Credential = record({
  id: count,
  kind: CredentialKind,
  /** The account that it opens. A join link belongs to its creator. */
  owner: PersonKey,
  /** The ID of the credential that made it; 0 for none. */
  parent: count,
  /** The key of the person who made it; '' for nobody. */
  creator: textTo(43),
  scope: oneOf(SCOPES),
  /** Unique among the owner's credentials that are not revoked. A link has none. */
  name: textTo(MAX_DEVICE_UNITS),
  /** The hash of its secret, of a token's public key (ADR 97), or of a passkey's WebAuthn ID; '' for none. */
  hash: textTo(32),
  /** The public key that opens sessions; '' for none. A token or password gets it at its first use. */
  key: textTo(43),
  passkey: optional(record(PASSKEY)),
  /** When it was made, and when it last connected or disconnected (0 if never), in milliseconds since the epoch. */
  since: count,
  lastUse: count,
  /** When it expires, on both clocks, as the monotonic one stops during an outage. The wall clock may be wrong, so it deletes no row. */
  expiry: optional(record({ time: count, monotonicTime: count })),
  usesLeft: optional(count),
  isRevoked: flag,
  /** Set when the identity provider refuses the owner. It lasts beyond their next sign-in, because a thief may have made this row. */
  isSuspended: flag,
  /** Set when it descends from somebody else's stolen credential, until an admin confirms the account. */
  isUnconfirmed: flag,
});
export type Credential = Of<typeof Credential>;
export type NewCredential = Pick<Credential, 'kind' | 'owner'> & Partial<Credential>;

export const BLANK_CREDENTIAL: Credential = {
  ...{ id: 0, kind: 'device', owner: '', parent: 0, creator: '', scope: 'full', name: '', hash: '', key: '' },
  ...{ passkey: undefined, since: 0, lastUse: 0, expiry: undefined, usesLeft: undefined },
  ...{ isRevoked: false, isSuspended: false, isUnconfirmed: false },
};

export const Credentials = table('credentials', {
  row: Credential,
  key: ({ id }) => String(id),
  indexes: {
    publicKey: ({ key }) => key || undefined,
    hash: ({ hash }) => hash || undefined,
    unusedToken: ({ kind, key, hash }) => (kind === 'token' && key === '' ? lookupIdOf(hash) : undefined),
    parent: ({ parent }) => parent || undefined,
    current: (row) => (isLink(row) || row.isRevoked ? undefined : row.owner),
    revoked: (row) => (!isLink(row) && row.isRevoked ? row.owner : undefined),
    code: (row) => (isOneTimeCode(row) ? row.owner : undefined),
    linkBy: (row) => (isLink(row) ? row.creator : undefined),
    status: (row) => (row.isUnconfirmed && !row.isRevoked ? 'unconfirmed' : undefined),
  },
  unique: ['publicKey', 'hash', 'code'],
  bounds: (limits) => ({ rows: limits.people * (MAX_DEVICES_EVER + 2) }),
  deleteOn: { personForgotten: ['current', 'revoked', 'code'] },
});

export const LastCredential = singleRow('lastCredential', record({ id: count }), { id: 0 });

export function isLink(row: Pick<Credential, 'kind'>): boolean {
  return isOneTimeCode(row) || row.kind === 'join link';
}

export function opensSessions({ kind }: Credential): boolean {
  return kind === 'device' || kind === 'token' || kind === 'password';
}

/** An account has at most one of these at a time. */
export function isOneTimeCode({ kind }: Pick<Credential, 'kind'>): boolean {
  return kind === 'device code' || kind === 'invitation';
}

/** Whether the account began with this link to the provider, so that no thief can have made it. */
export function isOriginalSignOn({ kind, creator, owner }: Credential): boolean {
  return kind === 'single sign-on' && creator !== owner;
}

/** The fields of a new credential that say where it came from. */
export function madeWith(source: Credential | undefined): Pick<Credential, 'parent' | 'creator'> {
  if (!source) return { parent: 0, creator: '' };
  return isLink(source)
    ? { parent: source.parent, creator: source.creator }
    : { parent: source.id, creator: source.owner };
}

export const byId = (a: Credential, b: Credential): number => a.id - b.id;
