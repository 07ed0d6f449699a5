/** Tests the whole life cycle of an IRC connection, on a real cluster. */
import type { Connection } from '../../../../src/gateway/irc/connection';
import { until } from '../../../support/harness/until';
import { register, runs, withGateway } from '../test-gateway';

test('IRC posts, batches and other commands that carry a `label` tag get their replies in order', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
    await ann.does('CAP REQ :echo-message labeled-response batch', 'CAP END', ...enter('ann'));
    await bob.does(...enter('bob'));
    const said = Array.from({ length: 8 }, (_, number) => String(number));
    for (const text of said) {
      bob.send(`BATCH +x draft/multiline ${room}`, `@batch=x PRIVMSG ${room} :b${text}`);
      await ann.does(`@label=l${text} PRIVMSG ${room} :a${text}`);
      expect(ann.texts()).toContain(`a${text}`);
      bob.send('BATCH -x');
    }
    await Promise.all([ann.gets(':b7'), bob.gets(':a7')]);
    const of = (who: string) => said.map((text) => who + text);
    expect(bob.texts()).toEqual(of('a'));
    for (const who of 'ab') expect(ann.texts().filter((text) => text.startsWith(who))).toEqual(of(who));
    expect(ann.lines.flatMap((line) => /label=(\w+)/.exec(line)?.[1] ?? [])).toEqual(of('l'));
  }));

test('the error for a refused IRC batch and the MOTD reply both carry the `label` tag of their command', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    await ann.does('CAP REQ :labeled-response batch', 'CAP END', ...enter('ann'));
    const [refusal] = await ann.does(`@label=a BATCH +x draft/multiline ${room}`, '@batch=x PRIVMSG #other :text');
    const [motd] = await ann.does('@label=b MOTD');
    expect([refusal, motd]).toEqual([
      expect.stringMatching(/^@label=a \S+ FAIL /),
      expect.stringMatching(/^@label=b \S+ BATCH /),
    ]);
  }));

test('the echo of a long labeled message is sent as a multiline batch that is nested in the labeled batch', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    await ann.does('CAP REQ :echo-message labeled-response batch draft/multiline', 'CAP END', ...enter('ann'));
    const lines = await ann.does(`@label=a ${`PRIVMSG ${room},#none :`.padEnd(510, 'x')}`);
    const [, inner] = /BATCH \+(\w+) draft\/multiline/.exec(lines.join()) ?? [];
    const tags = lines.filter((line) => line.includes('PRIVMSG')).map((line) => line.split(' ')[0]);
    expect(tags).toEqual([`@batch=${inner}`, `@batch=${inner}`]);
  }));

test('the last messages that an IRC client sends before it disconnects are posted', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const script = gateway.client();
    await ann.does(...enter('ann'));
    script.send(...enter('script'), `PRIVMSG ${room} :the backup is done`);
    script.close(true);
    await ann.gets('the backup is done');
    await until('the gateway has let it go', () => gateway.connections.size === 1);
  }));

test.each([
  ['the client has confirmed the earlier messages with a PONG', true, ['later']],
  ['the client has not answered the last PING', false, ['before', 'later']],
])(
  'a gateway shutdown finishes the posts that it has accepted, and after the restart an IRC client is resent only unconfirmed messages (%s)',
  (_, answers, texts) =>
    withGateway(async (gateway, enter, room) => {
      const login = [...(await register(gateway, enter('bob'))), 'CAP END', ...enter('bob')];
      const ann = gateway.client();
      const bob = gateway.client();
      await bob.does(...login);
      await ann.does(...enter('ann'), `PRIVMSG ${room} :before`);
      await bob.gets('before');
      const closed = gateway.connections.close();
      await ann.gets('PING restart');
      ann.send(`PRIVMSG ${room} :later`, 'PONG restart');
      if (answers) bob.send('PONG restart');
      await ann.gets('*closed');
      if (!answers) await gateway.fire(2000);
      await closed;
      for (const { lines } of [ann, bob, gateway.client()])
        expect(lines.slice(-2)).toEqual([expect.stringMatching(/ERROR .*reconnect in a moment/), '*closed']);
      gateway.restart();
      const again = gateway.client();
      await again.does(...login);
      expect(again.texts()).toEqual(texts);
    }),
);

test('a message that an IRC client missed during a shutdown is replayed, even if the client posted after it', () =>
  withGateway(async (gateway, enter, room) => {
    const login = [...(await register(gateway, enter('bob'))), 'CAP END', ...enter('bob')];
    const ann = gateway.client();
    const bob = gateway.client();
    await bob.does(...login);
    await ann.does(...enter('ann'));
    const closed = gateway.connections.close();
    await ann.does(`PRIVMSG ${room} :unseen`);
    await bob.does(`PRIVMSG ${room} :own`);
    for (const client of [ann, bob]) client.send('PONG restart');
    await closed;
    gateway.restart();
    const again = gateway.client();
    await again.does(...login);
    expect([bob.texts(), again.texts()[0]]).toEqual([[], 'unseen']);
  }));

test('after a gateway crash, a logged-in IRC client is sent all messages that it had not confirmed', () =>
  withGateway(async (gateway, enter, room) => {
    const login = [...(await register(gateway, enter('bob'))), 'CAP END', ...enter('bob')];
    await gateway.client().does(...login);
    await gateway.client().does(...enter('ann'), `PRIVMSG ${room},bob${runs} :on its way`);
    gateway.restart();
    const again = gateway.client();
    await again.does(...login);
    expect(again.texts()).toEqual(['on its way', 'on its way']);
  }));

