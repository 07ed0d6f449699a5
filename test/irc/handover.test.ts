/** A front whose workers die right before or after any of their messages, on a real cluster. Its clients must not notice. */
import fc from 'fast-check';
import { Client } from '../../src/client/session/client';
import { keyOfPassword, signerOfKey } from '../../src/irc/accounts';
import { sharedDoor } from '../../src/irc/doorkeeper';
import { Front } from '../../src/irc/front';
import { Strangers } from '../../src/irc/page-link';
import { Worker, type WorkerOptions } from '../../src/irc/worker';
import { type Machine, thisMachine } from '../../src/lib/machine';
import { seededRandom } from '../../src/lib/prng';
import { sharingConnections } from '../../src/transport/channels';
import { CHANNELS } from '../../src/wire/frames';
import { LocalCluster } from '../server/local-cluster';
import { createTestTransport } from '../transport/limits';
import { until } from '../transport/until';

let cluster: LocalCluster;
let runs = 0;

beforeAll(async () => {
  cluster = await LocalCluster.start(1, () => ({ random: seededRandom(1), loss: 0, reorder: 0, late: 0 }));
  await cluster.until('it serves', ({ balancer }) => balancer.phase === 'serving');
});
afterAll(() => cluster.stop());

/** A worker dies with its message of this number, which the front may still get. */
interface Death {
  readonly message: number;
  readonly arrives: boolean;
}

class TestDoor {
  readonly front = new Front(thisMachine.timers);
  private readonly transport = createTestTransport();
  /** The keys with which people come in for the first time, by nick. */
  readonly keys = new Map<string, string>();
  worker: Worker | undefined;
  /** Of the next worker. */
  password = '';
  howWorkersEnd: 'failed' | 'replaced' = 'failed';
  private kill = () => {};

  constructor(private readonly deaths: Death[] = []) {
    this.start();
  }

  restart(meanwhile = () => {}): void {
    this.kill();
    meanwhile();
    this.start();
  }

  /** @param isWritten whether the system takes what is sent to the client */
  client(isWritten = true) {
    const lines: string[] = [];
    const nothing = () => {};
    const handlers = this.front.onClient({
      address: '192.0.2.1',
      send: (sent, onWritten) => lines.push(...sent) && isWritten && onWritten?.(),
      pause: nothing,
      resume: nothing,
      admit: nothing,
      close: () => void lines.push('*closed'),
    });
    const send = (...sent: readonly string[]) => {
      for (const line of sent) handlers.onLine(Buffer.from(line, 'latin1'));
    };
    const gets = (text: string) => until(text, () => lines.some((line) => line.includes(text)));
    const texts = () => lines.flatMap((line) => / PRIVMSG \S+ :(?:\[.*\] )?(.*)/.exec(line)?.[1] ?? []);
    return { lines, send, gets, texts, close: handlers.onClose };
  }

  async stop(): Promise<void> {
    this.kill();
    await this.transport.close();
  }

  private start(): void {
    const { limits, balancers } = cluster.config;
    const death = this.deaths.shift();
    const ends: (() => void)[] = [];
    const ending = (end: () => void) => ends[ends.push(end) - 1] as () => void;
    let [isDead, messages] = [false, 0];
    const { timers } = thisMachine;
    const machine: Machine = {
      ...thisMachine,
      timers: {
        after: (ms, act) => ending(timers.after(ms, act)),
        every: (ms, act) => ending(timers.every(ms, act)),
        soon: (act) => timers.soon(() => isDead || act()),
      },
    };
    // The connection outlives the worker, so all that it has sent arrives.
    const transport = sharingConnections(this.transport, CHANNELS);
    const fixed = {
      endpoints: balancers.map(({ clients }) => clients),
      cluster: 'test',
      device: 'irc',
      history: 0,
      tags: true,
      limits: limits.client,
    };
    const options: WorkerOptions = {
      name: 'door',
      network: 'test',
      names: limits.chat,
      textBytes: limits.client.textBytes,
      password: this.password,
      keeper: sharedDoor(Buffer.alloc(32), machine),
      connect: ({ nick, key }, hooks) => {
        const client = new Client({
          ...fixed,
          ...hooks,
          nick,
          signer: signerOfKey(this.keys.get(nick) ?? key),
          transport,
          machine,
        });
        ending(() => client.dispose());
        return client;
      },
      machine,
      log: cluster.log,
    };
    const pages = { ...fixed, transport, frameBytes: 0, machine, strangers: new Strangers() };
    const worker = new Worker(options, pages, (steps, onSent) => {
      messages += 1;
      const dies = messages === death?.message;
      if (!dies || death.arrives) this.front.onSteps(steps);
      if (dies) this.restart();
      else onSent();
    });
    this.worker = worker;
    this.kill = () => {
      isDead = true;
      for (const end of ends) end();
      this.front.onWorkerGone(this.howWorkersEnd);
    };
    this.front.onWorker((events) => worker.onEvents(events));
  }
}

