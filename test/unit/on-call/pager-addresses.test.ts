/** Tests what a person may enter as a pager's address, and what they are told about subscribing to it. */

import { addressOrMadeUp, type PagerService } from '../../../src/chat/values/pager-services';
import { openPager } from '../../support/pagers';
import { keyFor } from '../../support/people';
import { GATEWAY } from '../chat/on-call';
import { runQuery } from '../chat/queries';
import { BOB } from '../chat/world';
import { offer, setPager, withChannels } from './outbox';
import { must, staffed } from './staffed';

const KEY = 'k'.repeat(30);

test.each<[PagerService, string, string]>([
  ['pushover', ` ${KEY}\n`, KEY],
  ['ntfy', ' 12-34 ', '12-34'],
  ['webhook', '+1 (555) 010-0199', '+15550100199'],
  ['webhook', '+49 (0) 151 / 123 456', '+49151123456'],
  ['webhook', '\u202d+44\u00a07700\u2011900123\u202c', '+447700900123'],
  ['webhook', 'desk-2@pbx.example', 'desk-2@pbx.example'],
])('for %s, the entry %j is stored as %s', (service, typed, address) => {
  const world = withChannels();
  must(world, BOB, setPager(service, typed));
  expect(runQuery(world.state, keyFor(BOB), 'pagers')).toContainEqual(expect.objectContaining({ service, address }));
});

test('an address is made up only if none is given, and only for a service that takes any word', () => {
  const made = [
    addressOrMadeUp('ntfy', ' ', 'ab'),
    addressOrMadeUp('ntfy', 'mine', 'ab'),
    addressOrMadeUp('webhook', '', 'ab'),
  ];
  expect(made).toEqual(['synod-ab', 'mine', '']);
});

test.each([
  ['https://ntfy.example.org', 'ntfy://ntfy.example.org/topic'],
  ['http://10.0.0.5:8080', 'ntfy://10.0.0.5:8080/topic?secure=false'],
  [undefined, undefined],
])('if the gateway offers ntfy at %s, the link that subscribes is %s', (serverUrl, subscribeUrl) => {
  const world = staffed();
  must(world, GATEWAY, { ...offer('ntfy'), serverUrl });
  must(world, BOB, setPager('ntfy', 'topic'));
  const [row] = runQuery(world.state, keyFor(BOB), 'pagers') ?? [];
  expect([row?.serverUrl, row?.subscribeUrl]).toEqual([serverUrl, subscribeUrl]);
});

test.each<[PagerService, string, string | undefined]>([
  ['ntfy', 'https://ntfy.example.org/?auth=SECRET', 'https://ntfy.example.org'],
  ['ntfy', 'https://example.org/SECRET', undefined],
  ['webhook', 'https://calls.example.org', undefined],
  ['pushover', 'https://api.pushover.net', undefined],
])('a gateway that has %s at %s shows members the server %s', async (service, url, shown) => {
  expect((await openPager(service, url, () => '')).serverUrl).toBe(shown);
});
