/** Commands that let a new device in. The client makes up a code, and the log gets only its hash. */
import type { CommandOf } from '../../chat/commands';
import type { Machine } from '../../lib/machine';
import type { InvitedEvent } from './events';

type WithoutCode<One> = One extends unknown ? Omit<One, 'code'> : never;
/** `invite`: another device of one's own. */
export type Invitation = WithoutCode<
  CommandOf<'invite' | 'add-password' | 'add-token' | 'add-bot' | 'add-webhook' | 'invite-person' | 'recover'>
>;

/** Without signs that look alike. Each has 5 bits. */
const ALPHABET = '23456789ABCDEFGHJKLMNPQRSTUVWXYZ';
/** The code for one's own device may be typed. It is valid for ten minutes, and servers limit how often one can try. */
const SHORT_CHARS = 8;
const LONG_CHARS = 24;
const PASSWORD = /^(?:[2-9A-HJ-NP-Z]{4}-){5}[2-9A-HJ-NP-Z]{4}$/;

/** In groups of four signs. */
export function newCode(type: Invitation['type'], machine: Pick<Machine, 'randomBytes'>): string {
  const random = machine.randomBytes(type === 'invite' ? SHORT_CHARS : LONG_CHARS);
  const code = Array.from(random, (byte) => ALPHABET[byte % ALPHABET.length]).join('');
  return code.replace(/.{4}(?=.)/g, '$&-');
}

/** Whether `newCode` may have made this password. Only such a one is too long to be guessed from its hash. */
export function isMadePassword(password: string): boolean {
  return PASSWORD.test(password);
}

/** The form in which a new code is handed on. @param wayIn what all links to the cluster have (config/keys/invitation-link.ts); '' if it is not known */
export function formOf(
  what: Invitation['type'],
  wayIn: string,
  invited: Parameters<typeof linkOf>[1],
): Pick<InvitedEvent, 'link' | 'token'> {
  const secret = invited.join.replaceAll('-', '').toLowerCase();
  if (what === 'add-bot' || what === 'add-token') {
    const way = btoa(wayIn).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
    return { token: `synod_${secret}${way && `.${way}`}` };
  }
  if (what === 'add-webhook') return { link: `${wayIn.replace(/\/?(#.*)?$/, '')}/hooks/${secret}` };
  return what === 'add-password' || wayIn === '' ? {} : { link: linkOf(wayIn, invited) };
}

/** @param wayIn what all links to the cluster have (config/keys/invitation-link.ts) */
export function linkOf(
  wayIn: string,
  { join, nick, room }: { join: string; nick: string; room?: string | undefined },
): string {
  const [page, rest] = wayIn.split('#');
  const own = new URLSearchParams({ join: join.replaceAll('-', ''), nick, ...(room !== undefined && { room }) });
  return `${page}#${String(own).replaceAll('&', '/')}${rest ? `/${rest}` : ''}`;
}