async function withDoor(
  deaths: Death[],
  story: (door: TestDoor, enter: (nick: string) => string[], room: string) => Promise<void>,
) {
  runs += 1;
  const [door, room] = [new TestDoor(deaths), `#room${runs}`];
  try {
    await story(door, (nick) => [`NICK ${nick}${runs}`, `USER ${nick} 0 * :${nick}`, `JOIN ${room}`], room);
  } finally {
    await door.stop();
  }
}

test('nothing is lost, doubled or out of order, whenever workers die', async () => {
  const death = fc.record({ message: fc.noBias(fc.integer({ min: 1, max: 14 })), arrives: fc.boolean() });
  const property = fc.asyncProperty(fc.array(death, { minLength: 4, maxLength: 4 }), (deaths) =>
    withDoor([...deaths], async (door, enter, room) => {
      const [ann, bob] = [door.client(), door.client()];
      ann.send('CAP REQ :echo-message labeled-response batch', 'CAP END', ...enter('ann'));
      bob.send(...enter('bob'));
      await Promise.all([ann.gets(' 366 '), bob.gets(' 366 ')]);
      const said = Array.from({ length: 8 }, (_, number) => String(number));
      for (const text of said) {
        ann.send(`@label=l${text} PRIVMSG ${room} :a${text}`, `PING p${text}`);
        bob.send(`BATCH +x draft/multiline ${room}`, `@batch=x PRIVMSG ${room} :b${text}`);
        await ann.gets(`PONG door p${text}`);
        expect(ann.texts()).toContain(`a${text}`);
        bob.send('BATCH -x');
      }
      await Promise.all([ann.gets(':b7'), bob.gets(':a7')]);
      const of = (who: string) => said.map((text) => who + text);
      expect(bob.texts()).toEqual(of('a'));
      for (const who of 'ab') expect(ann.texts().filter((text) => text.startsWith(who))).toEqual(of(who));
      expect(ann.lines.flatMap((line) => /label=(\w+)/.exec(line)?.[1] ?? [])).toEqual(of('l'));
      for (const { lines } of [ann, bob]) {
        const once = lines.filter((line) => / (?:001|366|JOIN) /.test(line));
        expect(once).toEqual([...new Set(once)]);
        expect(lines.filter((line) => /ERROR|FAIL|NOTICE |QUIT|NICK | 4\d\d /.test(line))).toEqual([]);
      }
    }),
  );
  await fc.assert(property, { numRuns: 25, endOnFailure: true });
});

test('the last lines of a client that has closed are posted, even by the next worker', () =>
  withDoor([], async (door, enter, room) => {
    const [ann, script] = [door.client(), door.client()];
    ann.send(...enter('ann'));
    await ann.gets(' 366 ');
    door.restart(() => {
      script.send(...enter('script'), `PRIVMSG ${room} :the backup is done`);
      script.close(true);
    });
    await ann.gets('the backup is done');
    await until('the worker has let it go', () => door.worker?.clients === 1);
  }));

