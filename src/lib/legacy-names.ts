/** The names that release 0.2.0 stored, and that differ from today's. No other module knows them. */

// ---- People, rooms and the gateway ----------------------------------------------------------------------------------

/** Part of the key of each anonymous user, so all servers must use the same string. */
export const ANONYMOUS_KEY_KIND = 'guest';
/** The quota that all anonymous users share. Snapshots contain this name. */
export const ANONYMOUS_SHARE = 'guests';
/** The gateway's key is derived from its secret and this label. */
export const GATEWAY_KEY_LABEL = 'synod door';
/** What a server of 0.2.0 answers in place of `HAS_ADMIN`. */
export const LEGACY_HAS_ADMIN = 'this chat has an operator';

const AUDIT_TERMS = { admin: 'operator', 'anonymous users': 'guests', bot: 'bot', webhook: 'hook' } as const;

/** A term for the audit log. While servers of 0.2.0 may apply the same rounds, all must write the same text. */
export function auditTerm({ isLegacy }: { readonly isLegacy: boolean }, term: keyof typeof AUDIT_TERMS): string {
  return isLegacy ? AUDIT_TERMS[term] : term;
}

/** The keys under which details of events are stored and sent, by their names in the code. */
export const STORED_DETAIL_KEYS: ReadonlyMap<string, string> = new Map([
  ['anonymous', 'guest'],
  ['option', 'rule'],
]);

/** The content of a configuration file with today's names. Commands that edit the file keep its names, as 0.2.0 may still read it. */
export function translateConfig(content: unknown): unknown {
  if (!isObject(content)) return content;
  const config = renameKeys(content, { door: 'gateway' });
  if (isObject(config.gateway)) {
    const { shared: _removedSetting, ...gateway } = config.gateway;
    config.gateway = gateway;
  }
  const names = { firstOperator: 'firstAdmin', doorKey: 'gatewayKey', guests: 'anonymousUsers' };
  if (isObject(config.people)) config.people = renameKeys(config.people, names);
  return config;
}

/** A `person` or `room` record of an export with today's names. Other records are returned as they are. */
export function translatePersonOrRoom(record: unknown): unknown {
  if (!isObject(record)) return record;
  if (record.type === 'room') return renameKeys(record, { rules: 'options', operators: 'moderators' });
  if (record.type === 'person' && record.role === 'operator') return { ...record, role: 'admin' };
  if (record.type === 'person' && record.role === 'hook') return { ...record, role: 'webhook' };
  return record;
}

/** An old key stays if the new one is there too, so that validation refuses it and neither value is silently lost. */
function renameKeys(value: object, names: Readonly<Record<string, string>>): Record<string, unknown> {
  const renamed = new Map(Object.entries(names).filter(([, name]) => !(name in value)));
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [renamed.get(key) ?? key, one]));
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Names that release 0.2.0 stored or sent, and that the code no longer uses. */

/** The column for the log ID in the search index. Renaming it would rebuild every index. */
export const LOG_ID_COLUMN = 'birth';

/** Codes that refuse a session keep their old spelling on the wire, because clients of 0.2.0 act on them. */
const SESSION_CODES_ON_WIRE = new Map([
  ['other-log', 'other-birth'],
  ['log-rolled-back', 'log-put-back'],
]);

export function sessionCodeToWire(code: string): string {
  return SESSION_CODES_ON_WIRE.get(code) ?? code;
}

export function sessionCodeFromWire(sent: string): string {
  return [...SESSION_CODES_ON_WIRE].find(([, old]) => old === sent)?.[0] ?? sent;
}

/** Translates the parsed `backup.json` of 0.2.0. Any other value is returned as it is. */
export function upgradeBackupLabel(label: unknown): unknown {
  if (typeof label !== 'object' || label === null || !('birth' in label)) return label;
  const { birth: logId, ...rest } = label;
  return { ...rest, logId };
}

/** Translates the record for a chunk of a file in an export of 0.2.0. Any other value is returned as it is. */
export function upgradeChunkRecord(record: unknown): unknown {
  if (Object(record).type !== 'piece') return record;
  const { pieceBytes: chunkBytes, ...rest } = Object(record);
  return { ...rest, type: 'chunk', chunkBytes };
}

/** The names that release 0.2.0 stored, and that differ from today's. No other module knows them. */

// ---- Queries --------------------------------------------------------------------------------------------------------

/** How a server sends `too-many-queries`. Clients of 0.2.0 retry only after this string, and no client shows it. */
export const WIRE_TOO_MANY_QUERIES = 'too-many-questions';
