/**
 * Helps people find out whether notifications reach them: a person can send a test to all their contact methods
 * (devices and e-mail), and admins can list the contact methods that are failing (ADR 82).
 */

import { counted } from '../../../lib/format';
import { flag, listOf, optional, text } from '../../../lib/schema';
import { command, feature, listed, type QueryContext, query, type Result } from '../../rules/feature';
import { tell } from '../../rules/notices';
import { NotificationTests, recordTest } from '../../rules/notification-tests';
import { onlyAdminsMay } from '../../rules/preconditions';
import { hasAccess } from '../../rules/visibility';
import type { ChatState } from '../../state/state';
import { UserGroups } from '../../state/user-groups';
import type { EventRun } from '../../values/events';
import { HOUR_MS, TESTS_PER_HOUR } from '../../values/limits';
import { Delivery, formatDelivery } from '../../values/mail';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { refuse } from '../../values/refusals';
import { channelHealth } from '../outbox/channel-health';
import { type ContactMethod, Contacts, channelOf, rulesOf } from '../outbox/contact-methods';
import {
  confirmationOf,
  isCurrent,
  MailService,
  MailSettings,
  mailMethodOf,
  type TransactionalMail,
  TransactionalMails,
} from '../outbox/mail-state';
import { confirmedMethodsOf, pagerOf, takeRing } from '../outbox/pager-state';
import { queueAtOnce, queueTestPage } from '../outbox/queue';
import { channelProblem, contactMethodProblem, noSenderFor, senderOf } from '../outbox/senders';
import { coverageGaps, hasOpenClient } from './coverage';
import { obstacleTo } from './unreachable';

/** How many failing contact methods are listed for admins. */
const MAX_LISTED = 50;

/**
 * The label of a contact method. It never has the address, because the label goes into a notice that remains
 * after the address is deleted.
 */
function nameOf(state: ChatState, method: ContactMethod): string {
  const { isOfDevice, title } = rulesOf(method);
  return isOfDevice ? (state.credentialWithKey(method.device)?.name ?? '') : title;
}

const test = command('test-notifications', {}, ({ application, state, person: { key: person }, actor }): Result => {
  const tests = state.table(NotificationTests);
  const now = application.monotonicTime;
  const methods = confirmedMethodsOf(state, person);
  const recent = tests.get(person)?.startedAt.filter((at) => at > now - HOUR_MS) ?? [];
  if (methods.length === 0) return refuse('no-channel');
  if (senderOf(state, 'web-push') === '') return refuse('no-push-sender');
  if (recent.length >= TESTS_PER_HOUR) return refuse('too-many-tests', TESTS_PER_HOUR);
  // The test is sent to the contact methods directly. Setting `knownTo` prevents a second, ordinary notification for the test's message.
  tell(application, person, 'This is a test of your notifications.', NOTICE_SENDER_NICK, { knownTo: [actor.device] });
  const { room, index, position } = application.runs.at(-1) as EventRun;
  const results = methods.map(
    (one) => ({ subscription: one.number, to: nameOf(state, one), status: 'waiting', problem: '' }) as const,
  );
  tests.put({ person, position, startedAt: [...recent, now], results });
  const notice = { room, index, position, time: application.time };
  for (const method of methods) {
    const channel = channelOf(method);
    const isPager = pagerOf(state, method) !== undefined;
    if (senderOf(state, channel) === '') recordTest(application, person, method.number, noSenderFor(channel));
    else if (!isPager) queueAtOnce(state, method, notice);
    else if (takeRing(state, person, true)) queueTestPage(state, method, notice);
    else recordTest(application, person, method.number, 'you have rung pagers too often today');
  }
}).publish(
  'send a test to each device that gets your pushes, to your pagers, and to your e-mail address; notification-channels has the results',
);

const deliveryOf = ({ to, status, problem }: Delivery) => ({ to: to || '(erased address)', status, problem });

