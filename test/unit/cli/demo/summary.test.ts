import { summaryOf } from '../../../../src/cli/demo/summary';
import { Tally } from '../../../../src/cli/demo/tally';
import type { OutageEvent } from '../../../../src/client/session/events';

const OUTAGE: OutageEvent = {
  type: 'outage',
  reason: 'lost',
  from: 1,
  to: 2,
  afterMs: 310,
  lost: 0,
  resent: 0,
  doubled: 0,
};

async function tallyOfOne(): Promise<Tally> {
  const tally = new Tally();
  await tally.track('one', Promise.resolve({ position: 5 }));
  return tally;
}

test("the demo's summary lists the injected faults and the pauses in service", async () => {
  const now = jest.spyOn(performance, 'now').mockReturnValueOnce(1000).mockReturnValueOnce(6200);
  const tally = await tallyOfOne();
  now.mockRestore();
  expect(summaryOf(['killed server 3', 'wiped server 3'], [OUTAGE, { ...OUTAGE, afterMs: 4000 }], tally)).toEqual([
    'You killed server 3, wiped server 3.',
    'Your window paused to reconnect for 0.31 s, 4.00 s.',
    'Of 1 bot message, the slowest waited 5.20 s.',
    'Nothing was lost or doubled.',
  ]);
});

test("the demo's summary gives only the number of pauses if there are too many to list", () => {
  expect(summaryOf([], Array(7).fill(OUTAGE), new Tally())).toEqual([
    `Your window paused to reconnect 7 times, lately for ${Array(6).fill('0.31 s').join(', ')}.`,
  ]);
});

test("the demo's summary is empty before anything was counted", () => {
  expect(summaryOf([], [], new Tally())).toEqual([]);
});

test("the demo's summary reports the messages that a bot or the user's client lost or received twice", async () => {
  const tally = await tallyOfOne();
  tally.onReceived('ada', 'a later one', 6);
  expect(summaryOf([], [{ ...OUTAGE, lost: 2, doubled: 1 }], tally).at(-1)).toMatch(/^3 lost, 1 doubled/);
});
