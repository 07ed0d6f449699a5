/** Input, output and exit status of --plain and --json, against a model of a cluster. */
import { PassThrough, Readable, Writable } from 'node:stream';
import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { Client } from '../../../../src/client/session/client';
import type { ErrorEvent } from '../../../../src/client/session/events';
import { ClientSession } from '../../../../src/client/session/session';
import { thisMachine } from '../../../../src/lib/machine';
import { keyText } from '../../../../src/lib/signer';
import { jsonFormat, plainFormat } from '../../../../src/terminal/headless/formats';
import { type HeadlessOptions, runHeadless } from '../../../../src/terminal/headless/headless';
import { person, personKey } from '../../../support/people';
import { CLUSTER, ModelTransport } from '../../client/session/model-transport';
import { LIMITS } from '../../client/session/script';

interface Ended {
  readonly status: number;
  readonly out: string;
  readonly complaints: readonly string[];
}

// No timeout expires unless a test advances the clock. The model cluster answers through setImmediate, which stays real.
beforeEach(() => jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] }));
afterEach(() => jest.useRealTimers());

/** Runs the event loop until the client and the model have done everything that needs no timer. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 50; turn += 1) await new Promise(setImmediate);
}

/** Advances the clock until the condition holds, but only while nothing else is left to do. */
async function until(holds: () => boolean): Promise<void> {
  for (await settle(); !holds(); await settle()) jest.advanceTimersByTime(50);
}

/** Like `run`, for a client that has to wait for a timeout. */
async function runOut(...args: Parameters<typeof run>): Promise<Ended> {
  let hasEnded = false;
  const running = run(...args).finally(() => {
    hasEnded = true;
  });
  await until(() => hasEnded);
  return running;
}

/** Runs the headless client on this input until it exits. */
async function run(
  input: string | Uint8Array | Readable,
  settings: Partial<HeadlessOptions> = {},
  model = new ModelTransport(),
): Promise<Ended> {
  let out = '';
  const complaints: string[] = [];
  const status = await runHeadless({
    endpoints: ['tcp://127.0.0.1:7300'],
    cluster: CLUSTER,
    nick: 'alice',
    signer: person(1),
    device: 'laptop',
    history: 0,
    limits: LIMITS,
    transport: model.transport,
    machine: thisMachine,
    room: 'lobby',
    format: plainFormat(0),
    input: input instanceof Readable ? input : Readable.from([Buffer.from(input)]),
    output: new Writable({
      write(chunk, _, done) {
        out += chunk;
        done();
      },
    }),
    complain: (line) => complaints.push(line),
    commands: true,
    stay: false,
    timeoutMs: 300,
    connectTimeoutMs: 300,
    ...settings,
  });
  return { status, out, complaints };
}

function said(model: ModelTransport): readonly string[] {
  return model.cluster.events.filter(({ kind }) => kind === 'message').map(({ room, text }) => `${room}: ${text}`);
}

function errorsIn(out: string): readonly ErrorEvent[] {
  return out
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter(({ type }) => type === 'error');
}

describe('invalid input', () => {
  test.each([
    ['x'.repeat(501), 'line 2: the text has 501 bytes, at most 500 are allowed'],
    ['/me', 'line 2: /me needs TEXT'],
    ['/parley', 'line 2: there is no command /parley; /help lists the commands; to post it as text, begin with //'],
    ['/theme dark', 'line 2: there is no /set here: set notify in config.json'],
    ['/RETRY all', 'line 2: there is no /retry here: send the failed message again yourself'],
    ['/leave attic', 'line 2: you are not in attic; /join it first'],
  ])('such as the line %.20s gives an error with its line number, and exit status 1', async (line, expected) => {
    const model = new ModelTransport();
    const { status, complaints } = await run(`one\n${line}\n\nthree\n`, {}, model);
    expect(status).toBe(1);
    expect(complaints).toEqual([expected]);
    expect(said(model)).toEqual(['lobby: one', 'lobby: three']);
  });

  test('JSON input with a byte order mark and CRLF is posted like clean input', async () => {
    const input = `\ufeff${JSON.stringify({ type: 'post', room: 'lobby', text: 'one' })}\r\n`;
    const model = new ModelTransport();
    const { status } = await run(input, { format: jsonFormat }, model);
    expect([status, said(model)]).toEqual([0, ['lobby: one']]);
  });

  test('a line that is not UTF-8 is reported, with exit status 65', async () => {
    const { status, complaints } = await run(Buffer.from([0x61, 0x0a, 0xff, 0x0a]));
    expect(status).toBe(65);
    expect(complaints).toEqual(['line 2: a line that is not UTF-8 was not sent']);
  });

  test('--json emits an error event with the line number and ID, and a summary on exit', async () => {
    const messages = [{ type: 'post', room: 'attic', text: 'x', id: 'a' }, { type: 'post' }];
    const input = messages.map((message) => `${JSON.stringify(message)}\n`).join('');
    const { status, out, complaints } = await run(input, { format: jsonFormat });
    expect(status).toBe(1);
    expect(errorsIn(out)).toMatchObject([
      { code: 'bad-input', line: 2 },
      { code: 'not-in-room', line: 1, id: 'a' },
    ]);
    expect(complaints).toEqual(['line 1: you are not in attic; /join it first (and 1 more before)']);
  });

  test('the exit status is 0 if no line is refused', async () => {
    expect(await run('one\ntwo\n')).toMatchObject({ status: 0, complaints: [] });
  });
});

