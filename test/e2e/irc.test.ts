/** Tests IRC clients against the gateways of a real cluster, while servers, the balancer and the gateway fail. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { connect } from 'node:tls';
import { Cluster, synod } from '../support/harness/cluster';
import { ircAccount } from '../support/harness/irc-account';
import { IrcClient } from '../support/harness/irc-client';
import { testWith } from '../support/harness/programs';
import { until } from '../support/harness/until';

let cluster: Cluster;
const clients: IrcClient[] = [];

beforeAll(async () => {
  cluster = await Cluster.create();
  cluster.configure((config) => {
    Object.assign(config.people, { anonymousUsers: true });
  });
  cluster.startAll();
  await cluster.untilServing();
}, 120_000);
afterAll(() => cluster.stop());
afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await cluster.signal('gateway', 'SIGTERM');
});

function client(nick: string, ...setup: readonly string[]): IrcClient {
  const made = new IrcClient(nick, setup);
  clients.push(made);
  return made;
}

/** Makes an account, and logs in with it. */
async function member(port: number, nick: string, ...setup: readonly string[]): Promise<IrcClient> {
  return client(nick, `PASS ${await ircAccount(cluster.config, nick)}`, ...setup).enter(port);
}

/** Lets each client post `count` messages in turn, while a fault happens. */
async function talk(
  people: readonly IrcClient[],
  room: string,
  from: number,
  count: number,
  meanwhile: () => Promise<unknown>,
) {
  const during = meanwhile();
  for (let number = from; number < from + count; number += 1) {
    people[number % people.length]?.send(`PRIVMSG ${room} :line ${number}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  await during;
}

test('three clients lose nothing while the leader and the balancer die, and the gateway restarts', async () => {
  const port = await cluster.startGateway();
  const people = await Promise.all(
    ['anna', 'ben', 'cleo'].map((nick) => member(port, nick, 'CAP REQ echo-message', 'CAP END')),
  );
  for (const person of people) await person.does('JOIN #office');
  for (const person of people) await person.does();
  const [from] = people.map(({ lines }) => lines.length);
  expect(from).toBeGreaterThan(0);
  const before = people.map(({ lines }) => lines.length);

  await talk(people, '#office', 0, 60, async () => {
    const { leader } = await cluster.untilServing();
    await cluster.signal(`server ${leader}`, 'SIGKILL');
    cluster.startServer(leader);
  });
  await cluster.untilServing();
  await talk(people, '#office', 60, 60, async () => {
    await cluster.signal('balancer', 'SIGKILL');
    cluster.startBalancer();
  });
  for (const person of people) await person.untilHeard('#office', 120);
  const [heard = []] = people.map((person) => person.heard('#office'));
  expect([...heard].sort()).toEqual(Array.from({ length: 120 }, (_, number) => `line ${number}`).sort());
  for (const person of people) expect(person.heard('#office')).toEqual(heard);
  for (const [at, { lines }] of people.entries()) {
    expect(lines.slice(before[at]).filter((line) => / (?:QUIT|JOIN|PART|NICK|AWAY)\b/.test(line))).toEqual([]);
  }

  // Replace the gateway, and let one user post before the others have reconnected.
  for (const person of people) await person.does();
  await cluster.signal('gateway', 'SIGTERM');
  for (const person of people) await person.until(/ ERROR .*reconnect in a moment/);
  const next = await cluster.startGateway();
  const [anna, ben, cleo] = people as [IrcClient, IrcClient, IrcClient];
  await anna.enter(next);
  anna.send('PRIVMSG #office :line 120');
  await anna.until(/line 120$/);
  await Promise.all([ben.enter(next), cleo.enter(next)]);
  for (const person of [ben, cleo]) {
    await person.until(/line 120$/);
    expect(person.heard('#office').map((text) => text.replace(/^\[.*\] /, ''))).toEqual([...heard, 'line 120']);
  }
}, 180_000);

test('a client that reconnects gets exactly the messages that it missed, once', async () => {
  const port = await cluster.startGateway();
  const finn = await member(port, 'finn');
  await finn.does('JOIN #yard', 'PRIVMSG #yard :long ago');
  const ella = await member(port, 'ella');
  await ella.does('JOIN #yard', 'JOIN #porch');
  finn.send('PRIVMSG #yard :just now');
  await ella.until(/just now$/);
  ella.send('QUIT');
  await ella.until(/^\*closed/);

  const texts = Array.from({ length: 70 }, (_, number) => `secret ${number}`);
  await finn.does('JOIN #porch', 'PRIVMSG #porch :first', ...texts.map((text) => `PRIVMSG ella :${text}`));
  const from = ella.lines.length;
  await ella.enter(port);
  await ella.until(/secret 69$/, from);
  await ella.does();
  expect(
    ella.lines
      .slice(from)
      .filter((line) => / (?:PRIVMSG|NOTICE) /.test(line))
      .join('\n'),
  ).not.toMatch(/long ago|just now/);
  const heard = (room: string) => ella.heard(room).map((text) => text.replace(/^\[.*\] /, ''));
  expect([heard('#yard'), heard('#porch'), heard('ella')]).toEqual([['just now'], ['first'], texts]);
}, 120_000);

test('a nick change is announced once, however many rooms the user is in', async () => {
  const port = await cluster.startGateway();
  const gina = await member(port, 'gina');
  const hugo = await member(port, 'hugo');
  for (const one of [gina, hugo]) await one.does('JOIN #one,#two,#three');
  const told = await gina.does('NICK gigi');
  await hugo.until(/ NICK /);
  for (const lines of [told, await gina.does(), hugo.lines]) {
    const changes = lines.filter((line) => / NICK /.test(line));
    if (lines.length > 0 && changes.length > 0)
      expect(changes).toEqual([expect.stringMatching(/^:gina!gina@\w+\.synod NICK gigi$/)]);
  }
  // An IRC password must still work with the nick that the user had when the password was created.
  gina.send('QUIT');
  await gina.until(/^\*closed/);
  const again = await client('gigi', 'PASS gina:sesame').enter(port);
  expect(await again.until(/ JOIN /)).toMatch(/^:gigi!gigi@\w+\.synod JOIN /);
}, 120_000);

test('a client that posts without logging in is listed as anonymous', async () => {
  const port = await cluster.startGateway();
  const owner = await member(port, 'owner');
  await owner.does('JOIN #builds');
  const sender = await client('ci-4711').enter(port);
  sender.send('JOIN #builds', 'PRIVMSG #builds :passed');
  await owner.until(/^:ci-4711\S+ PRIVMSG #builds :passed$/);
  expect(await cluster.client('looker').command('/names', 'builds')).toMatchObject({
    rows: [
      { name: 'owner', anonymous: false },
      { name: 'ci-4711', anonymous: true },
    ],
  });
});

test('a gateway with another secret says that its key is refused, and exits with 78', async () => {
  await cluster.startGateway();
  const secret = path.join(cluster.folder, 'other.secret');
  const { status, stderr } = await synod(['gateway', '--config', cluster.config, '--port', '0', '--secret', secret]);
  expect([status, stderr]).toEqual([78, expect.stringMatching(/refuse this gateway's key; .*people\.gatewayKey to /)]);
});

test('a web page cannot post messages by sending an HTTP request to the IRC port', async () => {
  const port = await cluster.startGateway();
  const page = new IrcClient('page', ['POST / HTTP/1.1', 'Host: 127.0.0.1']);
  clients.push(page);
  await page.enter(port);
  expect(page.lines).toEqual([expect.stringContaining('this port is for IRC, not HTTP'), '*closed']);
}, 120_000);

test('IRC users with a password keep their account after disconnecting, and anonymous IRC users leave nothing behind', async () => {
  const port = await cluster.startGateway();
  await ircAccount(cluster.config, 'dora', 'open sesame');

  const login = (password: string) => Buffer.from(`\0dora\0${password}`).toString('base64');
  const wrong = await client('dora', 'CAP REQ sasl', 'AUTHENTICATE PLAIN', `AUTHENTICATE ${login('x')}`).enter(port);
  expect(wrong.lines.at(-1)).toContain(' 904 ');
  const dora = await client(
    'dora',
    'CAP REQ sasl',
    'AUTHENTICATE PLAIN',
    `AUTHENTICATE ${login('open sesame')}`,
    'CAP END',
  ).enter(port);
  const anonymous = await client('emil').enter(port);
  await dora.does('JOIN #yard');
  await anonymous.does('JOIN #yard');
  expect((await dora.does('WHOIS emil')).join('\n')).not.toContain(' 330 ');
  expect((await anonymous.does('WHOIS dora')).join('\n')).toContain(' 330 emil dora dora ');
  const impostor = await client('emil').enter(port);
  expect(impostor.lines.at(-1)).toContain(' 433 ');
  anonymous.send('QUIT :so long');
  expect(await dora.until(/ QUIT /)).toMatch(/^:emil!emil@\w+\.synod QUIT :so long$/);
  expect((await client('emil').enter(port)).lines.at(-1)).toContain(' 376 ');

  const jo = await client('jo').enter(port);
  jo.send('QUIT');
  await jo.until(/^\*closed/);
  const kim = await client('kim').enter(port);
  expect((await kim.does('NICK jo', 'WHOIS jo')).join('\n')).toMatch(/ 311 jo jo kim \w+\.synod \* kim/);

  // A user with an account stays in their rooms after disconnecting.
  dora.send('QUIT');
  await dora.until(/^\*closed/);
  const from = dora.lines.length;
  await dora.enter(port);
  expect(await dora.until(/ JOIN /, from)).toMatch(/^:dora!dora@\w+\.synod JOIN #yard$/);

  // A user with an account also stays in their rooms when they move to another gateway.
  const watcher = cluster.client('watcher', '--room', 'yard');
  await watcher.joined('yard');
  await cluster.signal('gateway', 'SIGTERM');
  const next = await cluster.startGateway();
  await dora.enter(next);
  await cluster.restartGateway('SIGKILL', () =>
    synod(['chat', '--plain', '--room', 'yard', '--config', cluster.config], 'after the crash\n'),
  );
  await dora.enter(next);
  await dora.until(/after the crash$/);
  await dora.does('PRIVMSG #yard :moved');
  await watcher.sees(['moved'], 'yard');
  expect(watcher.events.filter(({ nick, room }) => nick === 'dora' && room === 'yard').map(({ text }) => text)).toEqual(
    ['moved'],
  );
  expect(cluster.showLogs()).not.toContain('sesame');
}, 120_000);

testWith(['openssl'], 'an IRC connection stays open when the TLS certificate is replaced', async () => {
  const cert = path.join(cluster.folder, 'cert.pem');
  const key = path.join(cluster.folder, 'key.pem');
  const certify = (name: string) =>
    execFileSync(
      'openssl',
      [...'req -x509 -newkey ed25519 -nodes -subj'.split(' '), `/CN=${name}`, '-out', cert, '-keyout', key],
      { stdio: 'ignore' },
    );
  certify('first');
  const port = await cluster.startGateway('--tls-cert', cert, '--tls-key', key);
  const dial = () => connect({ port, host: '127.0.0.1', rejectUnauthorized: false });
  let got = '';
  const socket = dial().on('data', (chunk) => {
    got += chunk;
  });
  socket.write('NICK ida\r\nUSER ida 0 * :Ida\r\n');
  await until('she is in', () => got.includes(' 376 '));
  certify('second');
  process.kill(cluster.pidOf('gateway'), 'SIGHUP');
  await until('the new certificate is used', async () => {
    const next = dial();
    await once(next, 'secureConnect');
    const name = next.getPeerCertificate().subject.CN;
    next.destroy();
    return name === 'second';
  });
  socket.write('WHOIS ida\r\n');
  await until('she is still there', () => / 311 ida ida ida \w+\.synod \* Ida/.test(got));
  socket.destroy();
});
