/** How many round trips `synod post` needs once it is connected (ADR 76). The command runs in this process. */
import path from 'node:path';
import { post } from '../../src/cli/chat/post';
import type { createClientTransport } from '../../src/client/library/transport';
import { thisMachine } from '../../src/lib/machine';
import { Cluster } from '../support/harness/cluster';
import { Gate } from './gate';

let mockGate: Gate;
let cluster: Cluster;

jest.mock('../../src/client/library/transport', () => {
  const actual = jest.requireActual('../../src/client/library/transport');
  const gated: typeof createClientTransport = (options) => {
    const transport: ReturnType<typeof createClientTransport> = actual.createClientTransport(options);
    return {
      ...transport,
      connectDealer: (address, onFrames, ...rest) => {
        const gate = mockGate;
        const onReceived: typeof onFrames = (frames) => {
          gate.onReceived(frames);
          return onFrames(frames);
        };
        const dealer = transport.connectDealer(address, onReceived, ...rest);
        return { send: (frames) => gate.onSent(frames, () => dealer.send(frames)), close: () => dealer.close() };
      },
    };
  };
  return { createClientTransport: gated };
});

beforeAll(async () => {
  cluster = await Cluster.start({ servers: 1 });
});
beforeEach(() => {
  mockGate = new Gate();
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => cluster.stop());

const postAsBob = (text: string, more = {}) =>
  post([text], {
    config: cluster.config,
    identity: path.join(cluster.folder, 'bob.pem'),
    nick: 'bob',
    room: 'lobby',
    ...more,
  });

test('synod post takes two round trips, and does not wait for the reply to closing its session', async () => {
  const ann = cluster.client('ann');
  await ann.joined();
  // The test lets only two round trips through. Disable long timers, so that a command that needs a third one hangs and fails the test,
  // instead of continuing after a timeout.
  const { after } = thisMachine.timers;
  jest.spyOn(thisMachine.timers, 'after').mockImplementation((ms, act) => (ms > 1000 ? () => {} : after(ms, act)));
  await Promise.all([postAsBob('hello'), mockGate.pass('hello', 'login')]);
  await mockGate.holds('submit');
  expect([mockGate.flights, mockGate.count('page'), mockGate.count('challenge')]).toEqual([2, 1, 0]);
  await ann.until(({ text }) => text === 'hello', 'the post');
});

test('a post to a room that cannot be joined fails with the reason why the join was refused', async () => {
  mockGate.open();
  await expect(postAsBob('hello', { room: 'no spaces' })).rejects.toMatchObject({
    status: 1,
    message: expect.stringContaining('name'),
  });
});

test.each([
  [69, 'before its login is sent', 'hello', {}],
  [75, 'after its login is sent with the post', 'login', {}],
  [69, 'after its login is sent, but before its file is', 'login', { file: __filename }],
])('synod post exits with %i if the cluster stops responding %s', async (status, _, last, flags) => {
  const { after } = thisMachine.timers;
  let expire = () => {};
  jest.spyOn(thisMachine.timers, 'after').mockImplementation((ms, act) => {
    if (ms !== 3_600_000) return after(ms, act);
    expire = act;
    return () => {};
  });
  const posted = postAsBob('unanswered', { connectTimeout: 3600, ...flags });
  if (last === 'login') await mockGate.pass('hello');
  await mockGate.holds(last);
  expire();
  await expect(posted).rejects.toMatchObject({ status });
});