describe('lines from a pipe', () => {
  const lines = ['/retain 1m', '/usr/bin/env', '// a comment', '/quit', '/me waves', '', '  /join dev', '/'];
  const text = lines.filter((line) => line !== '').map((line) => `lobby: ${line}`);

  test('are posted as text even if they look like slash commands, and a hint says so once', async () => {
    for (const format of [plainFormat(0), jsonFormat]) {
      const model = new ModelTransport();
      const { status, complaints } = await run(`/etc\n${lines.join('\n')}\n`, { commands: false, format }, model);
      expect([status, said(model)]).toEqual([0, ['lobby: /etc', ...text]]);
      const note = 'line 2 was posted as text; to run such lines as commands, use --commands';
      expect(complaints).toEqual([note]);
    }
  });

  test('may be JSON objects', async () => {
    const model = new ModelTransport();
    const objects = [
      { type: 'post', text: '/quit' },
      { type: 'command', text: '/join dev' },
      { type: 'post', text: '/me', room: 'dev' },
    ];
    const input = objects.map((object) => `${JSON.stringify(object)}\n`).join('');
    expect(await run(input, { commands: false, format: jsonFormat }, model)).toMatchObject({
      status: 0,
      complaints: [],
    });
    expect(said(model)).toEqual(['lobby: /quit', 'dev: /me']);
  });
});

test("a typed /delete-room deletes the room's messages only after it is entered a second time as confirmation", async () => {
  const model = new ModelTransport();
  const { cluster } = model;
  cluster.apply({ type: 'access', rules: { ...OPEN_TO_ALL, firstAdmin: keyText(person(1).key) } });
  const input = Object.assign(new PassThrough(), { isTTY: true });
  const told: string[] = [];
  const complain = (line: string) => told.push(line);
  const ended = run(input, { complain, limits: { ...LIMITS, queue: 1000 } }, model);
  const isDeleted = () => cluster.chat.roomsByKey.get('lobby')?.isDeleted === true;
  const steps: readonly (readonly [string, () => boolean])[] = [
    ['line\n'.repeat(300), () => said(model).length === 300],
    ['/delete-room', () => told.length === 1],
    ['one more', () => said(model).length === 301],
    ['/delete-room', () => told.length === 2],
    ['/delete-room', isDeleted],
  ];
  for (const [line, isDone] of steps) {
    expect(isDeleted()).toBe(false);
    input.write(`${line}\n`);
    await until(isDone);
  }
  input.end();
  expect((await ended).status).toBe(0);
  const requested = /^this would delete .*30\d messages.*Nothing was changed: enter it again to confirm$/;
  expect(told).toEqual([expect.stringMatching(requested), expect.stringMatching(requested)]);
});

test('at a terminal, /cluster acknowledge sends only the disk events that it has listed', async () => {
  const input = Object.assign(new PassThrough(), { isTTY: true });
  const ended = run(input);
  await settle();
  const sendQuery = jest.spyOn(Client.prototype, 'sendQuery').mockReturnValue();
  const post = jest.spyOn(ClientSession.prototype, 'post').mockReturnValue([]);
  const hear = (event: object) => Reflect.get(Client.prototype, 'emit').call(sendQuery.mock.contexts[0], event);
  const enter = () => input.write('/cluster acknowledge\n') && settle();
  try {
    await enter();
    expect(post).not.toHaveBeenCalled();
    hear({ type: 'answer', what: 'health', args: {}, rows: [{ lastBackup: 0, alerts: ['Incident: one.'] }] });
    await enter();
    expect(post.mock.calls.map(([command]) => command)).toEqual([
      { type: 'acknowledge-incident', shown: 'Incident: one.' },
    ]);
  } finally {
    jest.restoreAllMocks();
    input.end();
  }
  expect((await ended).status).toBe(0);
});

