import { readFileSync } from 'node:fs';
import path from 'node:path';
import { sentence } from '../../src/web/notice-text';

test.each([
  ['you have no such device; /devices lists them', 'You have no such device.'],
  [
    'bob belongs to somebody else; for a new link to the same person: synod people recover bob',
    'bob belongs to somebody else.',
  ],
  ['the name #ops is taken; choose another one', 'The name #ops is taken; choose another one.'],
  [
    'a room that new people start in (/autojoin) cannot be private',
    'A room that new people start in cannot be private.',
  ],
  ['you joined #ops: /join ops shows it', 'You joined #ops.'],
  ['the name is not valid; use a-z and _.:/-', 'The name is not valid; use a-z and _.:/-'],
  ['there is no #anm. Did you mean ann?', 'There is no #anm. Did you mean ann?'],
  ['the topic is now https://example.org/plan', 'The topic is now https://example.org/plan'],
])('a notice becomes a sentence without hints about commands: %s', (notice, expected) => {
  expect(sentence(notice)).toBe(expected);
});

test('hints about commands are kept for a user who types commands', () => {
  expect(sentence('you are not in ops; /join ops', true)).toBe('You are not in ops; /join ops');
});

test('no refusal text mentions a slash command or CLI command once the web app has formatted it', () => {
  const source = readFileSync(path.join(__dirname, '../../src/chat/refusal-texts.ts'), 'utf8');
  const refusals = [...source.replace(/\/\*\*.*?\*\//gs, '').matchAll(/(['"`])(.+?)\1/g)].map(([, , text = '']) =>
    text.replace(/\$\{.*?\}/g, 'x'),
  );
  const namesCommand = (text: string) => /[ (]\/[a-z]|synod [a-z]/.test(text);
  expect(refusals.filter(namesCommand).length).toBeGreaterThan(15);
  expect(refusals.map((text) => sentence(text)).filter(namesCommand)).toEqual([]);
});
