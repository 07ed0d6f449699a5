import { EXIT } from '../../../../src/lib/exit';
import { encodeEntry } from '../../../../src/protocol/wire/batch';
import { OLDEST_VERSION, PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { Members } from '../../../../src/server/peers/members';
import type { ServerContext } from '../../../../src/server/state/context';
import { FORMAT } from '../../../../src/store/journal/folder';
import { ServerHarness, say } from '../harness';

// No real command needs a newer protocol version, so `pin` is mocked to need one.
jest.mock('../../../../src/chat/features/messages/pins', () => {
  const actual = jest.requireActual('../../../../src/chat/features/messages/pins');
  actual.pins.commands[0].since = 255;
  return actual;
});

const NEXT_VERSION = OLDEST_VERSION + 1;

/** Mocks server 1 as the leader of a cluster of servers 1, 2 and 3. */
function leader(version: number, generation?: number) {
  const propose = jest.fn();
  const issueTicket = jest.fn();
  const send = jest.fn();
  const context = {
    options: { generation, maxVersion: NEXT_VERSION, limits: { server: { retryMs: 100 } } },
    chat: { logId: 'a', cluster: { version }, isEnabled: (one: number) => version >= one },
    view: () => ({ role: 'leader', generation: 0, committed: 5, peers: [{ id: 2 }, { id: 3 }] }),
    send,
    log: (level: string, text: string) => send({ type: 'log', level, text }),
    propose,
  };
  return { members: new Members(context as unknown as ServerContext, issueTicket), propose, issueTicket, send };
}

test('the leader proposes a new protocol version only once all members are connected and support it, and repeats the proposal if necessary', () => {
  const { members, propose } = leader(OLDEST_VERSION);
  for (const peer of [2, 3]) members.onPeerVersion(peer, NEXT_VERSION);
  members.onConnectionChange(3, 'down');
  members.tick(0);
  expect(propose).not.toHaveBeenCalled();
  members.onPeerVersion(3, NEXT_VERSION + 1);
  for (const nowMs of [0, 99, 100]) members.tick(nowMs);
  const entry = encodeEntry({ type: 'version', version: NEXT_VERSION });
  expect(propose.mock.calls.flat()).toEqual([[entry], [entry]]);
});

test("if the log's protocol version is no longer supported, the leader upgrades it to the oldest supported version, even while a member is absent", () => {
  const { members, propose } = leader(OLDEST_VERSION - 1);
  members.onPeerVersion(2, NEXT_VERSION);
  members.tick(0);
  expect(propose.mock.calls.flat()).toEqual([[encodeEntry({ type: 'version', version: OLDEST_VERSION })]]);
});

test.each([
  [OLDEST_VERSION - 1, false],
  [OLDEST_VERSION, true],
])(
  'a server serves clients only if its log has a supported protocol version (version: %d, serves: %s)',
  (version, isServing) => {
    const { core } = new ServerHarness({}, undefined, undefined, undefined, version);
    expect(core.figures().isServing).toBe(isServing);
  },
);

test('after a switch to a new protocol version, no log round or snapshot from before the switch remains on disk', async () => {
  const server = new ServerHarness({ snapshotBytes: 1500 }, undefined, undefined, undefined, OLDEST_VERSION);
  server.enter(1, 1, 'ann');
  for (let seq = 2; seq < 80; seq += 1) {
    server.submit(1, 1, seq, [say(`message ${seq}`)]);
    await server.work();
  }
  const switchRound = server.core.status().applied;
  const snapshotRounds = async () => (await server.disk.list('snapshots')).map((name) => Number.parseInt(name, 10));
  expect(await snapshotRounds()).toHaveLength(2);
  server.options.maxVersion = PROTOCOL_VERSION;
  for (let step = 0; step < 20; step += 1) {
    server.pass(100);
    await server.work();
  }
  expect(await snapshotRounds()).toEqual([switchRound + 1]);
  const cuts = server.effects.flatMap((effect) => (effect.type === 'persist' ? (effect.write.cut ?? []) : []));
  expect(cuts.at(-1)).toBe(switchRound + 1);
});

test("a server upgrades its data folder's format as soon as it applies a switch of the protocol version, without waiting for the next snapshot", () => {
  const server = new ServerHarness({}, undefined, undefined, undefined, OLDEST_VERSION);
  server.options.maxVersion = PROTOCOL_VERSION;
  server.effects.length = 0;
  server.propose(encodeEntry({ type: 'version', version: PROTOCOL_VERSION }));
  expect(server.effects).toContainEqual({ type: 'raiseFormat', format: FORMAT });
});

test('a new log starts at the newest protocol version that all connected servers support', () => {
  const { members } = leader(0);
  members.onPeerVersion(2, NEXT_VERSION);
  expect(members.bootstrapVersion).toBe(NEXT_VERSION);
  members.onPeerVersion(3, OLDEST_VERSION);
  expect(members.bootstrapVersion).toBe(OLDEST_VERSION);
});

test('a command of a newer protocol version is not proposed while the log is at an older one', () => {
  const server = new ServerHarness();
  server.enter(1, 1, 'ann');
  server.submit(1, 1, 2, [{ type: 'pin', room: 'lobby', index: 1 }]);
  expect(server.toldTo(1, 'error')).toMatchObject([{ code: 'upgrading' }]);
  expect(server.toldTo(1, 'failed')).toEqual([]);
});

test('a server records its consent to membership changes only once, and does not propose a change whose generation number skips one', () => {
  const { members, propose, issueTicket } = leader(OLDEST_VERSION);
  for (const generation of [1, 2]) {
    members.tick(0);
    members.propose({ generation, tickets: [{ id: 1, disk: 'a', process: 'a' }] });
  }
  for (const act of [issueTicket, propose]) expect(act).toHaveBeenCalledTimes(1);
});

test.each([
  [0, []],
  [OLDEST_VERSION, [{ type: 'raiseFormat', format: FORMAT - 1 }]],
  [NEXT_VERSION, [{ type: 'raiseFormat', format: FORMAT }]],
])(
  'a server marks its data folder once with the format of its log, and not with the newest that it knows (version %d, effects %j)',
  (version, effects) => {
    const { members, send } = leader(version);
    for (const nowMs of [0, 1]) members.tick(nowMs);
    expect(send.mock.calls.flat().filter(({ type }) => type !== 'log')).toEqual(effects);
  },
);

test.each([
  [undefined, 0],
  [0, 0],
  [1, 1],
])(
  'a server warns once if its configuration reflects more membership changes than its log does (configured generation: %s, warnings: %d)',
  (generation, times) => {
    const { members, send } = leader(OLDEST_VERSION, generation);
    for (const nowMs of [0, 10_000, 20_000]) members.tick(nowMs);
    expect(send.mock.calls.filter(([{ type }]) => type === 'log')).toHaveLength(times);
  },
);

test('a new server does not warn about its outdated member list while it is still fetching history', () => {
  const { members, send } = leader(OLDEST_VERSION, 1);
  members.tick(0);
  for (const nowMs of [10_000, 20_000]) members.tick(nowMs, true);
  members.tick(20_010);
  expect(send).not.toHaveBeenCalledWith(expect.objectContaining({ type: 'log' }));
});

test('a server stops before a round that activates a protocol version that it does not support', () => {
  const { core } = new ServerHarness();
  const { applied } = core.status();
  const commands = [encodeEntry({ type: 'version', version: PROTOCOL_VERSION + 1 })];
  const effects = [...core.onBackup({ type: 'Forward', serial: 0, commands }, 0)];
  for (const effect of effects) if (effect.type === 'persist') effects.push(...core.onDurable(effect.then));
  const stop = { type: 'stop', status: EXIT.config, reason: expect.stringContaining('install the newer version') };
  expect(effects).toContainEqual(stop);
  expect(core.status().applied).toBe(applied);
});
