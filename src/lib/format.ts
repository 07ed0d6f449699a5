/** Values as people read or paste them. */

/** A duration in the largest unit of which there are at least two: `90 s`, `3 min`, `47 h`, `60 days`. */
export function formatDuration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 120) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

/** `512 bytes`, `1.5 KB`, `25 MB`. Each unit has 1,024 of the one before. */
export function formatBytes(bytes: number): string {
  const power = [1, 2, 3, 4].findLast((one) => bytes >= 1024 ** one);
  if (!power) return counted(bytes, 'byte');
  const number = bytes / 1024 ** power;
  return `${number < 100 ? Math.round(10 * number) / 10 : Math.round(number)} ${'KMGT'[power - 1]}B`;
}

/** The text with quotes if a shell needs them. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** Two hexadecimal digits for each byte. */
export function hexOf(bytes: Uint8Array): string {
  return bytes.reduce((digits, byte) => digits + byte.toString(16).padStart(2, '0'), '');
}

/** `1 line`, `2 lines`. */
export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}

/** What people call a balancer. @param balancers how many there are */
export function balancerName(id: number, balancers: number): string {
  return balancers === 1 ? 'the balancer' : `balancer ${id}`;
}

/** For pure code, which may not name `Date`, because that can also read the clock. */
export function toDate(time: number | string): Date {
  return new Date(time);
}

/** The parts of an invitation, from what follows its `#`. Slashes are between them, as a shell would act on `&`. */
export function linkParts(fragment: string): URLSearchParams {
  return new URLSearchParams(fragment.replaceAll('/', '&'));
}
