/** Tests a client whose user changed their nick on another device while this client was offline. */
import { idOfRoom } from '../rows';
import { eventsIn, message, ownJoin, Script, SESSION } from './script';

const OTHER = 'dddddddddddddddd';
const FOO = { nick: 'foo', position: 5 };

test("after a nick change on another device, replayed events under the old nick still count as the user's own", () => {
  const script = new Script().online().deliver(ownJoin(1, 0));
  script.assigned(2, 'moved').look();
  const welcomed = script
    .welcome({ ...FOO, rooms: [{ id: idOfRoom('lobby'), name: 'lobby', messages: 1, read: 0 }] })
    .look();
  expect(eventsIn(welcomed, 'welcome')).toMatchObject([{ nick: 'alice' }]);
  const events = [
    message(2, 0, { kind: 'leave', nick: 'alice', session: OTHER, text: '' }),
    ownJoin(4, 1, 'lobby', OTHER),
    message(5, 1, { kind: 'nick', nick: 'alice', session: OTHER, text: 'foo' }),
  ];
  const read = script.page({ after: 1, through: 5, live: true, events }).look();
  expect(eventsIn(read, 'room-event').map(({ event, nick, text }) => [event, nick, text])).toEqual([
    ['leave', 'alice', ''],
    ['join', 'alice', ''],
    ['nick', 'alice', 'foo'],
  ]);
  expect(eventsIn(read, 'discontinuity')).toEqual([]);
  expect(script.session.nick).toBe('foo');
});

test('a user in no room learns of a nick change on another device after catching up', () => {
  const script = new Script().online();
  script.assigned(2, 'moved').welcome(FOO).look();
  const read = script.page({ after: 0, through: 5, live: true }).look();
  expect(eventsIn(read, 'room-event')).toMatchObject([{ room: '', event: 'nick', nick: 'alice', text: 'foo' }]);
  expect(script.session.nick).toBe('foo');
});

test("a nick change that is logged after login overrides the nick in the server's welcome message", () => {
  const script = new Script().online().deliver(ownJoin(1, 0));
  script.assigned(2, 'moved').welcome(FOO);
  const events = [
    message(5, 1, { kind: 'nick', nick: 'alice', session: OTHER, text: 'foo' }),
    message(6, 1, { kind: 'nick', nick: 'foo', author: 1, session: OTHER, text: 'bar' }),
  ];
  script.page({ after: 1, through: 6, live: true, events });
  expect(script.session.nick).toBe('bar');
});

test('a user who was in no room when their nick changed learns of it from their next join', () => {
  const script = new Script().online();
  script.look();
  const joined = message(12, 0, { kind: 'join', session: SESSION, nick: 'ally', text: '' });
  const events = script
    .deliver(joined)
    .look()
    .flatMap((effect) => (effect.type === 'event' ? [effect.event] : []));
  expect(events).toMatchObject([
    { type: 'room-event', event: 'nick', nick: 'alice', text: 'ally', room: '' },
    { type: 'room-event', event: 'join', nick: 'ally' },
  ]);
  expect(script.session.nick).toBe('ally');
});
