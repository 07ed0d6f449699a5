/** What `synod acknowledge` acknowledges, prints and exits with. */

import type { Command } from '../../../../src/chat/api/commands';
import { openDiskEvents } from '../../../../src/chat/features/alerts/disk-events';
import type { DiskEvent } from '../../../../src/chat/values/disk-events';
import { asAdmin } from '../../../../src/cli/chat/admin-session';
import { targetOf } from '../../../../src/cli/chat/target';
import { print } from '../../../../src/cli/common/context';
import { acknowledge } from '../../../../src/cli/maintain/acknowledge';
import { fetchFullReport } from '../../../../src/cli/maintain/status';
import { keyFor } from '../../../support/people';
import { VERSION_0_6 } from '../../../support/releases';
import { runQuery } from '../../chat/queries';
import { ALICE, BOB, verdicts, World } from '../../chat/world';

jest.mock('../../../../src/cli/chat/admin-session', () => ({ asAdmin: jest.fn() }));
jest.mock('../../../../src/cli/chat/target', () => ({ targetOf: jest.fn() }));
jest.mock('../../../../src/cli/maintain/status', () => ({ fetchFullReport: jest.fn() }));
jest.mock('../../../../src/cli/common/security', () => ({ statusKeys: () => ({}) }));
jest.mock('../../../../src/cli/common/context', () => ({
  print: jest.fn(),
  tell: jest.fn(),
  transportOf: () => ({ close: () => {} }),
}));

const loss = (text: string): DiskEvent => ({ id: text, kind: 'loss', text });

/** Creates a chat whose log records the data loss `one`, and mocks the environment of the command on a server's host. */
function setUp({ user = ALICE, afterQuery = [] as DiskEvent[], shown = [] as DiskEvent[] } = {}) {
  const world = World.withTwo({}, VERSION_0_6).governedBy(ALICE);
  const log = (diskEvent: DiskEvent) => world.apply({ type: 'incident', ...diskEvent });
  const open = () => openDiskEvents(world.state, world.timeMs);
  log(loss('one'));
  const sendQuery = async () => {
    const rows = user === ALICE && runQuery(world.state, keyFor(user), 'health', {});
    afterQuery.forEach(log);
    return rows ? { type: 'answer', rows } : { type: 'error', code: 'not-found', message: 'only admins may see it' };
  };
  const post = async (command: Command) => {
    const [code] = verdicts(world.does(user, command));
    return code === 'ok' ? { type: 'ack' } : { type: 'error', code };
  };
  const done = async (outcome: Promise<{ type: string; message?: string }>) => {
    const event = await outcome;
    if (event.type === 'error') throw new Error(event.message, { cause: event });
    return event;
  };
  const session = {
    session: { post },
    query: () => done(sendQuery()),
    done,
  };
  jest.mocked(print).mockClear();
  jest.mocked(asAdmin).mockImplementation((_, __, work) => work(session as never));
  jest.mocked(targetOf).mockReturnValue({ hostConfig: {} } as never);
  jest.mocked(fetchFullReport).mockImplementation(async () => ({ incidents: [...open(), ...shown] }) as never);
  return { open, printed: () => jest.mocked(print).mock.calls.flat() };
}

test('synod acknowledge acknowledges and prints a logged data loss', async () => {
  const { open, printed } = setUp();
  await acknowledge({});
  expect([printed(), open()]).toEqual([['acknowledged: one.'], []]);
});

test("a disk event that is logged after the command's query is neither acknowledged nor printed", async () => {
  const { open, printed } = setUp({ afterQuery: [loss('two')] });
  await acknowledge({}).catch(() => {});
  expect([printed(), open()]).toEqual([['acknowledged: one.'], [loss('two')]]);
});

test('synod acknowledge fails if a server reports a data loss that is not in the log yet', async () => {
  const { printed } = setUp({ shown: [loss('two')] });
  await expect(acknowledge({})).rejects.toMatchObject({ status: 1, message: expect.stringContaining('two') });
  expect(printed()).toEqual(['acknowledged: one.']);
});

test('synod acknowledge succeeds even if a slow server still reports the acknowledged loss, or a new repair', async () => {
  setUp({ shown: [loss('one'), { ...loss('two'), kind: 'repair' }] });
  await expect(acknowledge({})).resolves.toBeUndefined();
});

test('synod acknowledge tells a user who is not an admin who may acknowledge', async () => {
  setUp({ user: BOB });
  await expect(acknowledge({})).rejects.toThrow(/^only admins may acknowledge/);
});
