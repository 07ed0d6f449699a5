/** A front whose workers die right before or after any of their messages, on a real cluster. Its clients must not notice. */
import fc from 'fast-check';
import type { Connection } from '../../src/gateway/irc/connection';
import { until } from '../transport/until';
import { register, runs, withGateway } from './test-gateway';

test('nothing is lost, doubled or out of order, whenever workers die', async () => {
  const death = fc.record({ message: fc.noBias(fc.integer({ min: 1, max: 14 })), arrives: fc.boolean() });
  const property = fc.asyncProperty(fc.array(death, { minLength: 4, maxLength: 4 }), (deaths) =>
    withGateway([...deaths], async (gateway, enter, room) => {
      const [ann, bob] = [gateway.client(), gateway.client()];
      ann.send('CAP REQ :echo-message labeled-response batch', 'CAP END', ...enter('ann'));
      bob.send(...enter('bob'));
      await Promise.all([ann.gets(' 366 '), bob.gets(' 366 ')]);
      const said = Array.from({ length: 8 }, (_, number) => String(number));
      for (const text of said) {
        ann.send(`@label=l${text} PRIVMSG ${room} :a${text}`, `PING p${text}`);
        bob.send(`BATCH +x draft/multiline ${room}`, `@batch=x PRIVMSG ${room} :b${text}`);
        await ann.gets(`PONG gateway p${text}`);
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
  withGateway([], async (gateway, enter, room) => {
    const [ann, script] = [gateway.client(), gateway.client()];
    ann.send(...enter('ann'));
    await ann.gets(' 366 ');
    gateway.restart(() => {
      script.send(...enter('script'), `PRIVMSG ${room} :the backup is done`);
      script.close(true);
    });
    await ann.gets('the backup is done');
    await until('the worker has let it go', () => gateway.worker?.clients === 1);
  }));

test.each([
  ['never left the gateway come', false, ['stuck', 'later']],
  ['were read do not come again', true, ['later']],
])('lines that %s when their reader returns', (_, isWritten, texts) =>
  withGateway([], async (gateway, enter, room) => {
    const [ann, bob, again] = [gateway.client(), gateway.client(isWritten), gateway.client()];
    bob.send(...enter('bob'));
    await bob.gets(' 366 ');
    ann.send(...enter('ann'), `PRIVMSG ${room} :stuck`);
    await bob.gets('stuck');
    bob.close(true);
    await until('he is gone', () => gateway.worker?.clients === 2);
    ann.send(`PRIVMSG ${room} :later`, 'PING done');
    await ann.gets('PONG');
    again.send(...enter('bob'));
    await again.gets('later');
    expect(again.texts()).toEqual(texts);
  }),
);

test('a bad line gets its answer, and reaches nobody', () =>
  withGateway([], async (gateway, enter, room) => {
    const [ann, bob] = [gateway.client(), gateway.client()];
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
  withGateway([], async (gateway) => {
    const [old, suspect, other] = [gateway.client(), gateway.client(), gateway.client()];
    const onSteps = jest.spyOn(gateway.front, 'onSteps');
    old.send('PING x');
    await old.gets('PONG');
    const [version, row] = JSON.parse(onSteps.mock.lastCall?.[0][0]?.state ?? '');
    gateway.front.onSteps([
      { id: 1, lines: [], done: 0, state: JSON.stringify([version + 1, row]), stage: 'admitted' },
    ]);
    suspect.send('PING x');
    for (let count = 0; count < 5; count += 1) gateway.restart();
    other.send('PING x');
    await Promise.all([old.gets('connect again'), suspect.gets('not carried out'), other.gets('PONG')]);
  }));

test('a web page does not get in with an address that is too long for a line', () =>
  withGateway([], async (gateway, enter) => {
    const page = gateway.client();
    page.send(`POST /${'x'.repeat(600)} HTTP/1.1`, 'Host: 127.0.0.1', ...enter('page'), 'QUIT');
    await page.gets('*closed');
    expect(page.lines.join()).not.toContain(' 001 ');
  }));

test('colours are left out of every text, so that the chat does not refuse it', () =>
  withGateway([], async (gateway, enter, room) => {
    const [ann, bob] = [gateway.client(), gateway.client()];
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

test('a conversation that begins while somebody logs in is not lost', () =>
  withGateway([], async (gateway, enter) => {
    const [ann, bob] = [gateway.client(), gateway.client()];
    bob.send(...(await register(gateway, enter('bob'))));
    await bob.gets(' 903 ');
    ann.send(...enter('ann'), `PRIVMSG bob${runs} :there you are`, 'LIST', 'PING done');
    await ann.gets('PONG');
    bob.send('CAP END', ...enter('bob'), 'PING done');
    await bob.gets('PONG');
    expect(bob.texts()).toEqual(['there you are']);
  }));

test('whoever logs in later gets their rooms, and what they missed', () =>
  withGateway([], async (gateway, enter, room) => {
    const [ann, bob] = [gateway.client(), gateway.client()];
    const login = await register(gateway, enter('bob'));
    ann.send(...enter('ann'), `PRIVMSG ${room},bob${runs} :missed`, 'PING done');
    await ann.gets('PONG');
    bob.send(`NICK guest${runs}`, 'USER bob 0 * :bob', ...login, 'PING done');
    await bob.gets('PONG');
    expect(bob.texts()).toEqual(['missed', 'missed']);
    expect(bob.lines.join()).toMatch(/ 903 .* NICK .* JOIN .*missed/);
  }));

test('others cannot pile up lines for a client that does not read', () =>
  withGateway([], async (gateway, enter) => {
    const [ann, bob] = [gateway.client(), gateway.client(false)];
    bob.send('CAP REQ setname', 'CAP END', ...enter('bob'));
    await bob.gets(' 366 ');
    ann.send(...enter('ann'), ...Array(1000).fill('SETNAME '.padEnd(480, 'x')), 'PING done');
    await ann.gets('PONG');
    expect(bob.lines.join('').length).toBeLessThan(257 * 1024);
  }));

test('long tags are not repeated with each part of a text', () =>
  withGateway([], async (gateway, enter, room) => {
    const ann = gateway.client();
    ann.send('CAP REQ :message-tags echo-message', 'CAP END', ...enter('ann'));
    const part = `@batch=x PRIVMSG ${room} :part`;
    for (const tag of ['+short', '+long='.padEnd(3000, 'x')])
      ann.send(`@${tag} BATCH +x draft/multiline ${room}`, part, part, part, 'BATCH -x');
    ann.send('PING done');
    await ann.gets('PONG');
    expect(ann.lines.join().match(/\+short|\+long/g)).toEqual(['+short', '+short', '+short', '+long']);
  }));

test('a line outlives any number of updates', () =>
  withGateway([], async (gateway) => {
    const ann = gateway.client();
    ann.send('PING x');
    gateway.howWorkersEnd = 'replaced';
    for (let count = 0; count < 6; count += 1) gateway.restart();
    expect(ann.lines).toEqual([]);
    await ann.gets('PONG');
  }));

test('guesses at the password of the gateway are slowed down', () =>
  withGateway([], async (gateway, enter) => {
    gateway.password = 'sesame';
    gateway.restart();
    const guessers = Array.from({ length: 10 }, () => gateway.client());
    for (const guesser of guessers) guesser.send('PASS barley', ...enter('eve'));
    await until(
      'all but one are refused',
      () => guessers.filter(({ lines }) => lines.join().includes(' 464 ')).length === 9,
    );
    await gateway.ring(1000);
    await Promise.all(guessers.map((guesser) => guesser.gets(' 464 ')));
    expect(guessers.filter(({ lines }) => lines.join().includes('Too many tries'))).toHaveLength(4);
    const ann = gateway.client();
    ann.send('PASS sesame', ...enter('ann'));
    await gateway.ring(2000);
    await ann.gets(' 001 ');
  }));

test('long lists come whole, in several replies', () =>
  withGateway([], async (gateway, enter, room) => {
    const ann = gateway.client();
    const names = Array.from({ length: 25 }, (_, at) => `${at + 10}`.padEnd(24, 'x'));
    ann.send(...enter('ann'), ...names.flatMap((name) => [`JOIN #${name}`, `MONITOR + ${name}`]));
    ann.send(`PART ${room}`, 'MONITOR L', `WHOIS ann${runs}`);
    await ann.gets(' 318 ');
    for (const code of [' 732 ', ' 319 ']) {
      const replies = ann.lines.filter((line) => line.includes(code));
      expect(replies.join().match(/\d+x+/g)).toEqual(names);
    }
  }));

test('a client that only listens costs no saved state, and what it has got does not come again', () =>
  withGateway([], async (gateway, enter, room) => {
    const [ann, bob, again] = [gateway.client(), gateway.client(), gateway.client()];
    await bob.does(...enter('bob'));
    await ann.does(...enter('ann'));
    await bob.does();
    const steps = jest.spyOn(gateway.front, 'onSteps');
    const said: string[] = [];
    const stepOfLine = async (text: string) => {
      said.push(text);
      await ann.does(`PRIVMSG ${room} :${text}`);
      await bob.gets(text);
      return steps.mock.calls.flat(2).findLast(({ lines }) => lines.some((line) => line.endsWith(`:${text}`)));
    };
    const first = await stepOfLine('first');
    // The news that Bob is online may have come only now. The step after it has the state.
    const step = first?.state === undefined ? first : await stepOfLine('next');
    expect([step?.state, step?.progress?.length]).toEqual([undefined, 4]);
    gateway.restart();
    await ann.does(`PRIVMSG #other${runs} :nothing`);
    await bob.does();
    bob.close(true);
    await ann.does(`PRIVMSG ${room} :second`);
    again.send(...enter('bob'));
    await again.gets('second');
    expect([bob.texts(), again.texts()]).toEqual([said, ['second']]);
  }));

test('what a client has confirmed does not come again while its broken link is still open', () =>
  withGateway([], async (gateway, enter, room) => {
    const login = await register(gateway, enter('bob'));
    const [ann, bob, again] = [gateway.client(), gateway.client(), gateway.client()];
    await bob.does(...login, 'CAP END', ...enter('bob'));
    await ann.does(...enter('ann'), `PRIVMSG ${room} :first`);
    await bob.gets('first');
    // Without waiting five seconds for the gateway's question.
    const [own] = [
      ...(gateway.worker as unknown as { connections: Map<number, Connection> }).connections.values(),
    ].filter(({ account }) => account !== '');
    // The gateway asks only about lines that the front has reported as written, which is a moment after Bob has them.
    await until('the gateway asks', () => [0, 1e9].some((nowMs) => own?.receipts.tick(nowMs, () => 'token')));
    await bob.does('PONG token');
    await ann.does(`PRIVMSG ${room} :second`);
    await again.does(...login, 'CAP END', ...enter('bob'));
    expect(again.texts()).toEqual(['second']);
  }));
