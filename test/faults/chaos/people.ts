/** Simulated users who talk in #lobby through the terminal window, `--json`, IRC and HTTP. All that they do and see is recorded. */
import { randomUUID } from 'node:crypto';
import { openSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ChatWindow } from '../../support/harness/chat-window';
import { ircAccount } from '../../support/harness/irc-account';
import { IrcClient } from '../../support/harness/irc-client';
import { JsonClient } from '../../support/harness/json-client';
import type { Cluster } from './cluster';
import type { HistoryEvent } from './history';
import type { Programs } from './http';
import { untilNone } from './tools';

/** The simulated users, who together post about 17 times a second. Their intervals are primes, so that the order of posts keeps varying. */
const PEOPLE = [
  { nick: 'json1', enter: withJson, pauseMs: 293 },
  { nick: 'json2', enter: withJson, pauseMs: 331 },
  { nick: 'irc1', enter: withIrc, pauseMs: 487 },
  { nick: 'irc2', enter: withIrc, pauseMs: 503 },
  { nick: 'irc3', enter: withIrc, pauseMs: 523 },
  { nick: 'http1', enter: withHttp, pauseMs: 601 },
  { nick: 'http2', enter: withHttp, pauseMs: 647 },
  { nick: 'window1', enter: withWindow, pauseMs: 983 },
  { nick: 'window2', enter: withWindow, pauseMs: 1049 },
];
/** A person stops posting while this many posts are unacknowledged. */
const MAX_WAITING = 16;
/** Text that is appended to the posts of `--json` clients, so that the log grows fast enough to trigger snapshots and hit a full disk. */
const PADDING = ' and so on'.repeat(36);
const READ_LINES_MS = 250;
/** One in this many HTTP posts is resent despite its response, as if the response had been lost. */
const REPEATED_POSTS = 5;

export function withoutPadding(line: string): string {
  return line.replace(PADDING, '');
}

class Person {
  readonly waiting = new Set<string>();
  posts = 0;
  seen = 0;

  constructor(
    readonly nick: string,
    private readonly history: HistoryEvent[],
    readonly fail: (why: string) => void,
  ) {}

  post(say: Say): void {
    if (this.waiting.size >= MAX_WAITING) return;
    this.posts += 1;
    const text = `${this.nick}-${this.posts}.`;
    this.waiting.add(text);
    this.record('post', text);
    say(text);
  }

  ack(text: string): void {
    this.waiting.delete(text);
    this.record('ack', text);
  }

  saw(text: string): void {
    this.seen += 1;
    this.record('saw', withoutPadding(text));
  }

  private record(type: HistoryEvent['type'], text: string): void {
    this.history.push({ type, who: this.nick, text, atMs: Math.round(performance.now()) });
  }
}

type Say = (text: string) => void;

export class People {
  private readonly all: Person[] = [];
  private timers: NodeJS.Timeout[] = [];

  constructor(
    private readonly history: HistoryEvent[],
    private readonly fail: (why: string) => void,
  ) {}

  /** Connects all users, who start posting once everybody is in the room. */
  async start(cluster: Cluster, programs: Programs): Promise<void> {
    const talkers = [];
    for (const { nick, enter, pauseMs } of PEOPLE) {
      const person = new Person(nick, this.history, (why) => this.fail(`${nick}: ${why}`));
      this.all.push(person);
      talkers.push({ person, pauseMs, say: await enter(person, cluster, programs) });
    }
    this.timers = talkers.map(({ person, pauseMs, say }) => setInterval(() => person.post(say), pauseMs));
  }

  /** Waits until all posts so far are acknowledged, and everybody has seen at least that many messages. */
  untilServed(): Promise<void> {
    const posts = this.all.reduce((sum, person) => sum + person.posts, 0);
    const due = new Set(this.all.flatMap(({ waiting }) => [...waiting]));
    return untilNone(() =>
      this.all.flatMap(({ nick, waiting, seen }) => {
        const late = [...waiting].find((text) => due.has(text));
        if (late) return [`${late} is not acknowledged`];
        return seen < posts ? [`${nick} has seen ${seen} of ${posts} messages`] : [];
      }),
    );
  }

  stop(): void {
    for (const timer of this.timers) clearInterval(timer);
  }
}

async function withJson(person: Person, { config }: Cluster): Promise<Say> {
  const client = new JsonClient(config, person.nick);
  client.onEvent = (event) => {
    const { type, id, room, text, lost, doubled } = event;
    if (type === 'ack') person.ack(`${id}`);
    // Record only messages in #lobby. The user who happens to be the first admin also gets health notices as direct messages.
    else if (type === 'message' && room === 'lobby') person.saw(`${text}`);
    else if (type === 'error' || type === 'discontinuity' || lost || doubled) person.fail(JSON.stringify(event));
  };
  client.exited.then((end) => person.fail(`ended with ${end}: ${client.stderr}`));
  await client.joined();
  return (text) => client.post(text, text + PADDING);
}

