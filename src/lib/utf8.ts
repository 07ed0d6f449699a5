/** `#utf8` in Node. `imports` in package.json gives a browser web/utf8.ts. */
import { isAscii, isUtf8 } from 'node:buffer';

export { isUtf8 };

/** Whether each of several texts is valid UTF-8. Their bytes follow each other. @param ends where each text ends, ascending */
export function areUtf8(bytes: Uint8Array, ends: readonly number[]): boolean {
  if (isAscii(bytes)) return true;
  let start = 0;
  return ends.every((end) => {
    const text = bytes.subarray(start, end);
    start = end;
    return isUtf8(text);
  });
}
