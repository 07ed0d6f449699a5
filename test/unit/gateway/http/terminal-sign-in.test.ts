/** Tests how a member approves the sign-in of a terminal, with the gateway's endpoint and the real state machine. */
import type { Command } from '../../../../src/chat/api/commands';
import { answerQuery, type QueryKind, queryOf } from '../../../../src/chat/api/queries';
import { Requests } from '../../../../src/gateway/http/requests';
import type { ClusterConnection } from '../../../../src/gateway/sessions/cluster-connection';
import type { GatewaySession } from '../../../../src/gateway/sessions/gateway-session';
import { terminalRoutes } from '../../../../src/gateway/web/terminal-sign-in';
import type { Logger } from '../../../../src/lib/log';
import { thisMachine } from '../../../../src/lib/machine';
import { keyFor, sender } from '../../../support/people';
import { ALICE, BOB, code, id, verdicts, World } from '../../chat/world';

const GATEWAY = id(1);
const TERMINAL = id(2);
const SECRET = 'AAAA-BBBB-CCCC-DDDD-EEEE-FFFF-GGG';

function scene() {
  const world = World.withTwo().governedBy(ALICE, { mode: 'closed', gatewayKey: keyFor(GATEWAY) });
  world.open(GATEWAY, '', { visit: 'reading' });
  const rowsFor = (who: string, what: QueryKind, args = {}) => {
    const { answer } = answerQuery(queryOf(what, args), {
      state: world.state,
      ...sender(keyFor(who), keyFor(who)),
    });
    return 'rows' in answer ? answer.rows : undefined;
  };
  const session = {
    query: async (what: QueryKind, args: object) => rowsFor(GATEWAY, what, args),
    post: async (command: Command) => world.does(GATEWAY, command),
  };
  const routes = terminalRoutes(
    { machine: { clock: { monotonicMs: () => 0 } }, baseLink: () => 'https://chat/#key=KEYS' } as ClusterConnection,
    new Requests(thisMachine.timers, {} as Logger),
    { get: () => session } as unknown as GatewaySession,
  );
  const poll = async (secret = SECRET, device = 'laptop', address = 'office') => {
    const headers = { authorization: `Bearer ${secret}` };
    const http = { address, incoming: { readableEnded: true, headers }, outgoing: {} };
    const init = { method: 'POST', headers };
    const response = await routes.request(`/sign-in/terminal?device=${device}`, init, http);
    return (await response.json()) as { code: string; entered?: boolean; link?: string; status?: number };
  };
  const enter = (who: string, shown: string) =>
    verdicts(world.does(who, { type: 'expect-terminal', code: shown.replaceAll('-', '') }))[0];
  return { world, rowsFor, poll, enter };
}

test("a terminal's sign-in stores nothing until a member enters its code, and needs their approval", async () => {
  const { world, rowsFor, poll, enter } = scene();
  const knock = (secret: string) => world.knock(TERMINAL, '', { code: code(secret) });
  const { round } = world;
  const { code: shown } = await poll();
  expect(world.round).toBe(round);
  expect([enter(BOB, 'ABCD'), enter(BOB, shown), enter(ALICE, shown)]).toEqual(['bad-code', 'ok', 'bad-code']);
  for (const other of [await poll(SECRET.replace('A', 'Z')), await poll(SECRET, 'other')])
    expect(other.entered).toBe(false);
  for (const own of [await poll(), await poll()]) expect(own).toEqual({ code: shown, entered: true });
  expect([rowsFor(BOB, 'terminal'), rowsFor(ALICE, 'terminal')]).toEqual([
    [{ hash: code(SECRET), device: 'laptop' }],
    [],
  ]);
  expect(knock(SECRET)).toBe('bad-code');

  world.does(BOB, { type: 'invite', code: code(SECRET) });
  expect((await poll()).link).toMatch(/#join=AAAA\w+\/nick=bob\/key=KEYS$/);
  expect([knock(shown), knock(SECRET)]).toEqual(['bad-code', 'in']);
  expect(await poll()).toEqual({ code: shown, entered: false });
});

test.each<[string, (world: World) => unknown]>([
  ['is declined', (world) => world.does(BOB, { type: 'invite', code: '' })],
  ['is replaced by a link', (world) => world.does(BOB, { type: 'invite', code: code('link') })],
  [
    'was entered before a device was removed',
    (world) =>
      world.does(
        BOB,
        { type: 'add-token', name: 'stolen', code: code('token') },
        { type: 'remove-device', device: 'stolen' },
      ),
  ],
  ['expires', (world) => world.sweep(601_000)],
])("a terminal's pending sign-in is discarded if its code %s", async (_, end) => {
  const { world, rowsFor, poll, enter } = scene();
  enter(BOB, (await poll()).code);
  await poll();
  end(world);
  expect([(await poll()).entered, rowsFor(BOB, 'terminal')]).toEqual([false, []]);
});

test("polling the terminal sign-in with a webhook's secret does not reveal the cluster's client key", async () => {
  const { world, poll } = scene();
  const add = { type: 'add-webhook', nick: 'ci', room: 'lobby', renew: false, code: code(SECRET) } as const;
  expect(verdicts(world.does(BOB, { type: 'join', room: 'lobby' }, add))).toEqual(['ok', 'ok']);
  expect((await poll()).link).toBeUndefined();
});

test('short secrets and invalid device names get 400, and polling is rate-limited by address', async () => {
  const { poll } = scene();
  for (const bad of [poll('AAAA-BBBB'), poll(SECRET, 'press+Approve'), poll(SECRET, 'a'.repeat(61))])
    expect((await bad).status).toBe(400);
  for (let count = 0; count < 200; count += 1) await poll();
  expect([(await poll()).status, (await poll(SECRET, 'laptop', 'home')).entered]).toEqual([429, false]);
});
