import type { MessageEvent } from '../../../../src/client/session/events';
import { inboxLines } from '../../../../src/client/text/events';
import { ignoresAllIn, isIgnored } from '../../../../src/client/text/relevance';
import { inboxEvent, message } from '../events';

const ignored = ['Troll', 'Ωμέγα', 'Strauß'].map((nick, at) => ({ nick, person: at + 1 }));

test('an ignored person stays ignored under any nick, and an earlier holder of their nick is not ignored', () => {
  expect(isIgnored(ignored, message({ nick: 'angel', author: 1 }))).toBe(true);
  expect(isIgnored(ignored, message({ nick: 'Troll', author: 9 }))).toBe(false);
});

test('a conversation with an ignored person is recognized by its name, whatever the letter case', () => {
  const nicks = ['TROLL', 'ΩΜΈΓΑ', 'strauss', 'trol', 'alice', ''];
  expect(nicks.filter((nick) => ignoresAllIn(ignored, `@${nick}`))).toEqual(nicks.slice(0, 3));
});

test('the inbox does not quote an ignored person who began a thread', () => {
  const root = {
    type: 'message',
    room: 'lobby',
    index: 7,
    nick: 'Troll',
    author: 1,
    text: 'rude',
    time: 0,
  } as MessageEvent;
  const threads = [{ room: 'lobby', root, unread: 2 }];
  expect(inboxLines(inboxEvent({ threads }), ignored).join()).toContain('message 7: 2 unread');
});
