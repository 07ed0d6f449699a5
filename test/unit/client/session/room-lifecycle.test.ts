/** Tests how the session and the UI model handle a renamed or deleted room, against a model of a cluster. */

import { type Command, toGroupCommands } from '../../../../src/chat/api/commands';
import { Client } from '../../../../src/client/session/client';
import type { ClientEvent } from '../../../../src/client/session/events';
import { thisMachine } from '../../../../src/lib/machine';
import { type Effect, passToSession } from '../../../../src/ui/effects';
import { until } from '../../../support/harness/until';
import { person, personKey, sessionId } from '../../../support/people';
import { Story } from '../../terminal/window-model';
import { CLUSTER, ModelTransport } from './model-transport';
import { LIMITS } from './script';

const say = (room: string, text: string): Command => ({ type: 'say', room, text, kind: 'message' });
const rename = (room: string, name: string): Command => ({ type: 'rename-room', room, name });

let client: Client;
afterEach(() => client.dispose());

/** Bob has created #old and posted there. Alice is in that room too. Her client shows #lobby, and has a draft in #old. */
async function withBob(onlyJoined: boolean) {
  const model = new ModelTransport();
  const { cluster } = model;
  const story = new Story();
  const events: ClientEvent[] = [];
  const session = sessionId(2, 1);
  const who = { session, key: personKey(2), device: '', code: '', nick: 'bob', named: true, anonymous: false };
  const nothing = { position: 0, epoch: '', settled: 0 };
  cluster.apply({ type: 'open', ...who, server: 1, assignment: 'bob', resume: false, ...nothing });
  let firstSeq = 1;
  const bobDoes = (...commands: readonly Command[]) => {
    cluster.apply({ type: 'group', session, firstSeq, settled: 0, commands: toGroupCommands(commands) });
    firstSeq += commands.length;
    model.pump(0);
  };
  const joins = (room: string) =>
    new Promise<void>((resolve) => {
      onJoin = resolve;
      client.post({ type: 'join', room });
    });
  let onJoin = () => {};
  client = new Client({
    ...{ endpoints: ['tcp://127.0.0.1:7300'], cluster: CLUSTER, nick: 'alice', signer: person(1), device: 'laptop' },
    ...{ history: 0, limits: LIMITS, transport: model.transport, machine: thisMachine, onlyJoined },
    onEvent: (event) => {
      events.push(event);
      story.hear(event);
      if (event.type === 'room-event' && event.event === 'join') onJoin();
    },
  });
  await joins('lobby');
  bobDoes({ type: 'join', room: 'old' });
  await joins('old');
  story.press('M-2').type('a draft').press('M-1');
  bobDoes(say('old', 'one'));
  const told = () => events.flatMap((event) => (event.type === 'message' ? [`${event.room} ${event.text}`] : []));
  const untilTold = (line: string) => until(line, () => told().includes(line));
  await untilTold('old one');

  const meanwhile = (alice: string, ...commands: readonly Command[]) => {
    if (alice === 'offline') cluster.wait(0);
    bobDoes(...commands);
    cluster.serveAll();
    model.pump(0);
  };
  const troubles = () => events.filter(({ type }) => type === 'error' || type === 'discontinuity');
  const applied = jest.spyOn(cluster, 'apply').mock.calls;
  const reads = () =>
    applied
      .flatMap(([entry]) => (entry.type === 'group' ? [...entry.commands] : []))
      .flatMap((command) => (command.type === 'read' ? [`${command.room} ${command.index}`] : []));
  return { reads, story, events, joins, bobDoes, meanwhile, told, untilTold, troubles };
}

describe.each([
  ['online', false],
  ['online', true],
  ['offline', false],
  ['offline', true],
])('for a user who is %s while a room changes (client option onlyJoined: %s),', (alice, onlyJoined) => {
  test('a renamed room keeps its place, messages, draft and unread count', async () => {
    const { story, events, bobDoes, meanwhile, told, untilTold, troubles } = await withBob(onlyJoined);
    meanwhile(alice, say('old', 'two'), rename('old', 'next'), say('next', 'three'), rename('next', 'new'));
    await untilTold('next three');
    bobDoes(say('new', 'four'));
    await untilTold('new four');
    if (alice === 'offline')
      expect(events.findLast(({ type }) => type === 'welcome')).toMatchObject({ rooms: ['lobby', 'new'] });
    expect([told(), troubles()]).toEqual([['old one', 'old two', 'next three', 'new four'], []]);
    expect(client.state.roomNames).toEqual(['lobby', 'new']);
    expect(story.rooms).toMatchObject([{ name: 'lobby' }, { name: 'new', draft: 'a draft', unread: 4 }]);
    expect(textsIn(story)).toEqual(['one', 'two', 'three', 'four']);
  });

  test.each([
    ['deleted', { type: 'delete-room', room: 'old', confirmed: true }, []],
    ['renamed', rename('old', 'new'), ['new']],
  ] as const)('a new room that reuses the name of a %s room starts empty', async (_, end, left) => {
    const { story, joins, bobDoes, meanwhile, untilTold, troubles, reads } = await withBob(onlyJoined);
    client.markRead('old', 2);
    meanwhile(alice, say('old', 'two'), end, { type: 'join', room: 'old', create: true });
    await until('it is closed', () => story.rooms.every(({ name }) => name !== 'old'));
    expect(client.state.roomNames).toEqual(['lobby', ...left]);
    await joins('old');
    story.press('M-1');
    bobDoes(say('old', 'anew'));
    await untilTold('old anew');
    expect([textsIn(story), troubles()]).toEqual([['anew'], []]);
    expect(story.rooms.at(-1)).toMatchObject({ name: 'old', draft: '', unread: 1 });
    client.markRead('old', 1);
    client.close();
    await until('it is read', () => reads().at(-1) === `${story.rooms.at(-1)?.id} 1`);
  });
});

describe('while the user is offline', () => {
  const enter = (story: Story, text: string) => {
    story.effects();
    for (const effect of story.enter(text).effects()) passToSession(client, effect as Effect, story.chat);
  };

  test('a queued post goes to the room in which it was written, even if two rooms swap names', async () => {
    const { story, bobDoes, joins, meanwhile, untilTold, troubles } = await withBob(false);
    bobDoes({ type: 'join', room: 'other' });
    await joins('other');
    enter(story.press('M-3'), 'secret');
    meanwhile('offline', rename('old', 'spare'), rename('other', 'old'), rename('spare', 'other'));
    await untilTold('old secret');
    expect(story.rooms).toMatchObject([{}, { name: 'other', draft: 'a draft' }, { name: 'old', echoes: [] }]);
    expect([textsIn(story), troubles()]).toEqual([['secret'], []]);
  });

  test('a queued direct message reaches its recipient, even if they change their nick', async () => {
    const { story, bobDoes, meanwhile, untilTold } = await withBob(false);
    bobDoes({ type: 'say', room: '@alice', text: 'hi', kind: 'message' });
    await untilTold('@bob hi');
    enter(story.press('M-3'), 'secret');
    meanwhile('offline', { type: 'nick', nick: 'rob' });
    await untilTold('@rob secret');
    expect([story.current, textsIn(story)]).toEqual(['@rob', ['hi', 'secret']]);
  });
});

/** The messages of the last room. */
function textsIn({ rooms }: Story): readonly string[] {
  return [...(rooms.at(-1)?.entries ?? [])].flatMap((entry) => (entry.type === 'message' ? [entry.text] : []));
}
