/** Schedules on a real cluster. */
import path from 'node:path';
import { DAY_MS } from '../../src/chat/values/limits';
import type { InvitedEvent } from '../../src/client/session/events';
import { identityOfToken, parseToken } from '../../src/config/keys/token';
import { Cluster } from '../support/harness/cluster';
import { filesWith } from '../support/harness/files';
import { closeAll, closedLater } from '../support/harness/programs';
import { openSession } from '../support/harness/session';
import { until } from '../support/harness/until';
import { personKey } from '../support/people';

afterEach(closeAll);

test('a handover that falls into an outage happens once afterwards, and the leader plans further ones', async () => {
  const cluster = await Cluster.create({});
  closedLater({ close: () => cluster.stop() });
  cluster.configure((config) => Object.assign(config, { people: { ...config.people, firstAdmin: personKey(1) } }));
  const clocks = [1, 2, 3].map((id) => cluster.fastClock(id, false));
  cluster.startAll();
  await cluster.untilServing();
  const { session: ann } = closedLater(openSession(cluster.config, 1, { nick: 'ann' }));
  await ann.post({ type: 'join', room: 'lobby' });
  await closedLater(openSession(cluster.config, 2, { nick: 'bob' })).session.post({ type: 'join', room: 'lobby' });
  const start = `${new Date(Date.now() + 2 * DAY_MS).toISOString().slice(0, 10)}T09:00`;
  const timing = { days: 60, start, timeZone: 'Asia/Kolkata' };
  const schedule = { type: 'set-schedule', group: 'oncall', nicks: ['bob', 'ann'], present: 'ann', ...timing } as const;
  expect(await ann.post(schedule)).toMatchObject({ type: 'ack' });
  const shifts = async () => (await ann.query('shifts', { group: 'oncall' }).catch(() => undefined)) ?? [];
  const planned = await shifts();
  expect(planned[1]).toMatchObject({ nick: 'bob', from: `${start.slice(0, 10)}T03:30:00.000Z` });

  await Promise.all([1, 2].map((id) => cluster.signal(`server ${id}`, 'SIGKILL')));
  for (const setAhead of clocks) setAhead(40 * DAY_MS);
  cluster.startServer(1);
  await cluster.untilServing();
  await until(
    'further handovers are planned',
    async () => ((await shifts()).at(-1)?.to ?? '') > (planned.at(-1)?.to ?? ''),
  );
  expect((await shifts()).slice(0, 2)).toEqual(planned.slice(1, 3));
  expect(await ann.query('groups', {})).toMatchObject([{ members: [{ nick: 'bob' }] }]);
});

test("a deleted card's title is erased from the notice of a handover too", async () => {
  const cluster = await Cluster.create({});
  closedLater({ close: () => cluster.stop() });
  cluster.configure((config) => Object.assign(config, { people: { ...config.people, firstAdmin: personKey(1) } }));
  cluster.startAll();
  await cluster.untilServing();
  const { session: ann } = closedLater(openSession(cluster.config, 1, { nick: 'ann' }));
  await ann.post({ type: 'join', room: 'lobby' });
  await ann.post({ type: 'set-group', group: 'oncall', nicks: [] });
  const added = (await ann.invite({
    type: 'add-webhook',
    nick: 'monitor',
    room: 'lobby',
    renew: false,
  })) as InvitedEvent;
  await ann.post({ type: 'set-alert-group', nick: 'monitor', group: 'oncall', severity: 'critical' });
  const { secret = '' } = parseToken(path.basename(added.link ?? '').split('.')[0] ?? '') ?? {};
  const { session: monitor } = closedLater(openSession(cluster.config, 2, identityOfToken(secret)));
  const alerts = [{ key: 'db', state: 'firing', severity: 'info', label: '' }] as const;
  await monitor.post({ type: 'alert', room: '', alerts, card: { title: 'hunter2' }, urgent: false });
  const start = `${new Date(Date.now() + 2 * DAY_MS).toISOString().slice(0, 10)}T09:00`;
  await ann.post({ type: 'set-schedule', group: 'oncall', nicks: ['ann'], start, timeZone: 'UTC' });
  const notices = async () =>
    JSON.stringify(await ann.sendQuery({ type: 'history', room: '@ann', before: 0, limit: 20 }));
  expect(await notices()).toContain('- hunter2');

  const [{ index = 0 } = {}] = (await ann.query('open-alerts', {})) ?? [];
  expect(await ann.post({ type: 'delete', room: 'lobby', index })).toMatchObject({ type: 'ack' });
  await until('the notice has no title', async () => (await notices()).includes('- an alert of monitor'));
  await until('no file has the title', () => filesWith(cluster.folder, 'hunter2').length === 0);
});
