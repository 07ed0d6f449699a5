/** Formats values for people to read or paste. */

/** Formats a duration in the largest unit that gives a number of at least 2: `90 s`, `3 min`, `47 h`, `60 days`. */
export function formatDuration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 120) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

/** Formats a size as `512 bytes`, `1.5 KB` or `25 MB`, in powers of 1,024. */
export function formatBytes(bytes: number): string {
  const power = [1, 2, 3, 4].findLast((one) => bytes >= 1024 ** one);
  if (!power) return counted(bytes, 'byte');
  const number = bytes / 1024 ** power;
  return `${number < 100 ? Math.round(10 * number) / 10 : Math.round(number)} ${'KMGT'[power - 1]}B`;
}

/** Quotes a text for use as one shell argument, if it needs quoting. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** Two hexadecimal digits for each byte. Like `Uint8Array.prototype.toHex`, which older browsers lack. */
export function hexOf(bytes: Uint8Array): string {
  return bytes.reduce((digits, byte) => digits + byte.toString(16).padStart(2, '0'), '');
}

/** The first 64 characters of a text, for quoting it in a message. It is a copy: a slice would keep all of the text in memory. */
export function excerpt(text: string): string {
  return [...text.slice(0, 128).toWellFormed()].slice(0, 64).join('');
}

/** A count with its noun in singular or plural: `1 file`, `2 files`. */
export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}

/**
 * A balancer's name in messages: `balancer 2`, or `the balancer` if it is the only one.
 * @param balancers the number of balancers in the cluster
 */
export function balancerName(id: number, balancers: number): string {
  return balancers === 1 ? 'the balancer' : `balancer ${id}`;
}

/** `new Date(time)` for deterministic code, in which `Date` is banned because it can also read the clock. */
export function toDate(time: number | string): Date {
  return new Date(time);
}

/** Formats a time in UTC as `2027-01-05 03:02`, for a text that all readers get alike. */
export function formatUtcMinute(time: number): string {
  return toDate(time).toISOString().slice(0, 16).replace('T', ' ');
}

/** Parses the fragment (after `#`) of an invitation link. Parameters are separated by `/`, since `&` is special in a shell. */
export function linkParts(fragment: string): URLSearchParams {
  return new URLSearchParams(fragment.replaceAll('/', '&'));
}

/** The address of the web app, without its fragment and with one final slash, so that a path can be appended. */
export function baseUrlOf(url: string): string {
  return url.replace(/\/*(#.*)?$/, '/');
}
