/**
 * The commands about e-mail (ADR 82). A transactional mail carries a secret code, which either confirms an address or is an
 * invitation. Only the code's hash enters the log:
 *
 *   set-mailbox or invite-by-mail ──▶ the gateway derives the code ──▶ mail-code (its hash) ──▶ SMTP ──▶ report-attempt
 */

import { sha256 } from '#crypto';
import { count, flag, optional, RETIRED, text, textTo, withDefault } from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { command, feature, gatewayCommand, type Result } from '../../rules/feature';
import { EmailAddress } from '../../rules/identity-state';
import { refuseCode } from '../../rules/preconditions';
import { Credentials } from '../../state/credentials';
import { isBot, type Person } from '../../state/people';
import { hashOfCode } from '../../values/codes';
import { Name } from '../../values/ids';
import { MAILS_OF_ADMIN, MAILS_OF_ALL, MAILS_OF_MEMBER } from '../../values/limits';
import { MAIL_ADDRESS } from '../../values/mail';
import { refuse } from '../../values/refusals';
import { sendMailNotice } from '../credentials/sign-in';
import {
  confirmationOf,
  endConfirmation,
  eraseInviteeAddresses,
  isCurrent,
  MailService,
  MailSettings,
  mailMethodOf,
  setMailMethod,
  TransactionalMails,
} from '../outbox/mail-state';
import { mailed, sendMail } from '../outbox/reports-of-format-22';
import { senderOf } from '../outbox/senders';
import { type AdminResult, adminCommand } from '../rooms/moderation';
import { inviteAs } from './invitations';

// ---- For people ---------------------------------------------------------------------------------------------------

/**
 * Refuses a transactional mail that is invalid or over the daily limits. Such mail goes to unconfirmed addresses, so
 * the limits keep the chat from being used for spam.
 */
function refuseTransactionalMail({ state, person, actor }: Request, address: string): Result {
  const mails = state.table(TransactionalMails);
  const isAdmin = state.actsAsAdmin(actor);
  if (!MAIL_ADDRESS.test(address)) return refuse('bad-email');
  if (senderOf(state, 'mail') === '') return refuse('no-mailer');
  const own = isAdmin ? MAILS_OF_ADMIN : MAILS_OF_MEMBER;
  if (mails.count('by', person.key) >= own) return refuse('too-many-letters', own);
  return mails.size < (isAdmin ? MAILS_OF_ALL : MAILS_OF_ALL / 2) ? undefined : refuse('too-many-letters-in-all');
}

function addTransactionalMail(
  { state, application, person }: Request,
  to: string,
  invitation = 0,
  room = '',
): undefined {
  const id = state.newNumber();
  const by = person.key;
  const at = application.monotonicTime;
  return state
    .table(TransactionalMails)
    .put({ id, by, at, to, invitation, room, status: 'waiting', problem: '', hash: '' });
}

function changeAddress({ application, state, person: { key }, credential }: Request, address: string): undefined {
  endConfirmation(state, key);
  if (address === (mailMethodOf(state, key)?.address ?? '')) return;
  setMailMethod(state, key, address, credential.id);
  sendMailNotice(application, credential, address === '' ? 'removed' : 'set');
}

function refuseMailMethod(person: Person): Result {
  return person.role === 'anonymous' || isBot(person) ? refuse('only-people-get-mail') : undefined;
}

const setAddress = command('set-mailbox', { email: EmailAddress }, (request, { email }): Result => {
  const { state, person } = request;
  const isVerified = email.toLowerCase() === state.table(MailSettings).of(person.key).verified;
  const isKnown = email === '' || isVerified || email === mailMethodOf(state, person.key)?.address;
  const refusal = refuseMailMethod(person) ?? (isKnown ? undefined : refuseTransactionalMail(request, email));
  if (refusal) return refusal;
  if (isKnown) return changeAddress(request, email);
  endConfirmation(state, person.key);
  return addTransactionalMail(request, email);
}).publish(
  'get urgent messages at this e-mail address, or with an empty one nowhere; unless single sign-on has verified it, it is sent a code for confirm-mailbox',
);

