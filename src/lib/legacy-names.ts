/** The names that release 0.2.0 stored, and that differ from today's. No other module knows them. */

// ---- Messages -------------------------------------------------------------------------------------------------------

/** The keys under which details of events are stored and sent, by their names in the code. */
export const STORED_DETAIL_KEYS: ReadonlyMap<string, string> = new Map([['replyIndex', 'line']]);

/** The name under which the web app of 0.2.0 kept its offline copy, whose format is no longer read. */
export const LEGACY_LAST_SEEN = 'last seen 1';

/** What the audit log calls a message. While servers of 0.2.0 may apply the same rounds, all must write the same text. */
export function auditMessageNoun({ isLegacy }: { readonly isLegacy: boolean }): string {
  return isLegacy ? 'line' : 'message';
}

/** A `line` record of an export as a `message` record. Other records are returned as they are. */
export function translateMessageRecord(record: unknown): unknown {
  return Object(record).type === 'line' ? { ...Object(record), type: 'message' } : record;
}