test('input lines are still posted to a renamed room, even if another room takes its old name', async () => {
  const model = new ModelTransport();
  const input = new PassThrough();
  const ended = run(input, { room: 'old' }, model);
  input.write('one\n/rename new\n');
  await until(() => model.cluster.events.some(({ kind }) => kind === 'renamed'));
  input.end('two\n/create old\nthree\n');
  const { status, out } = await ended;
  expect([status, out.match(/#\w+ <alice> \w+/g)]).toEqual([
    0,
    ['#old <alice> one', '#new <alice> two', '#old <alice> three'],
  ]);
});

describe('when the server does not confirm a post in time, the headless client', () => {
  const stuck = () => Object.assign(new ModelTransport(), { commits: false });

  test.each([
    ['', 'could not join #lobby in 0.3 s'],
    ['one\n', '1 post was not confirmed in 0.3 s'],
    ['one\n/topic tea\ntwo\n', '2 posts were not confirmed in 0.3 s'],
  ])('exits with status 75 and says what timed out, for the input %j', async (input, expected) => {
    expect(await runOut(input, {}, stuck())).toMatchObject({ status: 75, complaints: [expected] });
  });

  test('emits an error event for the post, which says whether the post was sent', async () => {
    const { out } = await runOut('{"type":"post","id":"a","text":"x"}\n', { format: jsonFormat }, stuck());
    expect(errorsIn(out)).toMatchObject([
      { code: 'unconfirmed', message: '1 post was not confirmed in 0.3 s' },
      { code: 'unconfirmed', message: 'not sent', id: 'a', line: 1 },
    ]);
  });

  test('still reports the unconfirmed post after SIGINT, and exits with status 130', async () => {
    const input = new PassThrough();
    input.write('{"type":"post","id":"a","text":"x"}\n');
    const running = runOut(input, { format: jsonFormat, timeoutMs: 60_000, connectTimeoutMs: 60_000 }, stuck());
    await settle();
    process.emit('SIGINT');
    const { status, out } = await running;
    expect(status).toBe(130);
    expect(errorsIn(out)).toMatchObject([{ code: 'unconfirmed', id: 'a' }]);
  });
});

describe('a user who types into --plain', () => {
  test('is told where their input goes after /query and /join', async () => {
    const typed = Object.assign(Readable.from([Buffer.from('/query bob\n/join lobby\n')]), { isTTY: true });
    const { status, out } = await run(typed);
    expect(status).toBe(0);
    expect(out).toContain('-- what you type goes to @bob now\n-- what you type goes to #lobby now\n');
  });

  test('gets one notification for a burst of messages, and none for messages of ignored people', async () => {
    const model = new ModelTransport(4);
    await run('', { nick: 'bob', signer: person(2) }, model);
    const input = new PassThrough();
    let notifications = 0;
    const notify = () => {
      notifications += 1;
    };
    const running = run(input, { notify }, model);
    input.write('/ignore bob\nalice says alice\n');
    while (said(model).length === 0) await new Promise(setImmediate);
    for (const [at, nick] of ['bob', 'zoe'].entries())
      await run('alice: hi\n@Alice, ho\n', { nick, signer: person(2 + at) }, model);
    input.end();
    const { status, out } = await running;
    expect(status).toBe(0);
    expect(out).toContain('-- ignored: bob\n');
    expect(out).not.toMatch(/<bob>|bob has/);
    expect(out).toContain('<zoe> @Alice, ho\n');
    expect(notifications).toBe(1);
  });
});

describe('a headless client that reaches no server', () => {
  test('exits with status 69 if no balancer answers', async () => {
    const model = Object.assign(new ModelTransport(), { answers: false });
    const { status, complaints } = await runOut('hi\n', {}, model);
    expect(status).toBe(69);
    expect(complaints).toEqual(['no server reachable: nothing answers at tcp://127.0.0.1:7300 in 0.3 s']);
  });

  test.each([
    [0, 69, 'no server reachable: the balancer at tcp://127.0.0.1:7300 found no available server in 0.3 s'],
    [1, 75, '1 post was not confirmed in 0.6 s'],
  ])('says why it timed out when %i of 3 servers are connected', async (connected, expected, complaint) => {
    const wait = { type: 'wait', reason: 'starting', connected, needed: 3 } as const;
    const { status, complaints } = await runOut(
      'hi\n',
      { timeoutMs: 600 },
      Object.assign(new ModelTransport(), { wait }),
    );
    expect(status).toBe(expected);
    expect(complaints).toEqual([complaint]);
  });
});

test('a headless client exits with status 1 and an explanation if the nick is taken', async () => {
  const model = new ModelTransport(2);
  const input = new PassThrough();
  const first = run(input, { stay: true }, model);
  await settle();
  const second = { format: jsonFormat, signer: person(2) };
  const { status, out, complaints } = await run('{"type":"post","text":"x"}\n', second, model);
  expect(status).toBe(1);
  expect(complaints).toEqual(['the username alice belongs to somebody else']);
  expect(errorsIn(out).map(({ code }) => code)).toEqual(['nick-in-use', 'unconfirmed']);
  input.end('/quit\n');
  expect(await first).toMatchObject({ status: 0 });
});

test('using a second username on the same device creates a separate account with its own key', async () => {
  const model = new ModelTransport(3);
  const { chat } = model.cluster;
  expect(await run('one\n', {}, model)).toMatchObject({ status: 0 });
  for (const text of ['two', 'three']) {
    const bob = { nick: 'bob', named: true, otherSigner: () => person(2) };
    expect(await run(`${text}\n`, bob, model)).toMatchObject({ status: 0, complaints: [] });
  }
  expect(said(model)).toEqual(['lobby: one', 'lobby: two', 'lobby: three']);
  expect(Array.from(chat.people.values(), ({ key, nick }) => [key, nick])).toEqual([
    [personKey(1), 'alice'],
    [personKey(2), 'bob'],
  ]);
});

test('only rooms that this client has joined are printed, and each of their messages once', async () => {
  const model = new ModelTransport(2);
  const inputs = [new PassThrough(), new PassThrough()] as const;
  const windows = inputs.map((input) => run(input, { history: 2 }, model));
  const post = async (input: PassThrough, text: string) => {
    input.write(`${text}\n`);
    while (!said(model).some((line) => text.endsWith(line.replace(/^.*: /, '')))) await new Promise(setImmediate);
  };
  await post(inputs[0], '/join attic\none');
  await post(inputs[0], 'two');
  await post(inputs[0], 'three');
  await post(inputs[1], 'hello');
  await post(inputs[1], '/join attic\nfour');
  for (const input of inputs) input.end();
  const printed = (await Promise.all(windows)).map(({ out }) => out.match(/#\w+ <.*/g));
  expect(printed).toEqual([
    ['one', 'two', 'three', 'hello', 'four'].map((text) => `#${text === 'hello' ? 'lobby' : 'attic'} <alice> ${text}`),
    ['#lobby <alice> hello', '#attic <alice> two', '#attic <alice> three', '#attic <alice> four'],
  ]);
});

describe('/join', () => {
  test('sends later lines to the new room, and never to the previous room if it is refused', async () => {
    const model = new ModelTransport();
    const input = new PassThrough();
    const running = run(input, {}, model);
    input.write('/join attic\nin the attic\n/join !\nnowhere\n');
    await settle();
    input.end('still nowhere\n/join attic\nin the attic again\n');
    const { status, complaints } = await running;
    expect(status).toBe(1);
    expect(said(model)).toEqual(['attic: in the attic', 'attic: in the attic again']);
    expect(complaints).toEqual([3, 4, 5].map((line) => expect.stringMatching(`^line ${line}: `)));
  });
});

describe('when writing to standard output fails', () => {
  function failing(code: string): Writable {
    return new Writable({
      write: (_chunk, _encoding, done) => done(Object.assign(new Error(`${code}: no`), { code })),
    });
  }

  test.each([
    ['ENOSPC', 74, ['standard output cannot be written: ENOSPC: no']],
    ['EPIPE', 0, []],
  ])('with the error %s, the input is still posted and the session is closed', async (code, expected, complaints) => {
    const model = new ModelTransport();
    const ended = await run('one\n', { output: failing(code) }, model);
    expect(ended).toMatchObject({ status: expected, complaints });
    expect(said(model)).toEqual(['lobby: one']);
    expect(model.cluster.chat.sessions.size).toBe(0);
  });
});

test.each([0, 2])(
  "with a history of %d messages, the user's post is printed even if its confirmation arrives before the client has read the log",
  async (history) => {
    const model = new ModelTransport(2);
    await run('first\nsecond\n', {}, model);
    model.losesReads = true;
    const running = runOut('third\n', { history, timeoutMs: 60_000 }, model);
    while (said(model).length < 3) await settle();
    model.losesReads = false;
    expect((await running).out.match(/first|second|third/g)).toEqual(['first', 'second', 'third'].slice(2 - history));
  },
);

test('a post does not time out if its confirmation is delayed only because standard output is read slowly', async () => {
  const model = new ModelTransport();
  const output = new PassThrough({ highWaterMark: 1 });
  model.commits = false;
  const running = run('one\n', { output }, model);
  await settle();
  jest.advanceTimersByTime(400);
  model.commits = true;
  output.resume();
  model.pump(0);
  expect(await running).toMatchObject({ status: 0, complaints: [] });
});
