/**
 * A gateway reports each attempt to send a notification with one command, whatever its channel (ADR 101). The queues, the
 * results of tests and the state of each contact method all follow from these reports.
 */

import { count, listOf, type ValuesOf } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { feature, gatewayCommand, type Result } from '../../rules/feature';
import { tell } from '../../rules/notices';
import { isTest, recordTest } from '../../rules/notification-tests';
import { Credentials } from '../../state/credentials';
import { VERSION_0_6 } from '../../values/cluster';
import type { PersonKey } from '../../values/ids';
import { Problem } from '../../values/mail';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { AttemptResult, ChannelName } from '../../values/outbox';
import { refuse } from '../../values/refusals';
import { MAX_NOTIFICATIONS, methodNumbered, type QueuedNotification, updateContactMethod } from './contact-methods';
import { MailService, MailSettings, type TransactionalMail, TransactionalMails } from './mail-state';
import { isListed, QueueEntry, updateQueue } from './queue';
import { recordOffer, senderOf } from './senders';

/**
 * `id` is the number of a contact method, or the ID of a transactional mail. `detail` is what the service has answered, or
 * why it could not be reached. `sent` lists the notifications that the attempt has announced, and `ended` those that it has
 * withdrawn.
 */
const ATTEMPT = {
  channel: ChannelName,
  id: count,
  result: AttemptResult,
  detail: Problem,
  sent: listOf(QueueEntry, MAX_NOTIFICATIONS),
  ended: listOf(QueueEntry, MAX_NOTIFICATIONS),
};
export type Attempt = ValuesOf<typeof ATTEMPT>;

const report = gatewayCommand('report-attempt', ATTEMPT, (application, attempt, session): Result => {
  if (senderOf(application.state, attempt.channel) !== session) return refuse('not-push-sender');
  recordAttempt(application, attempt);
});

export function recordAttempt(application: Application, attempt: Attempt): void {
  const { state } = application;
  const { channel, id, sent, ended } = attempt;
  const { person = '', method } = methodNumbered(state, id) ?? {};
  if (channel === 'mail') recordMail(application, person, attempt);
  if (!method) return;
  const test = method.notifications.find((one) => isTest(state, person, one) && isListed([...sent, ...ended], one));
  updateQueue(application, person, id, attempt);
  if (test) endTest(application, person, test, attempt);
}

/** Why an attempt has failed; '' if it was accepted. */
function problemOf({ result, detail }: Attempt): string {
  return result === 'accepted' ? '' : detail;
}

/** Records the result of a test. A test is not retried, because its person is waiting for the result. */
function endTest(application: Application, person: PersonKey, test: QueuedNotification, attempt: Attempt): void {
  const { id, result } = attempt;
  recordTest(application, person, id, problemOf(attempt) || (result === 'accepted' ? '' : 'its notice was deleted'));
  if (result === 'accepted') return;
  updateContactMethod(application.state, id, (one) => ({
    ...one,
    notifications: one.notifications.filter(({ position }) => position !== test.position),
  }));
}

/** Records what the mail server has answered. `person` is '' for a transactional mail. */
function recordMail(application: Application, person: PersonKey, attempt: Attempt): void {
  const { state } = application;
  const { id, result } = attempt;
  const refusal = problemOf(attempt);
  const isAboutAddress = result !== 'skipped' && result !== 'unavailable';
  if (isAboutAddress || (result === 'unavailable' && state.isEnabled(VERSION_0_6)))
    state.table(MailService).merge({ refusal });
  if (isAboutAddress && person) state.table(MailSettings).merge({ person, refusal });
  const mail = state.table(TransactionalMails).get(String(id));
  if (mail?.status === 'waiting') endTransactionalMail(application, mail, result === 'accepted', refusal);
}

function endTransactionalMail(
  application: Application,
  mail: TransactionalMail,
  isAccepted: boolean,
  problem: string,
): void {
  const { state } = application;
  state.table(TransactionalMails).put({ ...mail, status: isAccepted ? 'accepted' : 'failed', problem });
  state.editPerson(mail.by);
  if (problem === '') return;
  const invitee = state.table(Credentials).get(String(mail.invitation))?.owner;
  const what = invitee ? `invitation for ${state.nickOf(invitee)}` : 'code for your e-mail address';
  tell(application, mail.by, `The ${what} was not sent: \`${problem}\``, NOTICE_SENDER_NICK);
}

/** A gateway offers to send a channel other than Web Push. `problem` is why it cannot use the service now; '' if it can. */
const offer = gatewayCommand(
  'offer-channel',
  { channel: ChannelName, problem: Problem },
  (application, { channel, problem }, session): Result =>
    channel === 'web-push' ? refuse('not-push-sender') : recordOffer(application, session, channel, problem),
);

const SINCE = { since: VERSION_0_6 };

export const attempts = feature({
  commands: [
    { ...report, ...SINCE },
    { ...offer, ...SINCE },
  ],
});
