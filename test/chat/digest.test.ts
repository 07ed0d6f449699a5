import fc from 'fast-check';
import { Digest } from '../../src/chat/digest';
import { OLDEST_VERSION, PROTOCOL_VERSION } from '../../src/protocol/wire/frames';
import { ALICE, World } from './world';

test('nothing that stays in the state depends on the text of a message, only on its length', () => {
  const saying = (text: string) => {
    const world = World.withTwo();
    world.say(ALICE, 'lobby', text);
    world.does(ALICE, { type: 'direct', nick: 'bob', text, kind: 'message' }, { type: 'leave', room: 'lobby', text });
    return [world.state.digest(), world.state.fullDigest()];
  };
  expect(saying('PIN 1234')).toEqual(saying('PIN 5678'));
  expect(saying('PIN 1234')[0]).not.toBe(saying('PIN 12345')[0]);
});

test('the end of an upgrade from 0.2.0 hides differences in the wording of refusals, and no others', () => {
  const upgraded = (room: string, nick: string) => {
    const world = new World({}, OLDEST_VERSION);
    world.open(ALICE, nick);
    world.say(ALICE, room, 'refused, and the refusal names the room');
    const before = world.state.digest();
    world.apply({ type: 'version', version: PROTOCOL_VERSION });
    return { before, after: world.state.digest() };
  };
  const first = upgraded('one', 'alice');
  expect(upgraded('two', 'alice').before).not.toBe(first.before);
  expect(upgraded('two', 'alice').after).toBe(first.after);
  expect(upgraded('one', 'alicia').after).not.toBe(first.after);
});

test('bytes that differ in one place or in length have different digests', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary-ascii', minLength: 1, maxLength: 40 }), fc.nat(), (text, place) => {
      const at = place % text.length;
      const changed = text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ 1) + text.slice(at + 1);
      const digests = [text, changed, `${text}\0`, text.slice(0, -1)].map((each) =>
        new Digest().bytes(Buffer.from(each)).hex(),
      );
      expect(new Set(digests).size).toBe(4);
    }),
  );
});
