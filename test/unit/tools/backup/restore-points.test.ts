import fc from 'fast-check';
import { piecesOf } from '../../../../src/tools/backup/continuous';
import { expiredOf, type RestorePoint } from '../../../../src/tools/backup/restore-points';

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 86_400_000;

const newestAt = (points: readonly RestorePoint[], ms: number) => points.findLast(({ timeMs }) => timeMs <= ms);

test('pruning, however often it runs, keeps the restore points of the last day and one for each retained midnight, and deletes the others', async () => {
  const gaps = fc.array(fc.oneof(fc.integer({ min: 1, max: 180 }), fc.integer({ min: 1, max: 5000 })), {
    size: 'medium',
  });
  const property = fc.property(gaps, fc.integer({ min: 1, max: 7 }), (minutes, keepDays) => {
    const all: RestorePoint[] = [];
    let kept: readonly RestorePoint[] = [];
    let nowMs = 100 * DAY_MS;
    for (const gap of minutes) {
      nowMs += gap * MINUTE_MS;
      all.push({ name: `${nowMs}`, timeMs: nowMs });
      const present = [...kept, ...all.slice(-1)];
      const expired = expiredOf(present, nowMs, keepDays);
      kept = present.filter((point) => !expired.includes(point));
    }
    const midnights = Array.from({ length: keepDays }, (_, day) => (Math.floor(nowMs / DAY_MS) - day) * DAY_MS);
    const moments = [nowMs - DAY_MS, ...all.map(({ timeMs }) => timeMs).filter((ms) => ms > nowMs - DAY_MS)];
    for (const ms of [...midnights, ...moments]) expect(newestAt(kept, ms)).toBe(newestAt(all, ms));
    const replacedBefore = (ms: number) => kept.filter((point) => (all[all.indexOf(point) + 1]?.timeMs ?? nowMs) < ms);
    expect(replacedBefore(nowMs - DAY_MS - HOUR_MS).length).toBeLessThanOrEqual(keepDays);
    expect(replacedBefore(nowMs - keepDays * DAY_MS - HOUR_MS)).toEqual([]);
  });
  await fc.assert(property);
});

test('a backup stores the log in a small number of pieces, and the large pieces keep their boundaries as the log grows', () => {
  const lengthsOf = (rounds: number) => Array.from(piecesOf(7, 7 + rounds), ({ start, end }) => end - start);
  expect([0, 1000, 1010].map(lengthsOf)).toEqual([[], [512, 256, 128, 64, 32, 8], [512, 256, 128, 64, 32, 16, 2]]);
});
