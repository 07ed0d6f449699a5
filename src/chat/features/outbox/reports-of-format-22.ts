/**
 * The commands with which gateways report their attempts and offer to send mail in stored rounds up to format 22. Each report is
 * translated into one `Attempt`. Programs send none of them, except `pushed` as a placeholder (api/commands.ts).
 */

import { count, listOf, oneOf, optional, type ValuesOf } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { gatewayCommand, type Result } from '../../rules/feature';
import { tellAdmins } from '../../rules/notices';
import { isTest } from '../../rules/notification-tests';
import type { ChatState } from '../../state/state';
import type { SessionId } from '../../values/ids';
import { HOUR_MS } from '../../values/limits';
import { Problem } from '../../values/mail';
import { refuse } from '../../values/refusals';
import { recordAttempt } from './attempts';
import { MAX_NOTIFICATIONS, methodNumbered, PushSender } from './contact-methods';
import { MailService } from './mail-state';
import { presentOffer, senderOf } from './senders';

/** The admins are told of a failing mail server at most once in this time. */
const TELL_AGAIN_MS = 12 * HOUR_MS;

const Positions = listOf(count, MAX_NOTIFICATIONS);

function entriesAt(positions: readonly number[], time = 0) {
  return positions.map((position) => ({ position, time }));
}

/** The position of the test that waits in a contact method's queue, as a list of at most one. */
function waitingTest(state: ChatState, id: number): readonly number[] {
  const { person = '', method } = methodNumbered(state, id) ?? {};
  return method?.notifications.filter((one) => isTest(state, person, one)).map(({ position }) => position) ?? [];
}

/**
 * `shown` is the position of the notification that is now on the device's screen (0 for none), and `ended` lists the
 * positions of those to remove from the queue.
 */
const PUSHED = { subscription: count, result: oneOf(['done', 'failed', 'gone']), shown: count, ended: Positions };

/** What each result of a push means if it has shown nothing. `done` is a dismissal or a refusal, and only a test tells them apart. */
const PUSH_RESULTS = {
  done: { result: 'skipped', detail: 'its push service has refused it' },
  failed: { result: 'retry', detail: 'its push service cannot be reached, or fails' },
  gone: { result: 'ended', detail: 'it gets no more pushes; turn notifications on again there' },
} as const;

function onPushed(
  application: Application,
  { subscription: id, result, shown, ended, time }: ValuesOf<typeof PUSHED> & { readonly time?: number },
  session: SessionId,
): Result {
  const { state } = application;
  if (senderOf(state, 'web-push') !== session) return refuse('not-push-sender');
  const isShown = result === 'done' && shown > 0;
  const outcome = isShown ? ({ result: 'accepted', detail: '' } as const) : PUSH_RESULTS[result];
  // The report of a failure does not say what has failed, so it counts as the failure of a waiting test.
  const sent = result === 'done' ? entriesAt(isShown ? [shown] : [], time) : entriesAt(waitingTest(state, id));
  const entries = { sent, ended: entriesAt(ended, time) };
  recordAttempt(application, { channel: 'web-push', id, ...outcome, problem: outcome.detail, ...entries });
}

export const pushed = gatewayCommand('pushed', PUSHED, onPushed);
/** The report on a page. `time` identifies the step of the escalation that it belongs to. */
export const pushedUrgent = gatewayCommand('pushed-call', { ...PUSHED, time: count }, onPushed);

const MAIL_RESULTS = {
  accepted: 'accepted',
  skipped: 'skipped',
  refused: 'rejected',
  deferred: 'retry',
  unreachable: 'unavailable',
} as const;
/** A failed test of an e-mail address causes no backoff. */
const MAIL_TEST_RESULTS = { ...MAIL_RESULTS, deferred: 'rejected', unreachable: 'skipped' } as const;

/** `ended` lists the positions of the notifications that the mail included. For a page, `time` identifies the step. */
export const mailed = gatewayCommand(
  'mailed',
  {
    id: count,
    result: oneOf(['accepted', 'skipped', 'refused', 'deferred', 'unreachable']),
    problem: Problem,
    ended: Positions,
    time: optional(count),
  },
  (application, { id, result: word, problem, ended, time }, session): Result => {
    const { state } = application;
    if (senderOf(state, 'mail') !== session) return refuse('not-push-sender');
    const isOfTest = waitingTest(state, id).some((position) => ended.includes(position));
    const result = (isOfTest ? MAIL_TEST_RESULTS : MAIL_RESULTS)[word];
    const sent = entriesAt(ended, time);
    recordAttempt(application, { channel: 'mail', id, result, detail: problem, problem, sent, ended: [] });
  },
);

/**
 * A gateway reports that it has a mail server, and whether that works. It takes over the pushes and the mail if their
 * present sender has no mail server, or if that sender's fails while its own works.
 */
export const sendMail = gatewayCommand(
  'send-mail',
  { problem: Problem },
  (application, { problem }, session): Result => {
    const { state, monotonicTime: now } = application;
    const present = presentOffer(state, 'mail');
    const mayTakeOver = !present || (problem === '' && present.problem !== '');
    if (senderOf(state, 'web-push') === '' || (present?.session !== session && !mayTakeOver))
      return refuse('not-push-sender');
    state.table(PushSender).merge({ session });
    const service = state.table(MailService);
    service.merge({ session, problem });
    // After format 21, the channel's health check tells the admins.
    if (problem === '' || now < service.of().tellAgainAt || state.isPastFormat(21)) return;
    service.merge({ tellAgainAt: now + TELL_AGAIN_MS });
    tellAdmins(application, `Health notice: no mail is sent: \`${problem}\`. What to do: run synod doctor.`);
  },
);
