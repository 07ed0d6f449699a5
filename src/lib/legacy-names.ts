/** The names that release 0.2.0 stored or sent, and that differ from today's. No other module knows them. */

// ---- Still in use, because changing them would change keys or stored data -------------------------------------------

/** The tag in the placeholder public keys that the servers generate for anonymous users. */
export const ANONYMOUS_KEY_KIND = 'guest';
/** The name in snapshots of the quota that all anonymous users share. */
export const ANONYMOUS_SHARE = 'guests';

/** Maps the name of an event detail in the code to its old name, which is still used on disk and on the wire. */
export const STORED_DETAIL_KEYS: ReadonlyMap<string, string> = new Map([
  ['anonymous', 'guest'],
  ['option', 'rule'],
  ['replyIndex', 'line'],
]);

// ---- For a rolling upgrade ------------------------------------------------------------------------------------------

/** The error text with which a server of 0.2.0 refuses to create a first admin, because the chat already has one. */
export const LEGACY_HAS_ADMIN = 'this chat has an operator';

/** Maps error codes and query names to their old spelling, which is still sent because version 0.2.0 matches on it. */
const WIRE_NAMES: ReadonlyMap<string, string> = new Map([
  ['deletes-messages', 'deletes-lines'],
  ['is-admin', 'is-operator'],
  ['last-admin', 'last-operator'],
  ['log-rolled-back', 'log-put-back'],
  ['missing-role', 'not-operator'],
  ['no-anonymous-users', 'no-guests'],
  ['no-such-message', 'no-such-line'],
  ['other-log', 'other-birth'],
  ['too-many-queries', 'too-many-questions'],
  ['options', 'rules'],
  ['webhooks', 'hooks'],
]);
const NAMES_BY_WIRE_NAME = new Map(Array.from(WIRE_NAMES, ([name, sent]) => [sent, name]));

export function toWireName(name: string): string {
  return WIRE_NAMES.get(name) ?? name;
}

export function fromWireName(sent: string): string {
  return NAMES_BY_WIRE_NAME.get(sent) ?? sent;
}

/**
 * A row of the queries `accounts` and `account`, as it is sent. Clients of 0.2.0 cannot decode the role `guest`, so it travels as
 * `anonymous`, which they call "guest", with a space after the inviter's nick.
 */
export function toWireAccount<Row extends Record<string, unknown>>(row: Row): Row {
  return row.role === 'guest' ? { ...row, role: 'anonymous', inviter: `${row.inviter} ` } : row;
}

export function fromWireAccount<Row extends Record<string, unknown>>(row: Row): Row {
  const inviter = String(row.inviter);
  return row.role === 'anonymous' && inviter.endsWith(' ')
    ? { ...row, role: 'guest', inviter: inviter.slice(0, -1) }
    : row;
}

/** A client's limits under both the old and the new names. The web app and its gateway may be of different versions. */
export function withLegacyLimits<Limits extends object>(limits: Limits): Limits {
  const { questionsAtOnce, resendMostMs, queriesAtOnce = questionsAtOnce, resendMaxMs = resendMostMs } = Object(limits);
  return { ...limits, queriesAtOnce, resendMaxMs, questionsAtOnce: queriesAtOnce, resendMostMs: resendMaxMs };
}

const AUDIT_TERMS = {
  admin: 'operator',
  'anonymous users': 'guests',
  bot: 'bot',
  message: 'line',
  webhook: 'hook',
} as const;

/** The word to use in the audit log. While any server may run 0.2.0, it is the old word, so that all replicas write the same. */
export function auditTerm({ isLegacy }: { readonly isLegacy: boolean }, term: keyof typeof AUDIT_TERMS): string {
  return isLegacy ? AUDIT_TERMS[term] : term;
}

// ---- Files of 0.2.0. Each function takes parsed JSON, and leaves validation to its caller ---------------------------

/** The storage key of the web app's offline copy in 0.2.0. The web app deletes that copy. */
export const LEGACY_LAST_SEEN = 'last seen 1';