test.each([
  ['the last message was still in the send buffer', false, ['stuck', 'later']],
  ['the client had read the last message', true, ['later']],
])(
  'a reconnecting IRC client is resent only the messages that had not been written to its old socket (%s)',
  (_, isWritten, texts) =>
    withGateway(async (gateway, enter, room) => {
      const ann = gateway.client();
      const bob = gateway.client(isWritten);
      const again = gateway.client();
      bob.send(...enter('bob'));
      await bob.gets(' 366 ');
      ann.send(...enter('ann'), `PRIVMSG ${room} :stuck`);
      await bob.gets('stuck');
      bob.close(true);
      await until('he is gone', () => gateway.connections.size === 2);
      ann.send(`PRIVMSG ${room} :later`, 'PING done');
      await ann.gets('PONG');
      again.send(...enter('bob'));
      await again.gets('later');
      expect(again.texts()).toEqual(texts);
    }),
);

test('an invalid line gets an error reply, and is not relayed', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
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

test('an HTTP request cannot register as an IRC client by using an overlong URL', () =>
  withGateway(async (gateway, enter) => {
    const page = gateway.client();
    page.send(`POST /${'x'.repeat(600)} HTTP/1.1`, 'Host: 127.0.0.1', ...enter('page'), 'QUIT');
    await page.gets('*closed');
    expect(page.lines.join()).not.toContain(' 001 ');
  }));

test('IRC colour codes are stripped from every text, so that the chat does not refuse it', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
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

test('a direct message that arrives while its recipient is logging in is delivered', () =>
  withGateway(async (gateway, enter) => {
    const ann = gateway.client();
    const bob = gateway.client();
    bob.send(...(await register(gateway, enter('bob'))));
    await bob.gets(' 903 ');
    ann.send(...enter('ann'), `PRIVMSG bob${runs} :there you are`, 'LIST', 'PING done');
    await ann.gets('PONG');
    bob.send('CAP END', ...enter('bob'), 'PING done');
    await bob.gets('PONG');
    expect(bob.texts()).toEqual(['there you are']);
  }));

test('a client that logs in later gets its rooms and the messages that it missed', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
    const login = await register(gateway, enter('bob'));
    ann.send(...enter('ann'), `PRIVMSG ${room},bob${runs} :missed`, 'PING done');
    await ann.gets('PONG');
    bob.send(`NICK anonymous${runs}`, 'USER bob 0 * :bob', ...login, 'PING done');
    await bob.gets('PONG');
    expect(bob.texts()).toEqual(['missed', 'missed']);
    expect(bob.lines.join()).toMatch(/ 903 .* NICK .* JOIN .*missed/);
  }));

test('other users cannot make the send queue of an IRC client that does not read grow without limit', () =>
  withGateway(async (gateway, enter) => {
    const ann = gateway.client();
    const bob = gateway.client(false);
    bob.send('CAP REQ setname', 'CAP END', ...enter('bob'));
    await bob.gets(' 366 ');
    ann.send(...enter('ann'), ...Array(1000).fill('SETNAME '.padEnd(480, 'x')), 'PING done');
    await ann.gets('PONG');
    expect(bob.lines.join('').length).toBeLessThan(257 * 1024);
  }));

test('long IRC tags are not repeated on each line of a split message', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    ann.send('CAP REQ :message-tags echo-message', 'CAP END', ...enter('ann'));
    const part = `@batch=x PRIVMSG ${room} :part`;
    for (const tag of ['+short', '+long='.padEnd(3000, 'x')])
      ann.send(`@${tag} BATCH +x draft/multiline ${room}`, part, part, part, 'BATCH -x');
    ann.send('PING done');
    await ann.gets('PONG');
    expect(ann.lines.join().match(/\+short|\+long/g)).toEqual(['+short', '+short', '+short', '+long']);
  }));

test('guesses at a password are slowed down', () =>
  withGateway(async (gateway, enter) => {
    await register(gateway, enter('bob'));
    const guessers = Array.from({ length: 10 }, () => gateway.client());
    for (const guesser of guessers) guesser.send('PASS barley', ...enter('bob'));
    await until(
      'all but one are refused',
      () => guessers.filter(({ lines }) => lines.join().includes(' 464 ')).length === 9,
    );
    await gateway.fire(1000);
    await Promise.all(guessers.map((guesser) => guesser.gets(' 464 ')));
    expect(guessers.filter(({ lines }) => lines.join().includes('Too many tries'))).toHaveLength(4);
    const bob = gateway.client();
    bob.send('PASS sesame', ...enter('bob'));
    await gateway.fire(2000);
    await bob.gets(' 001 ');
  }));

test('long IRC lists are sent in full, split over several replies', () =>
  withGateway(async (gateway, enter, room) => {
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

test('messages that an IRC client has confirmed are not replayed on a new connection, even while its broken old connection is still open', () =>
  withGateway(async (gateway, enter, room) => {
    const login = await register(gateway, enter('bob'));
    const ann = gateway.client();
    const bob = gateway.client();
    const again = gateway.client();
    await bob.does(...login, 'CAP END', ...enter('bob'));
    await ann.does(...enter('ann'), `PRIVMSG ${room} :first`);
    await bob.gets('first');
    // Trigger the gateway's PING by hand, instead of waiting five seconds for it.
    const { entries } = gateway.connections as unknown as { entries: Set<{ handler: Connection }> };
    const own = Array.from(entries, ({ handler }) => handler).find(({ account }) => account !== '');
    // The gateway pings only after its socket has reported the messages as written, which is slightly after the client has them.
    await until('the gateway asks', () => [0, 1e9].some((nowMs) => own?.receipts.tick(nowMs, () => 'token')));
    await bob.does('PONG token');
    await ann.does(`PRIVMSG ${room} :second`);
    await again.does(...login, 'CAP END', ...enter('bob'));
    expect(again.texts()).toEqual(['second']);
  }));
