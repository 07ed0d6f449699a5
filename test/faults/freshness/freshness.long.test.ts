/**
 * Tests that clients never show stale data: after any command, sleep, restart or failover, a client that stayed open must show the same as
 * a newly opened one. shown.ts defines what is compared.
 */
import fc from 'fast-check';
import { DESCRIPTIONS } from './commands';
import { INCIDENTS, Scene, type Step } from './scene';

/** Regression cases, as sequences of steps. Several cases share one sequence to save time, as each sequence starts its own cluster. */
const EXAMPLES: Readonly<Record<string, readonly Step[]>> = {
  'its user ignored the partner of the conversation on screen': [
    ['look', 132580],
    ['ignore', 817840],
  ],
  'search results were deleted and edited in a room that its user is not in, which was then renamed': [
    ['ann', { type: 'delete', room: 'lab', index: 1 }],
    ['ann', { type: 'edit', room: 'lab', index: 24, text: 'another question' }],
    ['ann', { type: 'rename-room', room: 'lab', name: 'studio' }],
  ],
  'somebody who had left was erased, and a room was lost and deleted, while it slept': [
    ['dan', { type: 'leave', room: 'dev', text: '' }],
    ['dan', { type: 'leave', room: 'ops', text: '' }],
    ['reopen', 0],
    ['sleep', 0],
    ['ann', { type: 'erase-person', who: 'dan', confirmed: true }],
    ['ann', { type: 'kick', room: 'ops', who: 'gus', text: '' }],
    ['ann', { type: 'delete-room', room: 'ops', confirmed: true }],
  ],
  'a username changed hands, another device followed a thread, people returned to a room, and a partner was ignored': [
    ['dan', { type: 'nick', nick: 'rob' }],
    ['ann', { type: 'nick', nick: 'dan' }],
    ['ann', { type: 'follow', room: 'dev', index: 1, on: true }],
    ['ann', { type: 'remove-person', who: 'rob', text: '' }],
    ['bea', { type: 'leave', room: 'dev', text: '' }],
    ['ann', { type: 'kick', room: 'dev', who: 'gus', text: '' }],
    ['cat', { type: 'edit', room: 'dev', index: 1, text: 'edited' }],
    ['bea', { type: 'join', room: 'dev' }],
    ['ann', { type: 'add-to-room', room: 'dev', nick: 'gus' }],
    ['bea', { type: 'ignore', nick: 'cat', on: true }],
  ],
};

const NEVER_APPLIED: Readonly<Record<string, string>> = {
  'accept-issuer': 'single sign-on is off',
  'cancel-override': 'the generator does not know the ID of an override',
  'confirm-mailbox': 'there is no mail server',
  'confirm-pager': 'no gateway offers a pager service',
  'invite-by-mail': 'there is no mail server',
  'remove-device': 'each person has only one device',
  'resume-device': 'nobody is suspended',
  'set-pager': 'no gateway offers a pager service',
  'test-notifications': 'no device gets pushes',
};

const FREQUENT = ['say', 'say', 'say', 'direct', 'edit', 'delete', 'react', 'join', 'leave', 'nick', ...INCIDENTS];
const step = fc.tuple(fc.constantFrom(...DESCRIPTIONS.keys(), ...FREQUENT, ...FREQUENT), fc.nat(999_999));

/** Runs the steps, and compares open and fresh clients. @returns the kinds of commands that were refused */
async function check(steps: readonly Step[], tries?: number) {
  const scene = new Scene(steps.some(([kind]) => kind === 'failover') ? 3 : 1);
  try {
    await scene.start();
    const refused = [];
    for (const one of steps) if (!(await scene.take(one, tries))) refused.push(one[0]);
    const differences = await scene.differences();
    if (differences.length > 0) throw new Error([...scene.story, '', ...differences.slice(0, 10)].join('\n'));
    return refused;
  } finally {
    scene.close();
  }
}

test('after random commands and outages, a client that stayed open shows the same as a newly opened client', () => {
  const sequences = fc.noBias(fc.array(fc.noShrink(step), { maxLength: 40, size: 'max' }));
  return fc.assert(
    fc.property(sequences, async (steps) => void (await check(steps))),
    { numRuns: 2 },
  );
});

test('the random command generator can make every public command succeed at least once, apart from the listed exceptions', async () => {
  const isDestructive = (type: string) =>
    Number(/^(remove|erase|delete|retain|leave|kick|mute|make-guest|set-permissions)/.test(type));
  const types = [...DESCRIPTIONS.keys()].sort((a, b) => isDestructive(a) - isDestructive(b));
  const refused = await check(
    types.map((type, seed) => [type, seed]),
    100,
  );
  expect(refused.toSorted()).toEqual(Object.keys(NEVER_APPLIED));
});

for (const [situation, steps] of Object.entries(EXAMPLES))
  test(`a client that stayed open shows the same as a newly opened client after ${situation}`, async () =>
    void (await check(steps)));
