/** Parsing of the positions, times and links that /goto accepts. */
import fc from 'fast-check';
import { linkedRoom, linkTo, parseLink, parsePlace } from '../../../../src/client/text/history-location';

/** The current time in these tests: 09:10 in the local time zone. */
const NOW = new Date(2026, 10, 23, 9, 10).getTime();
const at = (...parts: [number, number, number, number?, number?, number?]) => new Date(...parts).getTime();

test.each([
  ['1042', { type: 'position', position: 1042 }],
  ['#12', { type: 'index', index: 12 }],
  ['synod://lobby/1042', { type: 'position', position: 1042, room: 'lobby' }],
  ['synod://%40bob/7', { type: 'position', position: 7, room: '@bob' }],
  ['09:05', { type: 'time', time: at(2026, 10, 23, 9, 5) }],
  ['9:05:30', { type: 'time', time: at(2026, 10, 23, 9, 5, 30) }],
  ['14:05', { type: 'time', time: at(2026, 10, 22, 14, 5) }],
  ['today', { type: 'time', time: at(2026, 10, 23) }],
  ['Yesterday', { type: 'time', time: at(2026, 10, 22) }],
  ['yesterday 14:05', { type: 'time', time: at(2026, 10, 22, 14, 5) }],
  ['2026-02-28', { type: 'time', time: at(2026, 1, 28) }],
  ['2026-02-28 23:59', { type: 'time', time: at(2026, 1, 28, 23, 59) }],
])('/goto accepts %s as a message number, position, link or time', (text, place) => {
  expect(parsePlace(text, NOW)).toEqual(place);
});

test.each([
  '',
  '0',
  '#0',
  '-1',
  'tomorrow',
  '25:00',
  '12:60',
  '2026-02-30',
  '2026-13-01',
  'synod://lobby/0',
  'synod://lobby',
  'synod://%E0/1',
  '1e3',
  '1 2',
  'yesterday14:05',
])('/goto rejects the invalid target "%s"', (text) => {
  expect(parsePlace(text, NOW)).toBeUndefined();
});

test('a message link parses back to its room and position, for any room name', async () => {
  const name = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 40 }).filter((room) => room.isWellFormed());
  await fc.assert(
    fc.property(name, fc.integer({ min: 1, max: 10 ** 15 - 1 }), (room, position) => {
      // A link to a message in a conversation contains the nicks of both participants.
      const named = room.replace(/^@/, 'ann+');
      expect(parsePlace(linkTo(room, position, 'ann'), NOW)).toEqual({ type: 'position', position, room: named });
    }),
    { examples: [['@ ', 1]] },
  );
});

test('a link to a direct message resolves for both participants of the conversation, and for nobody else', () => {
  const room = parseLink(linkTo('@bob', 7, 'ann'))?.room ?? '';
  expect(['Ann', 'bob', 'eve'].map((nick) => linkedRoom(room, nick))).toEqual(['@bob', '@ann', undefined]);
});
