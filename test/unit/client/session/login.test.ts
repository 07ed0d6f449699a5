/** Tests which requests a session includes in its login, and which it sends only after the server's welcome message (ADR 76). */
import { eventsIn, groupsIn, NONCE, requestsIn, Script, statesIn } from './script';

const JOIN = { type: 'join', room: 'lobby' } as const;

/** Assigns the client to a server that supports the `login` request, and returns the login that the client sends. */
function challenge(script: Script) {
  script.deaf = true;
  script.assigned(1).look();
  return requestsIn(script.says({ type: 'login-challenge', nonce: NONCE, unused: false }).look(), 'login')[0];
}

test('a new session sends its joins and its read request with the login, and repeats neither after the welcome', () => {
  const script = new Script().command(JOIN);
  expect(challenge(script)).toMatchObject({ after: undefined, groups: { length: 1 } });
  const effects = script.welcome({ position: 5 }).page({ after: 5, through: 5, live: true }).look();
  expect([requestsIn(effects, 'read'), groupsIn(effects), statesIn(effects)]).toEqual([[], [], ['online 1']]);
});

test("a post is not sent before the server's welcome, so that it can be cancelled until then", () => {
  const script = new Script().command(JOIN).post('hello');
  expect(challenge(script)?.groups).toEqual([]);
  expect(groupsIn(script.welcome().look())).toMatchObject([{ texts: ['join', 'hello'] }]);
});

test('a resumed session sends its position with the login, but no command', () => {
  const script = new Script().online(5).command(JOIN).flush();
  expect(challenge(script)).toMatchObject({ after: 5, groups: [] });
  expect(groupsIn(script.welcome({ position: 9 }).look())).toHaveLength(1);
});

test('if the events and outcomes that answer a login are lost, the session requests them again', () => {
  const script = new Script().command(JOIN);
  challenge(script);
  const effects = script.welcome({ position: 5 }).pass(5000).look();
  expect([requestsIn(effects, 'read'), groupsIn(effects)]).toMatchObject([[{ after: 5 }], [{ firstSeq: 1 }]]);
});

test('if a server of 0.4.0 refuses `prelogin`, the session falls back to separate requests without an error', () => {
  const script = new Script().command(JOIN);
  script.deaf = true;
  script.assigned(1).says({ type: 'error', id: 0, seq: 0, code: 'bad-request', message: 'unknown kind' });
  const effects = script.says({ type: 'challenge', nonce: NONCE }).welcome().look();
  expect([requestsIn(effects, 'open').length, requestsIn(effects, 'read').length, groupsIn(effects).length]).toEqual([
    1, 1, 1,
  ]);
  expect(eventsIn(effects, 'error')).toEqual([]);
});