const own = query('notification-channels', {
  summary:
    'your confirmed and your verified e-mail address, whether the chat has mail and puts texts into it, and what has become of your latest test, your pending confirmation and your invitations of the last day',
  row: {
    ...{ email: text, verified: text, unread: flag, hasMail: flag, texts: flag },
    ...{ test: listOf(Delivery), confirmation: optional(Delivery), invitations: listOf(Delivery) },
  },
  answer: ({ state, person }) => {
    const { verified, unread } = state.table(MailSettings).of(person);
    const { session, withTexts } = state.table(MailService).of();
    const mails = state.table(TransactionalMails).find('by', person);
    mails.sort((a, b) => b.id - a.id);
    const confirmation = confirmationOf(state, person);
    const isDropped = (one: TransactionalMail) =>
      one.status === 'waiting' && !isCurrent(state, one, state.monotonicTime);
    const shown = (one: TransactionalMail) =>
      deliveryOf(isDropped(one) ? { ...one, status: 'failed', problem: 'it is no longer valid' } : one);
    const email = mailMethodOf(state, person)?.address ?? '';
    return [
      {
        ...{ email, verified, unread, hasMail: session !== '', texts: withTexts },
        test: state.table(NotificationTests).get(person)?.results.map(deliveryOf) ?? [],
        confirmation: confirmation && shown(confirmation),
        invitations: mails.filter(({ invitation }) => invitation > 0).map(shown),
      },
    ];
  },
  format: (rows) =>
    rows.flatMap((row) => [
      `e-mail: ${row.email || 'off'}, unread ${row.unread ? 'on' : 'off'}`,
      ...[row.confirmation ?? [], row.invitations, row.test].flat().map(formatDelivery),
    ]),
});

/** Lists the channels whose health checks fail. */
function failingChannels(state: ChatState) {
  return channelHealth(state)
    .filter(({ level }) => level !== 'unused' && level !== 'ok')
    .map(({ text, advice, level }) => ({ text, advice, isProblem: level === 'problem' }));
}

/** Lists the groups and the contact methods that notifications do not reach, each with advice. */
function problemsOf({ state, time = state.time }: QueryContext) {
  const found = (text: string, advice: string) => ({ text, advice, isProblem: false });
  const contacts = state.table(Contacts).rows();
  const failing = contacts.flatMap(({ person }) =>
    confirmedMethodsOf(state, person).flatMap((one) => {
      const why = hasAccess(state, person) && contactMethodProblem(state, person, one);
      if (!why || why === channelProblem(state, channelOf(one))) return [];
      return found(`${nameOf(state, one)} of ${state.nickOf(person)}: ${why}`, 'ask them to send themselves a test');
    }),
  );
  const groups = state.table(UserGroups).rows();
  const unreachable = groups.flatMap(({ name, members }) => {
    const people = members.flatMap((one) => state.personNumbered(one) ?? []);
    if (people.some((one) => !obstacleTo(state, one, true, time))) return [];
    const when = people.some((one) => hasOpenClient(state, one)) ? ' once they close the chat' : '';
    return found(
      `nobody in @${name} can be reached${when}`,
      'give it a member who has a pager, push notifications or e-mail',
    );
  });
  return [
    ...unreachable,
    ...failing.slice(0, MAX_LISTED),
    ...(failing.length > MAX_LISTED
      ? [found(counted(failing.length - MAX_LISTED, 'more failing contact method'), 'read the log of the gateway')]
      : []),
  ];
}

const PROBLEM = { text, advice: text, isProblem: flag };

const problems = query('channel-problems', {
  summary:
    'gaps in the coverage of webhooks, failing channels, groups in which nobody can be reached, and failing contact methods; for admins',
  row: PROBLEM,
  answer: (context) => {
    const { state, actor } = context;
    if (!state.actsAsAdmin(actor)) return onlyAdminsMay(state, actor, 'see account details');
    const gaps = coverageGaps(state).map(({ text, advice, isProblem }) => ({ text, advice, isProblem }));
    return [...gaps, ...failingChannels(state), ...problemsOf(context)];
  },
  format: (rows) => listed('problems', rows, (row) => row.text),
});

const forDoctor = query('channel-checkup', {
  summary: 'the rows of channel-problems that are not among the health checks; for synod doctor',
  // Nothing reads the argument, but a query's fields cannot change.
  args: { unused: flag },
  row: PROBLEM,
  isForGateways: true,
  answer: problemsOf,
  format: () => [],
});

export const channels = feature({
  commands: [test],
  queries: [own, problems, forDoctor],
  tables: [NotificationTests],
  access: { guests: ['test-notifications', 'notification-channels'] },
});
