/**
 * The results of the test notifications that people send to their own contact methods (ADR 82).
 * features/on-call/channels.ts starts a test.
 */

import { count, listOf, record } from '../../lib/schema';
import type { ChatState } from '../state/state';
import { table } from '../state/table';
import { PersonKey } from '../values/ids';
import { MAX_CONTACT_METHODS_OF_ONE, TESTS_PER_HOUR } from '../values/limits';
import { DELIVERY, formatDelivery } from '../values/mail';
import { NOTICE_SENDER_NICK } from '../values/names';
import { PAGER_SERVICE_NAMES } from '../values/pager-services';
import type { Application } from './application';
import { tell } from './notices';

/**
 * Each person's latest test notification. `position` is that of the test's message. `startedAt` has the times of their
 * recent tests, on the log's monotonic clock, for the rate limit.
 */
export const NotificationTests = table('notificationTests', {
  row: record({
    person: PersonKey,
    position: count,
    startedAt: listOf(count, TESTS_PER_HOUR),
    results: listOf(
      record({ subscription: count, ...DELIVERY }),
      MAX_CONTACT_METHODS_OF_ONE + 1 + PAGER_SERVICE_NAMES.length,
    ),
  }),
  key: ({ person }) => person,
  bounds: (limits) => ({ rows: limits.people }),
  deleteOn: { personRemoved: ['key'], personForgotten: ['key'] },
  firstFormat: 21,
});

/** Whether a queued notification is a test that has not been sent yet. */
export function isTest(state: ChatState, person: PersonKey, one: { position: number; isShown: boolean }): boolean {
  return !one.isShown && state.table(NotificationTests).get(person)?.position === one.position;
}

/**
 * Records a test's result for one contact method. After the last result, posts a notice that lists them all.
 * @param problem '' if the test notification was accepted
 */
export function recordTest(application: Application, person: PersonKey, method: number, problem: string): void {
  const tests = application.state.table(NotificationTests);
  const status = problem === '' ? 'accepted' : 'failed';
  const results = tests
    .of(person)
    .results.map((one) => (one.subscription === method ? ({ ...one, status, problem } as const) : one));
  tests.merge({ person, results });
  // Write the person's row, so that subscribed queries about the person are answered again at once.
  application.state.editPerson(person);
  if (results.some((one) => one.status === 'waiting')) return;
  const lines = results.map((one) => `- \`${formatDelivery(one).replaceAll('`', "'")}\``);
  tell(application, person, ['The result of your test:', ...lines].join('\n'), NOTICE_SENDER_NICK, { knownTo: [] });
}
