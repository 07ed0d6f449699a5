/** Node's version of `#utf8`. Browsers get web/core/utf8.ts (`imports` in package.json). */
import { isAscii, isUtf8 } from 'node:buffer';

export { isUtf8 };

/** Whether each of the texts concatenated in `bytes` is valid UTF-8. @param ends the end offset of each text, ascending */
export function areUtf8(bytes: Uint8Array, ends: readonly number[]): boolean {
  if (isAscii(bytes)) return true;
  let start = 0;
  return ends.every((end) => {
    const text = bytes.subarray(start, end);
    start = end;
    return isUtf8(text);
  });
}
