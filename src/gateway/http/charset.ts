/** Decodes the bytes of a body as text. Pure. */
import { fail } from './error';

const UTF8 = new TextDecoder('utf-8', { fatal: true });
const BYTE_ORDER_MARKS: Readonly<Record<string, string>> = { '255,254': 'utf-16le', '254,255': 'utf-16be' };

/** Takes the character set from a byte order mark, else from `contentType`, else assumes UTF-8. @throws HttpError 400, 415 */
export function decodeText(bytes: Uint8Array, contentType: string): string {
  const declared = /;\s*charset="?([^\s";]{1,40})/i.exec(contentType)?.[1] ?? 'utf-8';
  // Senders that declare ASCII often send UTF-8, so decode it as UTF-8. TextDecoder would treat `ascii` as windows-1252.
  const assumed = /ascii|ansi_x3/i.test(declared) ? 'utf-8' : declared.toLowerCase();
  const charset = BYTE_ORDER_MARKS[`${bytes[0]},${bytes[1]}`] ?? assumed;
  try {
    const decoder = charset === 'utf-8' ? UTF8 : new TextDecoder(charset, { fatal: true });
    const text = decoder.decode(bytes);
    // Two NULs at most one character apart indicate binary data or undeclared UTF-16. Either can be valid UTF-8, so check for it here.
    if (!/\0.?\0/s.test(text)) return text;
  } catch (error) {
    if ((error as { code?: string }).code === 'ERR_ENCODING_NOT_SUPPORTED')
      fail('unsupported-type', `the charset ${charset} is unknown; send UTF-8`);
  }
  fail('bad-request', `the body is not text in ${charset}; name its charset in Content-Type`);
}
