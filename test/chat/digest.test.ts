import fc from 'fast-check';
import { Digest } from '../../src/chat/state/digest';
import { fullDigest } from './full-digest';
import { ALICE, World } from './world';

test("the state's digest depends on a message's length, but not on its text", () => {
  const saying = (text: string) => {
    const world = World.withTwo();
    world.say(ALICE, 'lobby', text);
    world.does(ALICE, { type: 'direct', nick: 'bob', text, kind: 'message' }, { type: 'leave', room: 'lobby', text });
    return [world.state.digest(), fullDigest(world.state)];
  };
  expect(saying('PIN 1234')).toEqual(saying('PIN 5678'));
  expect(saying('PIN 1234')[0]).not.toBe(saying('PIN 12345')[0]);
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
