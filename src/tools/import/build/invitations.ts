/** Gives every imported person a way to sign in: single sign-on by their e-mail address, or else a personal invitation link. */

import { endedGuests } from '../../../chat/features/accounts/guest-end-dates';
import { LINK_MS } from '../../../chat/features/accounts/invitations';
import { Profiles } from '../../../chat/features/profiles/profiles';
import { emailOf } from '../../../chat/rules/identity-state';
import { madeWith } from '../../../chat/state/credentials';
import type { Person } from '../../../chat/state/people';
import type { ChatState } from '../../../chat/state/state';
import type { PersonKey } from '../../../chat/values/ids';
import { linkOf, newCode } from '../../../client/session/invitations';
import type { OidcConfig } from '../../../config/schema';
import { counted } from '../../../lib/format';
import { thisMachine } from '../../../lib/machine';
import { hashOfCode } from '../../../protocol/wire/proof';

export const CSV_HEADER = 'username,name,email,role,link,expires';

interface InvitationOptions {
  /** The key of the device that runs the import. */
  readonly device: PersonKey;
  readonly baseLink: string;
  /** Where the caller saves the CSV. */
  readonly file: string;
  readonly oidc: Pick<OidcConfig, 'domains' | 'required'> | undefined;
}

/**
 * Creates a one-time invitation code for each imported person who needs one.
 * @returns the invitation links as CSV, and lines of text that explain them to the user
 */
export function inviteEverybody(chat: ChatState, { device, baseLink, file, oidc }: InvitationOptions) {
  const me = [...chat.admins].find((key) => key === chat.personOf(device));
  const isAllowed = (email: string) =>
    oidc?.domains?.some((one) => email.endsWith(`@${one.toLowerCase()}`)) ?? email !== '';
  const ended = endedGuests(chat, chat).filter((key) => chat.people.get(key)?.state === 'invited');
  const signInMethodOf = ({ key, role, state }: Person) => {
    if (state !== 'invited' || ended.includes(key)) return key === me ? 'link' : undefined;
    if (!oidc || role === 'guest') return 'link';
    if (isAllowed(emailOf(chat, key))) return 'sign-on';
    return oidc.required ? 'none' : 'link';
  };
  const withMethod = (method: ReturnType<typeof signInMethodOf>) =>
    [...chat.people.values()].filter((person) => signInMethodOf(person) === method);
  const expires = expiryOf(chat.time);
  const rows = withMethod('link').map(({ key, nick, role }) => {
    const code = newCode('invite-person', thisMachine);
    const origin = me ? madeWith(chat.credentialWithKey(device)) : { creator: key };
    chat.addCredential({
      kind: 'invitation',
      owner: key,
      hash: hashOfCode(code),
      expiry: chat.expiryIn(LINK_MS),
      ...origin,
    });
    const link = linkOf(baseLink, { join: code, nick });
    return {
      key,
      nick,
      link,
      csv: csvLine(nick, chat.table(Profiles).of(key).name, emailOf(chat, key), role, link, expires),
    };
  });
  const own = rows.find(({ key }) => key === me);
  const stranded = withMethod('none').map(({ nick }) => nick);
  const lines = [
    ended.length > 0 &&
      `These guests get no link, as their end date has passed: ${ended.map((key) => chat.nickOf(key)).join(', ')}`,
    oidc &&
      `Single sign-on leads to ${counted(withMethod('sign-on').length, 'account')} by e-mail address, at ${baseLink.split('#')[0]}`,
    stranded.length > 0 &&
      `These people need an address for single sign-on, from synod people email USERNAME ADDRESS: ${stranded.join(', ')}`,
    rows.length > 0 &&
      `${file} has ${counted(rows.length, 'personal link')}. Send each person theirs, then delete the file.`,
    rows.length > 0 && `A link works once, until ${expires}. For new ones: synod invite --all`,
    own &&
      `You are ${own.nick}, an admin, and this terminal is signed in. After the start, open your link in a browser:\n${own.link}`,
  ];
  return {
    csv: [CSV_HEADER, ...rows.map(({ csv }) => csv), ''].join('\n'),
    lines: lines.flatMap((line) => line || []),
  };
}

/** When a link that is made at `nowMs` expires, to the minute. */
export function expiryOf(nowMs: number): string {
  return `${new Date(nowMs + LINK_MS).toISOString().slice(0, 16)}Z`;
}

export function csvLine(...cells: readonly string[]): string {
  return cells.map(csvCell).join();
}

/**
 * Quotes a CSV cell, and defuses formulas. People choose their own names, and a spreadsheet would execute one that
 * starts like a formula, in some locales even after a `;`.
 */
function csvCell(text: string): string {
  const sanitized = text.replace(/(^|;)(?=[\s"]*[=+@-])/g, "$1'");
  return /[",;]/.test(sanitized) ? `"${sanitized.replaceAll('"', '""')}"` : sanitized;
}