test.each([
  ['never left the door come', false, ['stuck', 'later']],
  ['were read do not come again', true, ['later']],
])('lines that %s when their reader returns', (_, isWritten, texts) =>
  withDoor([], async (door, enter, room) => {
    const [ann, bob, again] = [door.client(), door.client(isWritten), door.client()];
    bob.send(...enter('bob'));
    await bob.gets(' 366 ');
    ann.send(...enter('ann'), `PRIVMSG ${room} :stuck`);
    await bob.gets('stuck');
    bob.close(true);
    await until('he is gone', () => door.worker?.clients === 2);
    ann.send(`PRIVMSG ${room} :later`, 'PING done');
    await ann.gets('PONG');
    again.send(...enter('bob'));
    await again.gets('later');
    expect(again.texts()).toEqual(texts);
  }),
);

test('a bad line gets its answer, and reaches nobody', () =>
  withDoor([], async (door, enter, room) => {
    const [ann, bob] = [door.client(), door.client()];
    ann.send('CAP REQ setname', 'CAP END', ...enter('ann'));
    await ann.gets(' 366 ');
    const bad = [
      'SETNAME :bad\rname',
      'SETNAME :bad\0name',
      `PRIVMSG ${room} :bad \xff`,
      `PRIVMSG ${room} :bad`.padEnd(511, 'x'),
    ];
    bob.send(...enter('bob'), ...bad, `PRIVMSG ${room} :good`);
    await ann.gets('good');
    expect(bob.lines.slice(-4).map((line) => line.split(' ')[1])).toEqual(['400', '400', 'FAIL', '417']);
    expect(ann.lines.join()).not.toContain('bad');
  }));

test('a client has to connect again if its state is of another version, or if its line may be what ends the workers', () =>
  withDoor([], async (door) => {
    const [old, suspect, other] = [door.client(), door.client(), door.client()];
    const onSteps = jest.spyOn(door.front, 'onSteps');
    old.send('PING x');
    await old.gets('PONG');
    const [version, row] = JSON.parse(onSteps.mock.lastCall?.[0][0]?.state ?? '');
    door.front.onSteps([{ id: 1, lines: [], done: 0, state: JSON.stringify([version + 1, row]), stage: 'in' }]);
    suspect.send('PING x');
    for (let count = 0; count < 5; count += 1) door.restart();
    other.send('PING x');
    await Promise.all([old.gets('connect again'), suspect.gets('not carried out'), other.gets('PONG')]);
  }));

test('a web page does not get in with an address that is too long for a line', () =>
  withDoor([], async (door, enter) => {
    const page = door.client();
    page.send(`POST /${'x'.repeat(600)} HTTP/1.1`, 'Host: 127.0.0.1', ...enter('page'), 'QUIT');
    await page.gets('*closed');
    expect(page.lines.join()).not.toContain(' 001 ');
  }));

test('colours are left out of every text, so that the chat does not refuse it', () =>
  withDoor([], async (door, enter, room) => {
    const [ann, bob] = [door.client(), door.client()];
    ann.send(...enter('ann'));
    await ann.gets(' 366 ');
    bob.send(...enter('bob'));
    await bob.gets(' 366 ');
    const red = (command: string) => `${command} :\x034red`;
    ann.send(`BATCH +x draft/multiline ${room}`, red(`@batch=x PRIVMSG ${room}`), 'BATCH -x');
    ann.send(...[`TOPIC ${room}`, 'AWAY', `KICK ${room} bob${runs}`, `PART ${room}`, 'QUIT'].map(red));
    await ann.gets('*closed');
    expect(ann.lines.filter((line) => line.includes(' 412 ') || line.includes('\x03'))).toEqual([]);
    await bob.gets(`PRIVMSG ${room} :red`);
  }));

/** Gives Bob a password, and lets him come and go. @returns the lines with which he logs in */
async function register(door: TestDoor, entering: readonly string[]): Promise<readonly string[]> {
  const [bob, nick] = [door.client(), `bob${runs}`];
  door.keys.set(nick, await keyOfPassword(Buffer.alloc(32), nick, 'sesame'));
  bob.send(...entering, 'QUIT');
  await bob.gets('*closed');
  return ['CAP REQ sasl', 'AUTHENTICATE PLAIN', `AUTHENTICATE ${btoa(`\0${nick}\0sesame`)}`];
}

