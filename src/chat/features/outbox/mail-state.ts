/**
 * The state of e-mail (ADR 82): each person's mail settings, the transactional mail that is waiting or was recently
 * sent, and the health of the mail server. A person's address and its queue of notifications are stored as a contact
 * method (contact-methods.ts). accounts/mail.ts has the commands.
 */

import { count, flag, type Of, record, text, textTo } from '../../../lib/schema';
import { EmailAddress } from '../../rules/identity-state';
import { hasAccess } from '../../rules/visibility';
import { Credentials } from '../../state/credentials';
import type { ChatState } from '../../state/state';
import { singleRow, table } from '../../state/table';
import { PersonKey } from '../../values/ids';
import { DAY_MS, HOUR_MS, MAILS_OF_ALL } from '../../values/limits';
import { DELIVERY, MAIL_ADDRESS, Problem } from '../../values/mail';
import { addContactMethod, type ContactMethod, contactMethodsOf, updateContactMethods } from './contact-methods';

export const MailSettings = table('mailboxes', {
  row: record({
    person: PersonKey,
    /** The address that the identity provider has verified; '' for none. */
    verified: EmailAddress,
    /** The ID of the credential that last set or removed the address; 0 if the person has never chosen one. */
    setBy: count,
    /** When the address last changed, in milliseconds since the epoch. */
    setAt: count,
    /** Whether unread mentions and direct messages are mailed too. */
    unread: flag,
    /** Why the mail server refused the latest mail to this address. */
    refusal: Problem,
  }),
  key: ({ person }) => person,
  defaults: { person: '', verified: '', setBy: 0, setAt: 0, unread: false, refusal: '' },
  bounds: (limits) => ({ rows: limits.people }),
  deleteOn: { personForgotten: ['key'] },
  firstFormat: 21,
});

/** A transactional mail, which carries a secret code: either an invitation, or the confirmation of an address. */
const TransactionalMail = record({
  /** Never equal to the number of a contact method, so that the `id` in a gateway's report can refer to either. */
  id: count,
  by: PersonKey,
  /** When the mail was requested, on the log's monotonic clock. */
  at: count,
  ...DELIVERY,
  /** The ID of the invitation's credential, and the room that its link names; 0 and '' in a confirmation. */
  invitation: count,
  room: text,
  /** The hash of a confirmation's code, until that is used or replaced. */
  hash: textTo(32),
});
export type TransactionalMail = Of<typeof TransactionalMail>;

export const TransactionalMails = table('letters', {
  row: TransactionalMail,
  key: ({ id }) => String(id),
  indexes: { by: ({ by }) => by, status: ({ status }) => status },
  bounds: (limits) => ({ rows: MAILS_OF_ALL, room: 2 * limits.nameChars }),
  expiresAt: ({ at }) => at + DAY_MS,
  deleteOn: { personErased: ['by'], personForgotten: ['by'] },
  firstFormat: 21,
});

export const MailService = {
  ...singleRow(
    'mailService',
    record({
      /**
       * The session of the gateway that last offered to send mail, and why it cannot use its mail server ('' if it
       * can).
       */
      session: textTo(16),
      problem: Problem,
      /** Why the mail server refused the latest mail. Like `tellAgainAt`, only the rules of format 21 write it. */
      refusal: Problem,
      /** When the admins may next be told of a problem, on the log's monotonic clock. */
      tellAgainAt: count,
      withTexts: flag,
    }),
    { session: '', problem: '', refusal: '', tellAgainAt: 0, withTexts: true },
  ),
  firstFormat: 21,
};

export function mailMethodOf(state: ChatState, person: PersonKey): ContactMethod | undefined {
  return contactMethodsOf(state, person).find(({ form }) => form === 'mail');
}

/** Replaces a person's e-mail contact method by one with an empty queue. The address '' removes it. */
function setMailAddress(state: ChatState, person: PersonKey, address: string): void {
  updateContactMethods(state, person, (one) => (one.form === 'mail' ? undefined : one));
  if (address !== '') addContactMethod(state, person, 'mail', address);
}

/**
 * Sets the e-mail address at which a person is notified.
 * @param address '' removes it
 * @param setBy the ID of the credential that makes the change
 */
export function setMailMethod(state: ChatState, person: PersonKey, address: string, setBy: number): void {
  setMailAddress(state, person, address);
  state.table(MailSettings).merge({ person, setBy, setAt: state.time, refusal: '' });
}

/** Deletes a person's e-mail address and mail settings, because a thief may have chosen them. */
export function forgetMailSettings(state: ChatState, person: PersonKey): void {
  endConfirmation(state, person);
  if (!state.table(MailSettings).has(person)) return;
  setMailAddress(state, person, '');
  state.table(MailSettings).delete(person);
}

/**
 * Records the e-mail address that single sign-on has verified, and sends notifications there unless the person has
 * chosen an address.
 * @param isOriginal whether the account was created with this identity. One that was linked later may be a thief's, so
 * its address gets no mail unless the person asks for it
 */
export function onVerified(state: ChatState, person: PersonKey, verified: string, isOriginal: boolean): void {
  if (!state.isPastFormat(20) || !MAIL_ADDRESS.test(verified)) return;
  const settings = state.table(MailSettings);
  settings.merge({ person, verified });
  const hasChosen = settings.of(person).setBy > 0;
  const isNew = mailMethodOf(state, person)?.address !== verified;
  if (isOriginal && isNew && !hasChosen && state.table(MailService).of().session !== '')
    setMailMethod(state, person, verified, 0);
}

/** The confirmation mail for an address that the person has not confirmed yet. */
export function confirmationOf(state: ChatState, person: PersonKey): TransactionalMail | undefined {
  const mails = state.table(TransactionalMails).find('by', person);
  return mails.find(({ invitation, to }) => invitation === 0 && to !== '');
}

/**
 * Invalidates the code of a person's pending address confirmation. The mail's row stays, to count against the daily
 * limits.
 */
export function endConfirmation(state: ChatState, person: PersonKey): void {
  const mail = confirmationOf(state, person);
  if (mail) state.table(TransactionalMails).put({ ...mail, to: '', hash: '', status: 'failed' });
}

/**
 * Erases the e-mail addresses of all invitations that are no longer open, also from the disks. It cannot pick out one
 * person's address, because a used invitation no longer names its account. The rows stay, to count against the daily
 * limits.
 */
export function eraseInviteeAddresses(state: ChatState): void {
  if (!state.isPastFormat(21)) return;
  const mails = state.table(TransactionalMails);
  const hasEnded = ({ invitation }: TransactionalMail) =>
    invitation > 0 && !state.table(Credentials).has(String(invitation));
  for (const mail of mails.rows().filter((one) => one.to !== '' && hasEnded(one))) mails.put({ ...mail, to: '' });
  // Always schedule an erasure: a mail's row expires long before its invitation, so the disks may have addresses that
  // the state no longer has.
  state.unerased.hasCopies = true;
}

/**
 * Whether the code in a transactional mail may still be used: while the invitation exists, or for an hour if it
 * confirms an address.
 * @param now the log's monotonic clock
 */
export function isCurrent(state: ChatState, { by, at, invitation }: TransactionalMail, now: number): boolean {
  if (!hasAccess(state, by)) return false;
  return invitation > 0 ? state.table(Credentials).has(String(invitation)) : now < at + HOUR_MS;
}
