/** Tests filling a hole in the history with messages from an earlier copy, such as a backup. */
import type { EventRun } from '../../../../src/chat/values/events';
import { eventsOf } from '../../../../src/chat/values/events';
import { Texts } from '../../../../src/chat/values/text';
import { borrow, deletionsIn } from '../../../../src/store/history/borrowing';
import { Events, writeSegment } from '../../../../src/store/history/segment';
import { finish } from '../../../../src/store/journal/file-tasks';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { played, roundsOf } from '../../server/rounds';

const storage = memoryStorage();

async function segmentsOf(runs: readonly EventRun[]) {
  const events = new Events(0);
  for (const run of runs) events.add(run);
  return [(await finish(writeSegment(events), storage)).info];
}

test.each([
  [{ kind: 'delete', target: 2 }, ['line 2', '', 'line 4']],
  [{ kind: 'erased', details: 'person' }, ['', '', '']],
] as const)(
  "a message's text is not restored from an earlier copy if the later event %j has removed it",
  async (happened, texts) => {
    const { runs } = played(roundsOf(3));
    const last = runs.at(-1) as EventRun;
    const details = 'details' in happened ? JSON.stringify({ person: last.author }) : undefined;
    const later = { ...last, ...happened, details, position: last.position + 1, texts: Texts.of(['']) };
    const deleted = await finish(deletionsIn(await segmentsOf([later])), storage);
    const hole = { room: 'lobby', from: 1, to: 3, after: { position: 1, time: 0 }, before: later };
    const borrowed = await finish(borrow(await segmentsOf(runs), [hole], deleted), storage);
    expect([eventsOf(borrowed.runs).map(({ text }) => text), borrowed.holes]).toEqual([texts, []]);
  },
);
