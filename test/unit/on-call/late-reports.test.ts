/** Tests the reports of a gateway that has lost a pager's channel during an attempt, and how soon a pager is told that a page is over. */

import { Pagers } from '../../../src/chat/features/outbox/pager-state';
import type { DueNotification } from '../../../src/protocol/wire/outbox';
import { pass } from '../chat/monitor';
import { CAROL, DAVE, GATEWAY, post } from '../chat/on-call';
import { BOB, type World } from '../chat/world';
import { addPager, dueBy, linkOf, listed, reportOf, sendBy, withChannels } from './outbox';
import { fire, must } from './staffed';

/** Bob has a Pushover pager, and the gateway that has taken over has paged it. */
function paged() {
  const world = addPager(withChannels(), BOB, 'pushover');
  fire(world, { key: 'database', severity: 'critical' });
  return { world, page: sendBy(world, 'pushover')[0] as DueNotification };
}

const abortOf = (page: DueNotification) =>
  ({ ...reportOf(page, 'skipped'), sent: [], receipt: undefined, aborted: page.sent[0] }) as const;
const LATE_REPORTS = [
  ['accepted', (page: DueNotification) => reportOf(page)],
  ['unanswered', (page: DueNotification) => reportOf(page, 'unavailable')],
  ['aborted', abortOf],
] as const;

const receiptsIn = ({ state }: World) =>
  state
    .table(Pagers)
    .rows()
    .flatMap((one) => one.receipts.map(({ receipt }) => receipt));

test.each(LATE_REPORTS)('a page is withdrawn again if an attempt is reported as %s after its dismissal', (_, late) => {
  const { world, page } = paged();
  must(world, GATEWAY, linkOf(page));
  sendBy(world, 'pushover');
  must(world, GATEWAY, late(page));
  pass(world, 5000);
  expect(sendBy(world, 'pushover')).toMatchObject([{ kind: 'dismissal', ended: page.sent }]);
  expect([dueBy(world, 'pushover'), receiptsIn(world)]).toEqual([[], []]);
});

test('both receipts are polled if two gateways have sent one page, because either may be the one that rings', () => {
  const { world, page } = paged();
  const [first] = receiptsIn(world);
  must(world, GATEWAY, { ...reportOf(page), receipt: { ...linkOf(page), receipt: 'duplicate' } });
  expect([receiptsIn(world), dueBy(world, 'pushover')]).toEqual([[first, 'duplicate'], []]);
});

test.each(LATE_REPORTS.slice(1))('a page is sent again if a late, %s attempt may have cancelled it', (_, late) => {
  const { world, page } = paged();
  must(world, GATEWAY, late(page));
  pass(world, 5000);
  expect(listed(dueBy(world, 'pushover'))).toEqual(['page to bob']);
});

test('a dismissal that has failed many times is tried again within 30 seconds, because the phone still rings', () => {
  const { world, page } = paged();
  must(world, GATEWAY, linkOf(page));
  for (let failures = 0; failures < 8; failures += 1) {
    expect(listed(sendBy(world, 'pushover', 'unavailable'))).toEqual(['dismissal to bob']);
    pass(world, 30_000);
  }
});

test('a pager is told of the end of a page although many later pages have come from the same room', () => {
  const { world, page } = paged();
  for (let later = 0; later < 10; later += 1) {
    post(world, later < 5 ? CAROL : DAVE, { type: 'say', room: 'ops', text: '@bob', kind: 'urgent' });
    sendBy(world, 'pushover');
  }
  must(world, GATEWAY, linkOf(page));
  expect(dueBy(world, 'pushover')).toMatchObject([{ kind: 'dismissal', ended: page.sent }]);
});

test('the failures of an earlier page do not delay the second attempt at a new one, which another gateway may make', () => {
  const { world, page } = paged();
  must(world, GATEWAY, linkOf(page), ...Array.from({ length: 8 }, () => reportOf(page, 'unavailable')));
  pass(world, 30_000);
  sendBy(world, 'pushover');
  post(world, CAROL, { type: 'say', room: 'ops', text: '@bob', kind: 'urgent' });
  sendBy(world, 'pushover', 'unavailable');
  pass(world, 2000);
  expect(listed(dueBy(world, 'pushover'))).toEqual(['page to bob']);
});

test('a pager is told of the end of a page whose latest repetition its service has rejected', () => {
  const { world, page } = paged();
  pass(world, 5 * 60_000);
  expect(listed(sendBy(world, 'pushover', 'rejected'))).toEqual(['page to bob']);
  must(world, GATEWAY, linkOf(page));
  expect(listed(dueBy(world, 'pushover'))).toEqual(['dismissal to bob']);
});
