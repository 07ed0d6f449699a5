/** Commands that authorize a new device. The client generates a secret code, and only its hash is written to the log. */
import type { CommandOf } from '../../chat/commands';
import type { Machine } from '../../lib/machine';
import type { InvitedEvent } from './events';

type WithoutCode<One> = One extends unknown ? Omit<One, 'code'> : never;
/** A command that creates a credential, without its code. The type `invite` adds another device for the same user. */
export type Invitation = WithoutCode<
  CommandOf<'invite' | 'add-password' | 'add-token' | 'add-bot' | 'add-webhook' | 'invite-person' | 'recover'>
>;

/** The characters of a code, without look-alikes such as 0 and O. Each carries 5 bits. */
const ALPHABET = '23456789ABCDEFGHJKLMNPQRSTUVWXYZ';
/**
 * Length of a code for adding one's own device. Short enough to type: it expires in ten minutes, and guesses are rate-limited.
 */
const SHORT_CHARS = 8;
const LONG_CHARS = 24;
const PASSWORD = /^(?:[2-9A-HJ-NP-Z]{4}-){5}[2-9A-HJ-NP-Z]{4}$/;

/** Generates a random code, in hyphenated groups of four characters. */
export function newCode(type: Invitation['type'], machine: Pick<Machine, 'randomBytes'>): string {
  const random = machine.randomBytes(type === 'invite' ? SHORT_CHARS : LONG_CHARS);
  const code = Array.from(random, (byte) => ALPHABET[byte % ALPHABET.length]).join('');
  return code.replace(/.{4}(?=.)/g, '$&-');
}

/** Whether a password has the format of `newCode`. Only generated passwords are long enough to resist cracking their hash. */
export function isMadePassword(password: string): boolean {
  return PASSWORD.test(password);
}

/** Formats a new code as a link or a token. @param baseLink the web app's URL with the cluster's connection details; '' if unknown */
export function formOf(
  what: Invitation['type'],
  baseLink: string,
  invited: Parameters<typeof linkOf>[1],
): Pick<InvitedEvent, 'link' | 'token'> {
  const secret = invited.join.replaceAll('-', '').toLowerCase();
  if (what === 'add-bot' || what === 'add-token') {
    const connection = btoa(baseLink).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
    return { token: `synod_${secret}${connection && `.${connection}`}` };
  }
  if (what === 'add-webhook') return { link: `${baseLink.replace(/\/?(#.*)?$/, '')}/hooks/${secret}` };
  return what === 'add-password' || baseLink === '' ? {} : { link: linkOf(baseLink, invited) };
}

/** Builds an invitation link. @param baseLink the web app's URL with the cluster's connection details */
export function linkOf(
  baseLink: string,
  { join, nick, room }: { join: string; nick: string; room?: string | undefined },
): string {
  const [page, rest] = baseLink.split('#');
  const invitation = new URLSearchParams({ join: join.replaceAll('-', ''), nick, ...(room !== undefined && { room }) });
  return `${page}#${String(invitation).replaceAll('&', '/')}${rest ? `/${rest}` : ''}`;
}