/**
 * An IRC user, for whom the echo of a message is its acknowledgement. After a gateway crash the client reconnects, skips the replayed
 * messages that it has already seen, and resends those of its own that are missing from the replay.
 */
async function withIrc(person: Person, cluster: Cluster): Promise<Say> {
  const { config, gatewayPort } = cluster;
  const setup = [`PASS ${await ircAccount(config, person.nick)}`, 'CAP REQ :echo-message server-time', 'CAP END'];
  const client = await new IrcClient(person.nick, setup).enter(gatewayPort);
  await client.does('JOIN #lobby');
  const seen = new Set<string>();
  let isConnected = true;
  const say = (text: string) => isConnected && client.send(`PRIVMSG #lobby :${text}`);
  const reconnect = async () => {
    isConnected = false;
    // Reconnect only once the killed gateway has exited. Until then, its listening socket may still accept a connection and then reset it.
    await cluster.gatewayExit;
    await client.enter(gatewayPort);
    await client.does();
    isConnected = true;
    for (const text of person.waiting) say(text);
  };
  client.onLine = (line) => {
    if (line === '*closed' && isConnected) return void reconnect().catch(({ message }) => person.fail(message));
    if (/^(\*closed|(@\S+ )?:\S+ (ERROR|FAIL|[45]\d\d) )/.test(line)) person.fail(line);
    const [, nick, text] = /^@\S+ :([^!]+)\S* PRIVMSG #lobby :?(.*)$/.exec(line) ?? [];
    if (text === undefined || (!isConnected && seen.has(text))) return;
    seen.add(text);
    if (nick === person.nick) person.ack(text);
    person.saw(text);
  };
  return say;
}

/** A user of the HTTP API. Concurrent requests are not ordered, so each post waits for the answer to the previous one. */
async function withHttp(person: Person, _: Cluster, programs: Programs): Promise<Say> {
  const { client, position } = await programs.add(person.nick, 'lobby');
  const fail = (error: Error) => person.fail(error.message);
  const read = async () => {
    for await (const event of client.events(position)) {
      if (event.type === 'message') person.saw(`${event.text}`);
      else if (event.type === 'error' || event.type === 'discontinuity') person.fail(JSON.stringify(event));
    }
  };
  read().catch(fail);
  const post = async (text: string, isRepeated: boolean) => {
    const key = randomUUID();
    const send = () => client.post('post', { room: 'lobby', text }, key);
    const answer = await send();
    if (answer.status !== 200) throw new Error(`${text} got ${JSON.stringify(answer)}`);
    person.ack(text);
    const again = isRepeated ? await send() : answer;
    if (!isDeepStrictEqual(again, answer)) throw new Error(`${text} got ${JSON.stringify([answer, again])}`);
  };
  let last = Promise.resolve();
  return (text) => {
    const isRepeated = person.posts % REPEATED_POSTS === 0;
    last = last.then(() => post(text, isRepeated)).catch(fail);
  };
}

/**
 * A user of the terminal window. A message counts as acknowledged once it is on screen without a pending mark. Messages can scroll past
 * between two frames, so they are also written to a file as the window receives them (window-messages.js).
 */
async function withWindow(person: Person, { config, folder }: Cluster): Promise<Say> {
  const { nick, waiting } = person;
  const preload = path.join(__dirname, 'window-messages.js');
  const window = new ChatWindow({ config, folder, nick, columns: 60, rows: 24, preload });
  window.end.then((status) => person.fail(`ended with ${status}:\n${window.text}`));
  await window.until(new RegExp(`${nick} has joined`));
  // Read the screen only at the escape sequence that restores the cursor, which ends each redraw. A half-drawn line could mix two messages.
  window.terminal.parser.registerEscHandler({ final: '8' }, () => {
    const screen = window.text;
    for (const text of waiting) if (screen.includes(`  ${nick}: ${text}`)) person.ack(text);
    if (/✗|MESSAGES MISSING/.test(screen)) person.fail(`the window shows\n${screen}`);
    return false;
  });
  follow(path.join(folder, `home-${nick}`, 'lines'), (text) => {
    if (waiting.has(text)) person.ack(text);
    person.saw(text);
  });
  return (text) => window.say(text);
}

function follow(name: string, onLine: (line: string) => void): void {
  const file = openSync(name, 'a+');
  let rest = '';
  setInterval(() => {
    const lines = (rest + readFileSync(file, 'utf8')).split('\n');
    rest = lines.pop() ?? '';
    lines.forEach(onLine);
  }, READ_LINES_MS);
}