test('a conversation that begins while somebody logs in is not lost', () =>
  withDoor([], async (door, enter) => {
    const [ann, bob] = [door.client(), door.client()];
    bob.send(...(await register(door, enter('bob'))));
    await bob.gets(' 903 ');
    ann.send(...enter('ann'), `PRIVMSG bob${runs} :there you are`, 'LIST', 'PING done');
    await ann.gets('PONG');
    bob.send('CAP END', ...enter('bob'), 'PING done');
    await bob.gets('PONG');
    expect(bob.texts()).toEqual(['there you are']);
  }));

test('whoever logs in later gets their rooms, and what they missed', () =>
  withDoor([], async (door, enter, room) => {
    const [ann, bob] = [door.client(), door.client()];
    const login = await register(door, enter('bob'));
    ann.send(...enter('ann'), `PRIVMSG ${room},bob${runs} :missed`, 'PING done');
    await ann.gets('PONG');
    bob.send(`NICK guest${runs}`, 'USER bob 0 * :bob', ...login, 'PING done');
    await bob.gets('PONG');
    expect(bob.texts()).toEqual(['missed', 'missed']);
    expect(bob.lines.join()).toMatch(/ 903 .* NICK .* JOIN .*missed/);
  }));

test('others cannot pile up lines for a client that does not read', () =>
  withDoor([], async (door, enter) => {
    const [ann, bob] = [door.client(), door.client(false)];
    bob.send('CAP REQ setname', 'CAP END', ...enter('bob'));
    await bob.gets(' 366 ');
    ann.send(...enter('ann'), ...Array(1000).fill('SETNAME '.padEnd(480, 'x')), 'PING done');
    await ann.gets('PONG');
    expect(bob.lines.join('').length).toBeLessThan(257 * 1024);
  }));

test('long tags are not repeated with each part of a text', () =>
  withDoor([], async (door, enter, room) => {
    const ann = door.client();
    ann.send('CAP REQ :message-tags echo-message', 'CAP END', ...enter('ann'));
    const part = `@batch=x PRIVMSG ${room} :part`;
    for (const tag of ['+short', '+long='.padEnd(3000, 'x')])
      ann.send(`@${tag} BATCH +x draft/multiline ${room}`, part, part, part, 'BATCH -x');
    ann.send('PING done');
    await ann.gets('PONG');
    expect(ann.lines.join().match(/\+short|\+long/g)).toEqual(['+short', '+short', '+short', '+long']);
  }));

test('a line outlives any number of updates', () =>
  withDoor([], async (door) => {
    const ann = door.client();
    ann.send('PING x');
    door.howWorkersEnd = 'replaced';
    for (let count = 0; count < 6; count += 1) door.restart();
    expect(ann.lines).toEqual([]);
    await ann.gets('PONG');
  }));

test('guesses at the password of the door are slowed down', () =>
  withDoor([], async (door, enter) => {
    door.password = 'sesame';
    door.restart();
    const guessers = Array.from({ length: 10 }, () => door.client());
    for (const guesser of guessers) guesser.send('PASS barley', ...enter('eve'));
    await Promise.all(guessers.map((guesser) => guesser.gets(' 464 ')));
    expect(guessers.filter(({ lines }) => lines.join().includes('Too many tries'))).toHaveLength(4);
    const ann = door.client();
    ann.send('PASS sesame', ...enter('ann'));
    await ann.gets(' 001 ');
  }));

test('long lists come whole, in several replies', () =>
  withDoor([], async (door, enter, room) => {
    const ann = door.client();
    const names = Array.from({ length: 25 }, (_, at) => `${at + 10}`.padEnd(24, 'x'));
    ann.send(...enter('ann'), ...names.flatMap((name) => [`JOIN #${name}`, `MONITOR + ${name}`]));
    ann.send(`PART ${room}`, 'MONITOR L', `WHOIS ann${runs}`);
    await ann.gets(' 318 ');
    for (const code of [' 732 ', ' 319 ']) {
      const replies = ann.lines.filter((line) => line.includes(code));
      expect(replies.join().match(/\d+x+/g)).toEqual(names);
    }
  }));
