/** The chat window on a real terminal, with a real cluster behind it whose servers die. */
import { ChatWindow, F2 } from '../support/harness/chat-window';
import { Cluster } from '../support/harness/cluster';

jest.setTimeout(240_000);

/** Messages posted before the window opens. Paging back must show them all. */
const EARLIER = 10_000;
/** The outage that the window reports may be off by one heartbeat interval, and by the rounding to hundredths of a second. */
const BEAT_MS = 250;
const ROUNDING_MS = 10;
const PAGE_UP = '\u001b[5~';

/** Matches a confirmed message (one without a pending mark) below a heading with this nick and a time. */
const confirmed = (nick: string, text: string) =>
  new RegExp(`(?:\\d:\\d\\d +${nick}|${nick} +\\d\\d:\\d\\d)(?:.*\n(?= {3}))*? {3,}${text}`);

let cluster: Cluster | undefined;
const windows: ChatWindow[] = [];
afterEach(async () => {
  await Promise.all(windows.splice(0).map((window) => window.dispose()));
  await cluster?.stop();
  cluster = undefined;
});

async function started(): Promise<Cluster> {
  cluster = await Cluster.start();
  return cluster;
}

/** Opens a window in the lobby. */
async function at(running: Cluster, nick: string, rows = 24, columns = 80): Promise<ChatWindow> {
  const window = new ChatWindow({ config: running.config, folder: running.folder, nick, rows, columns });
  windows.push(window);
  await window.until(new RegExp(`-- ${nick} has joined`));
  return window;
}

function timesOf(window: ChatWindow, text: string): number {
  return window.text.split(text).length - 1;
}

test('two users keep chatting when the server of one is killed, and the outage is reported', async () => {
  const running = await started();
  // Wide enough that the outage notice fits into one row.
  const alice = await at(running, 'alice', 24, 150);
  const bob = await at(running, 'bob');
  alice.say('good morning');
  await bob.until(confirmed('alice', 'good morning'));
  const server = await alice.server();
  // The server is frozen before Alice posts, so her message has to be resent to the next server.
  const stoppingMs = performance.now();
  await running.signal(`server ${server}`, 'SIGSTOP');
  const stoppedMs = performance.now();
  alice.say('between two servers');
  await alice.until(/… between two servers/);
  const killingMs = performance.now();
  await running.signal(`server ${server}`, 'SIGKILL');
  const outage = new RegExp(
    `-- reconnected after (\\d+\\.\\d\\d) s \\(server ${server} failed\\); nothing lost, 1 sent again`,
  );
  const tookMs = 1000 * Number(await alice.until(outage));
  expect(tookMs).toBeGreaterThanOrEqual(killingMs - stoppedMs - ROUNDING_MS);
  expect(tookMs).toBeLessThanOrEqual(performance.now() - stoppingMs + BEAT_MS + ROUNDING_MS);
  await alice.until(confirmed('alice', 'between two servers'));
  await bob.until(confirmed('alice', 'between two servers'));
  alice.say('still here');
  await bob.until(confirmed('alice', 'still here'));
  await alice.until(confirmed('alice', 'still here'));
  for (const text of ['good morning', 'between two servers', 'still here']) expect(timesOf(bob, text)).toBe(1);
  alice.write(F2);
  await alice.until(new RegExp(`server (?!${server})\\d .*, you`));
  alice.write(F2);
  expect(await alice.quit()).toBe(0);
});

test('the window reports a lost majority at once, and posts typed meanwhile are sent when it is back', async () => {
  const running = await started();
  const alice = await at(running, 'alice');
  const bob = await at(running, 'bob');
  const left = await alice.server();
  const killed = running.serverIds.filter((id) => id !== left);
  for (const id of killed) await running.signal(`server ${id}`, 'SIGKILL');
  await Promise.all([alice, bob].map((window) => window.until(/Reconnecting\. Your messages will be sent\./)));
  // Bob's server was killed. The only remaining server cannot open a session for him without a majority, but it still reports the cluster's
  // status.
  for (const window of [alice, bob]) {
    window.write(F2);
    await window.until(/posting has stopped|(no majority|no server available) for \d+ s/);
    window.write(F2);
  }
  // Alice's server is up and receives her post. Bob has no server, so his post stays unsent.
  alice.say('said meanwhile');
  await alice.until(/… said meanwhile/);
  bob.say('kept meanwhile');
  await bob.until(/◦ kept meanwhile/);
  for (const id of killed) running.startServer(id);
  await bob.until(confirmed('alice', 'said meanwhile'));
  await alice.until(confirmed('alice', 'said meanwhile'));
  await alice.until(confirmed('bob', 'kept meanwhile'));
  await bob.until(confirmed('bob', 'kept meanwhile'));
  for (const text of ['said meanwhile', 'kept meanwhile']) {
    expect([timesOf(alice, text), timesOf(bob, text)]).toEqual([1, 1]);
  }
});

test('a row with emoji that replaces a longer text leaves none of that text on the emulated screen', async () => {
  cluster = await Cluster.start({ servers: 1 });
  // With the members' pane beside it, the old text is overwritten with blanks, and not erased to the end of the row.
  const alice = await at(cluster, 'alice', 24, 110);
  alice.say('shipped after a very long wait for a green build');
  await alice.until(/alice {3}shipped .* green build/);
  alice.say('/edit 🎉 🚀 done');
  await alice.until(/ done \(edited\) +│/);
});

test(`PgUp scrolls back through all ${EARLIER} earlier messages, and shows each once`, async () => {
  const running = await started();
  const poster = running.client('poster');
  await poster.joined();
  for (let index = 1; index <= EARLIER; index += 1) poster.post(String(index), `line ${index}.`);
  await poster.allAcked();
  const alice = await at(running, 'alice', 50);
  const seen = new Set<number>();
  await alice.until(new RegExp(`line ${EARLIER}\\.`));
  while (!seen.has(1)) {
    // Wait until the "loading earlier" notice has gone, because the rows at the top of the screen change when the messages arrive.
    await alice.until(/^(?!.*loading earlier)/s);
    const before = Math.min(...note(alice, seen));
    if (before === 1) break;
    alice.write(PAGE_UP);
    await alice.until(new RegExp(`line ${before - 1}\\.`));
  }
  expect(seen.size).toBe(EARLIER);
});

/** Records the numbers of the messages on screen, which must be consecutive. */
function note(window: ChatWindow, seen: Set<number>): readonly number[] {
  const numbers = [...window.text.matchAll(/line (\d+)\./g)].map(([, number]) => Number(number));
  expect(numbers).toEqual(numbers.map((_, at) => (numbers[0] ?? 0) + at));
  for (const number of numbers) seen.add(number);
  return numbers;
}