const confirm = command('confirm-mailbox', { code: Name }, (request, { code }): Result => {
  const { application, state, person } = request;
  const mail = confirmationOf(state, person.key);
  if (!mail?.hash || mail.hash !== hashOfCode(code) || !isCurrent(state, mail, application.monotonicTime))
    return refuse('wrong-mail-code');
  return changeAddress(request, mail.to);
}).publish('confirm your e-mail address with the code that was sent to it');

const mailUnread = command(
  'mail-unread',
  { on: withDefault(flag, true) },
  ({ state, person }, { on }): Result =>
    refuseMailMethod(person) ?? state.table(MailSettings).merge({ person: person.key, unread: on }),
).publish('also get a mail about mentions and direct messages that are unread after 15 minutes; on: false ends that');

const mailTexts = adminCommand('mail-texts', { on: withDefault(flag, true) }, ({ state }, { on }): AdminResult => {
  state.table(MailService).merge({ withTexts: on });
  return on ? 'allowed the texts of messages in mails' : 'took the texts of messages out of mails';
}).publish('put the texts of messages into mails, as by default, or with on: false only who wrote where; for admins');

const inviteByMail = command(
  'invite-by-mail',
  { nick: text, email: EmailAddress, firstRoom: optional(Name) },
  (request, { nick, email, firstRoom = '' }): Result => {
    const { state, author } = request;
    // The invitation must be stored with the hash of a code, but the gateway generates the code later. So store a
    // placeholder hash that no code matches, until the command `mail-code` replaces it.
    const hash = sha256(new TextEncoder().encode(`no code ${author.session} ${author.seq}`)).slice(0, 32);
    const refusal = refuseTransactionalMail(request, email) ?? inviteAs(request, 'member', nick, hash, ' by mail');
    if (refusal) return refusal;
    const room = state.roomNamed(firstRoom);
    const name = room && request.person.rooms.has(room.key) ? room.name : '';
    return addTransactionalMail(request, email, state.credentialWithHash(hash)?.id, name);
  },
).publish(
  'invite somebody, or replace the link of your invitee, and mail the link to them; notification-channels says whether it was sent',
);

// ---- For gateways -------------------------------------------------------------------------------------------------

/** Records the hash of the code in a transactional mail, before the gateway sends the mail. */
const mailCode = gatewayCommand(
  'mail-code',
  { id: count, hash: textTo(32) },
  ({ state, monotonicTime }, { id, hash }, session): Result => {
    if (senderOf(state, 'mail') !== session) return refuse('not-push-sender');
    const mail = state.table(TransactionalMails).get(String(id));
    if (mail?.status !== 'waiting' || !isCurrent(state, mail, monotonicTime)) return refuse('unusable-code');
    if (mail.invitation === 0) return state.table(TransactionalMails).put({ ...mail, hash });
    if (state.credentialWithHash(hash)?.id === mail.invitation) return;
    return refuseCode(state, hash) ?? state.table(Credentials).merge({ id: mail.invitation, hash });
  },
);

export const accountMail = feature({
  commands: [setAddress, confirm, mailUnread, mailTexts, inviteByMail, sendMail, mailCode, mailed],
  queries: [RETIRED],
  tables: [MailSettings, TransactionalMails, MailService],
  triggers: {
    personErased: eraseInviteeAddresses,
    personForgotten(state, { role }) {
      if (role !== 'anonymous') eraseInviteeAddresses(state);
    },
  },
  access: {
    guests: ['set-mailbox', 'confirm-mailbox', 'mail-unread'],
    credentials: ['set-mailbox', 'confirm-mailbox'],
    accounts: ['mail-texts', 'invite-by-mail'],
  },
});
