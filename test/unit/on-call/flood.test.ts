/** Tests what it costs when a member leaves hundreds of urgent cards waiting for their hourly limit. Work is counted in function calls. */

import { Session } from 'node:inspector/promises';
import { PagingCards } from '../../../src/chat/state/paging';
import { isSweepDue } from '../../../src/chat/sweep';
import { MAX_ALERT_CARDS } from '../../../src/chat/values/alerts';
import { HOUR_MS, MINUTE_MS } from '../../../src/chat/values/limits';
import { alert } from '../chat/monitor';
import { BOT, post } from '../chat/on-call';
import { id } from '../chat/world';
import { staffed } from './staffed';

const NICKS = Array.from({ length: 9 }, (_, at) => `person${at}`);

/** Counts the calls of the functions in src/chat/features, including their callbacks. */
async function callsIn(work: () => void): Promise<number> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true });
  work();
  const { result } = await session.post('Profiler.takePreciseCoverage');
  session.disconnect();
  const functions = result.flatMap((script) => (script.url.includes('/src/chat/features/') ? script.functions : []));
  return functions.reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0);
}

/** Returns the work for the last card of a flood, for a repetition, and for the sweep in which the hourly limit allows pages again. */
async function costOf(cards: number, mentionsOf: (card: number) => readonly string[]): Promise<number> {
  const world = staffed();
  for (const [at, nick] of NICKS.entries()) world.open(id(0x9000 + at), nick);
  const report = (card: number) => {
    const text = ['carol', ...mentionsOf(card)].map((nick) => `@${nick}`).join(' ');
    // A faster flood would be counted on a summary card.
    world.timeMs += 13_000;
    post(world, BOT, alert({ key: `k${card}` }, { urgent: true, card: { text } }));
  };
  for (let card = 1; card < cards; card += 1) report(card);
  const calls = await callsIn(() => {
    report(cards);
    for (const ms of [5 * MINUTE_MS, HOUR_MS]) {
      world.sweep(ms);
      isSweepDue(world.state, { time: world.timeMs, monotonicTime: world.timeMs });
    }
  });
  expect(world.state.table(PagingCards).size).toBe(cards);
  return calls;
}

test.each<[string, (card: number) => readonly string[]]>([
  ['the same people', () => []],
  ['different people', (card) => NICKS.filter((_, bit) => card & (1 << bit))],
])('four times as many waiting cards that mention %s cost about four times as much work', async (_, mentionsOf) => {
  const few = await costOf(MAX_ALERT_CARDS.ofOne / 4, mentionsOf);
  const growth = (await costOf(MAX_ALERT_CARDS.ofOne, mentionsOf)) / few;
  expect(growth).toBeGreaterThan(1);
  expect(growth).toBeLessThan(7);
});
