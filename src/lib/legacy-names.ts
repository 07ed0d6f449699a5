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
