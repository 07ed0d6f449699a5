/** Tests what a server sends to bots and webhooks, and how it acknowledges the replies of an event consumer. */
import type { AnswerCommand, Command } from '../../../../src/chat/api/commands';
import { eventsOf } from '../../../../src/chat/values/events';
import type { ClientRequest } from '../../../../src/protocol/wire/client';
import { hashOfCode } from '../../../../src/protocol/wire/proof';
import { searchRequest } from '../../store/search/in-memory';
import { ServerHarness, say } from '../harness';

const ANN = 1;
const PROGRAM = 2;

/**
 * Ann is in the rooms #lobby and #garden. Her bot or webhook is only in #lobby. It watches Ann's presence, and has requested all
 * events from the start of the log.
 */
function scene(type: 'add-bot' | 'add-webhook'): ServerHarness {
  const server = new ServerHarness();
  const code = hashOfCode('token');
  server.enter(ANN, ANN, 'ann');
  server.submit(ANN, ANN, 2, [
    { type, nick: 'program', room: 'lobby', renew: false, code },
    { type: 'join', room: 'garden' },
    say('tulip before'),
    say('tulip elsewhere', 'garden'),
  ]);
  server.assign(PROGRAM);
  server.open(PROGRAM, PROGRAM, '', { code: 'token' });
  server.request(PROGRAM, { type: 'read', after: 0, watched: ['ann'] });
  return server;
}

function talk(server: ServerHarness): void {
  server.submit(ANN, ANN, 6, [say('tulip after'), say('tulip elsewhere', 'garden'), { type: 'away', text: 'lunch' }]);
  server.request(ANN, { type: 'typing', room: 'garden', on: true });
  server.pass(500);
}

const queriesAbout = (room: string): readonly ClientRequest[] => [
  { type: 'history', id: 1, room, before: 0, limit: 10 },
  { ...searchRequest('tulip'), room },
  { type: 'query', id: 1, what: 'names', args: { room } },
  { type: 'place', id: 1, room, time: 1, position: 0 },
];

const toProgram = ({ told }: ServerHarness) =>
  told.filter(({ assignments }) => assignments.includes(PROGRAM)).map(({ message }) => message);
const textsTo = (server: ServerHarness) =>
  toProgram(server).flatMap((message) =>
    message.type === 'page' || message.type === 'deliver' || message.type === 'found'
      ? eventsOf(message.runs).flatMap(({ text }) => text || [])
      : [],
  );

test('a webhook is told the outcomes of its posts, and nothing else', () => {
  const server = scene('add-webhook');
  talk(server);
  server.request(ANN, { type: 'typing', room: 'lobby', on: true });
  server.submit(PROGRAM, PROGRAM, 1, [say('disk full')]);
  server.pass(500);
  for (const query of [...queriesAbout('lobby'), { type: 'query', id: 1, what: 'people', args: {} } as const])
    server.request(PROGRAM, query);
  expect(toProgram(server).map((one) => (one.type === 'error' ? one.code : one.type))).toEqual([
    'challenge',
    'welcome',
    'page',
    'acks',
    ...new Array(5).fill('not-allowed'),
  ]);
  expect(server.toldTo(PROGRAM, 'page')).toMatchObject([{ live: true, runs: [] }]);
});

test('a bot receives no messages, typing notices or query results from a room that it is not in', () => {
  const server = scene('add-bot');
  talk(server);
  for (const query of queriesAbout('garden')) server.request(PROGRAM, query);
  server.request(PROGRAM, searchRequest('tulip'));
  expect([server.toldTo(PROGRAM, 'error').length, server.toldTo(PROGRAM, 'typing')]).toEqual([4, []]);
  expect(textsTo(server)).toEqual(['tulip before', 'tulip after', 'tulip after', 'tulip before']);
});

describe('the replies that a bot submits through an event consumer', () => {
  function consuming() {
    const server = scene('add-bot');
    server.submit(PROGRAM, PROGRAM, 1, [{ type: 'add-consumer', name: 'main' }]);
    const { position } = server.core.status();
    server.submit(ANN, ANN, 6, new Array(10).fill(say('work')));
    const step = (nth: number, ...answers: readonly Command[]): Command => ({
      type: 'advance',
      consumer: 'main',
      from: position + nth,
      to: position + nth + 1,
      answers: answers as AnswerCommand[],
    });
    return { server, step };
  }

  test('do not make the server acknowledge sequence numbers that the client has not sent', () => {
    const { server, step } = consuming();
    server.submit(PROGRAM, PROGRAM, 2, [step(0, say('a'), say('b')), step(1)]);
    const confirmed = server
      .acked(PROGRAM, PROGRAM)
      .flatMap(({ firstSeq, count }) => Array.from({ length: count }, (_, at) => firstSeq + at));
    expect(new Set(confirmed)).toEqual(new Set([1, 2, 3]));
  });

  test('are delivered to the bot only after the error message, if the server has refused one of them', () => {
    const { server, step } = consuming();
    server.submit(PROGRAM, PROGRAM, 2, [step(0, say('a'), say('b', 'garden'))]);
    expect(toProgram(server).slice(-2)).toMatchObject([
      { type: 'failed', seq: 2, code: 'not-in-room' },
      { type: 'deliver' },
    ]);
  });

  test('are subject to the same limit on message lookups (such as for edits) as commands that are sent separately', () => {
    const { server, step } = consuming();
    server.submit(PROGRAM, PROGRAM, 2, new Array(9).fill(say('mine')));
    const edits = (nth: number) => new Array(16).fill({ type: 'edit', room: 'lobby', index: 12 + nth, text: 'new' });
    server.submit(
      PROGRAM,
      PROGRAM,
      11,
      Array.from({ length: 9 }, (_, nth) => step(nth, ...edits(nth))),
    );
    server.pass(1000);
    expect(server.toldTo(PROGRAM, 'failed')).toMatchObject([
      { seq: 19, message: expect.stringContaining('try again') },
    ]);
  });
});
