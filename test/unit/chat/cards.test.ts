/** Messages that consist of cards, in the replicated state. */

import type { Command } from '../../../src/chat/api/commands';
import { withoutErased } from '../../../src/chat/api/scrub';
import { type Card, textOfCards } from '../../../src/chat/values/cards';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { storedDetails } from '../../../src/chat/values/notified';
import { HOOK, monitored, urgencies } from './monitor';
import { BOT, post } from './on-call';
import { verdicts, type World } from './world';

const posting = (cards: readonly Card[], urgent = false): Command => ({
  type: 'post-cards',
  room: 'lobby',
  cards,
  urgent,
});

const FULL: Card = {
  color: 'red',
  title: 'Build failed',
  url: 'https://ci.example.org/7',
  text: 'ask @bob',
  fields: [{ name: 'Branch', value: 'main' }],
  buttons: [{ label: 'Log', url: 'https://ci.example.org/7/log' }],
  footer: 'CI',
};

test('the plain text of a card message contains all words and links of its cards, and a symbol for each colour', () => {
  expect(textOfCards([FULL, { color: 'green', text: '- a list' }]).split('\n')).toEqual([
    ...[
      '✗ Build failed (https://ci.example.org/7)',
      'ask @bob',
      'Branch: main',
      'Log (https://ci.example.org/7/log)',
      'CI',
    ],
    ...['✓', '- a list'],
  ]);
});

test('a message made of cards can mention people and be urgent, just as a text message can', () => {
  const done = post(monitored(), HOOK, posting([FULL], true));
  const [message] = done.events;
  expect(message?.text).toBe(textOfCards([FULL]));
  expect(storedDetails(message ?? {})).toMatchObject({ cards: [FULL], bot: true, mentions: [{}], urgent: true });
  expect(urgencies(done)).toEqual(['1 waiting']);
});

test.each<[string, readonly Card[], string]>([
  ['no card', [], 'bad-text'],
  ['a card with only a colour', [{ color: 'red' }], 'bad-text'],
  ['a blank field', [{ title: 'a', fields: [{ name: '', value: ' ' }] }], 'bad-text'],
  ['a link that is not for the web', [{ title: 'a', url: 'ftp://example.org' }], 'bad-text'],
  ['a button whose link has a space', [{ buttons: [{ label: 'a', url: 'https://example.org/a b' }] }], 'bad-text'],
  ['a control character', [{ footer: 'a\u0007' }], 'bad-text'],
  [
    'more text than a message may have',
    [{ title: 'a' }, { text: 'x'.repeat(FIRST_LIMITS.textBytes - 1) }],
    'text-too-long',
  ],
])('a message with %s is refused', (_, cards, code) => {
  expect(verdicts(post(monitored(), HOOK, posting(cards)))).toEqual([code]);
});

describe('after the pending erasure has run, the stored history of a card message', () => {
  function storedAfter(command: Command): string {
    const world: World = monitored();
    const [{ position = 0, author = 0 } = {}] = post(world, BOT, posting([FULL])).events;
    const messages = [{ room: 'lobby', index: 1, position, author, isText: true, isDeleted: false }];
    world.apply({ type: 'resolved', group: world.group(BOT, command), messages, erasedAt: 0, resolved: [] });
    const runs = withoutErased(world.runs, [world.state.unerased]).filter((run) => run.position === position);
    return runs.map(({ texts, details }) => `${texts.at(0)} ${details}`).join();
  }

  test.each<Command>([
    { type: 'delete', room: 'lobby', index: 1 },
    { type: 'edit', room: 'lobby', index: 1, text: 'new' },
  ])('contains nothing of the cards if the command was $type', (command) => {
    expect(storedAfter(command)).not.toMatch(/Build|cards/);
  });

  test('contains only the new cards if they were replaced', () => {
    const stored = storedAfter({
      type: 'edit-cards',
      room: 'lobby',
      index: 1,
      cards: [{ color: 'green', title: 'Passed' }],
    });
    expect(stored).toMatch(/^✓ Passed .*"cards":\[\{"color":"green","title":"Passed"\}\]/);
    expect(stored).not.toContain('Build');
  });
});
