/** Tests the real push senders on a simulated cluster with random faults, while gateways are killed and push services fail. */
import type { Command } from '../../../src/chat/api/commands';
import { MAX_CONTACT_METHODS_OF_ONE } from '../../../src/chat/values/limits';
import type { ChatSession } from '../../../src/client/session/chat-session';
import { subscribing } from '../../unit/chat/subscribing';
import { FaultInjector } from './fault-injector';
import { planOf } from './plan';
import { PushRun } from './push-run';

const WRITER = 9201;
const FIRST_READER = 9202;
/** The recipients. The push service of the first one never answers. */
const READERS = ['stuck', 'ann', 'bob', 'cy'];
/** The number of messages to each recipient. It is small enough that all their pushes fit into the queue of one contact method. */
const MESSAGES = 8;
const SEEDS = Array.from({ length: Number(process.env.PUSH_SEEDS ?? 3) }, (_, at) => at + 1);

test.each(SEEDS)(
  'under faults, all pushes arrive, even though the push service of one other recipient hangs (seed %d)',
  async (seed) => {
    const run = new PushRun(seed);
    const { cluster, plan, pushed } = run;
    for (const place of [0, 1]) run.startGateway(place);
    const writer = run.enter('writer', WRITER);
    while ((await run.settled(writer.query('push')))?.length === 0);
    for (const [at, nick] of READERS.entries()) {
      const reader = run.enter(nick, FIRST_READER + at);
      expect(await run.settled(reader.post(subscribing(nick, { form: 'web' })))).toMatchObject({ type: 'ack' });
      void reader.close();
    }
    const injector = new FaultInjector(cluster);
    for (const fault of plan.faults) injector.plan({ ...fault, atMs: cluster.nowMs + fault.atMs });
    const wanted: string[] = [];
    for (let index = 0; index < MESSAGES; index += 1) {
      for (const nick of READERS) {
        const text = `line ${index} for ${nick}`;
        void writer.post({ type: 'say', room: `@${nick}`, text, kind: 'message' });
        if (nick !== 'stuck') wanted.push(text);
      }
      await run.until(() => false, 30 * index);
      if (index % 3 === 2) run.startGateway(index % 2);
      await run.until(() => false, plan.durationMs / MESSAGES);
    }
    injector.repair();
    await run.until(() => new Set(pushed).size === wanted.length);
    for (const index of cluster.indexes.values()) index.close();
    expect([...new Set(pushed)].sort()).toEqual(wanted.sort());
  },
);

test('all other recipients get their pushes although one member keeps registering devices at push services that never answer', async () => {
  const run = new PushRun(1, planOf(1, { servers: 3, kinds: [] }));
  run.startGateway(0);
  const writer = run.enter('writer', WRITER);
  while ((await run.settled(writer.query('push')))?.length === 0);
  const all = (name: string) => Array.from({ length: MAX_CONTACT_METHODS_OF_ONE }, (_, at) => subscribing(name + at));
  const does = (session: ChatSession, commands: readonly Command[]) =>
    run.settled(Promise.all(commands.map((one) => session.post(one))));
  const greedy = run.enter('stuck', FIRST_READER);
  for (let turn = 0; turn < 3; turn += 1) {
    await does(greedy, all(`turn-${turn}-`));
    await does(writer, [{ type: 'say', room: '@stuck', text: 'hello', kind: 'message' }]);
    await run.until(() => false, 1000);
  }
  const nicks = Array.from({ length: Number(process.env.PUSH_CROWD ?? 8) }, (_, at) => `reader-${at.toString(3)}`);
  const join: Command = { type: 'join', room: 'lobby' };
  for (const [at, nick] of nicks.entries()) {
    const reader = run.enter(nick, FIRST_READER + 1 + at);
    await does(reader, [join, { type: 'level', room: 'lobby', level: 'all' }, ...all(nick)]);
    void reader.close();
  }
  await does(writer, [join, { type: 'say', room: 'lobby', text: 'to all', kind: 'message' }]);
  const wanted = nicks.length * MAX_CONTACT_METHODS_OF_ONE;
  await run.until(() => run.pushed.length === wanted);
  for (const index of run.cluster.indexes.values()) index.close();
  expect([run.pushed.length, run.stuck]).toEqual([wanted, MAX_CONTACT_METHODS_OF_ONE]);
});
