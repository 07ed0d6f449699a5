import { backupHealthOf } from '../../../src/chat/features/alerts/health-notices';
import { restoreTestOf } from '../../../src/chat/values/backup-report';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/chat/values/limits';
import {
  backupFacts,
  INTERRUPTED,
  PROGRESS_MS,
  progressOf,
  restoreTestIn,
} from '../../../src/chat/values/restore-test';
import { keyFor } from '../../support/people';
import { VERSION_0_6 } from '../../support/releases';
import { runQuery } from './queries';
import { ALICE, BOB, restored, World } from './world';

const BUCKET = 's3://chat';
const TEST = restoreTestOf(BUCKET);
const PROGRESS = progressOf(BUCKET);

/** A chat that receives reports about backups. */
class Log {
  readonly world = World.withTwo({}, VERSION_0_6).governedBy(ALICE);

  report(subject: string, problem = '', bytes?: number): void {
    this.world.timeMs += 1;
    this.world.apply({ type: 'backup-figures', subject, problem, isOnDataDisk: false, bytes });
  }

  /** Lets time pass, and returns the state of the restore test as a server sees it after a restart. */
  after(ms: number) {
    this.world.timeMs += ms;
    return restoreTestIn(backupHealthOf(restored(this.world.state), this.world.timeMs), BUCKET);
  }
}

test('a restore test is due if it has never run, again after a week, and overdue a day later', () => {
  const log = new Log();
  expect(log.after(0)).toMatchObject({ result: 'none', isDue: true, isRetry: false });
  log.report(PROGRESS);
  log.report(TEST);
  expect(log.after(7 * DAY_MS - 1)).toMatchObject({ result: 'passed', isDue: false, isRunning: false });
  expect(log.after(1)).toMatchObject({ result: 'passed', isDue: true });
  expect(log.after(DAY_MS)).toMatchObject({ result: 'overdue', isDue: true });
});

test('a restore test is not started again while it reports progress, and has failed once it is silent', () => {
  const log = new Log();
  for (let reports = 0; reports < 20; reports += 1) {
    log.report(PROGRESS);
    expect(log.after(PROGRESS_MS)).toMatchObject({ result: 'none', isRunning: true, isDue: false });
  }
  const interrupted = { result: 'failed', problem: INTERRUPTED, isRunning: false, isDue: true, isRetry: false };
  expect(log.after(2 * PROGRESS_MS)).toMatchObject(interrupted);
});

test('a report of progress that is recorded just after the success does not count as an interrupted test', () => {
  const log = new Log();
  log.report(TEST);
  log.report(PROGRESS);
  expect(log.after(HOUR_MS)).toMatchObject({ result: 'passed', isDue: false });
});

test('a restore test that keeps failing is retried after growing pauses, and in the end once a week', () => {
  const log = new Log();
  log.report(TEST);
  log.after(7 * DAY_MS);
  log.report(TEST, 'damaged');
  const hours = [];
  for (let hour = 1; hour <= 600; hour += 1) {
    const { isDue, isRetry } = log.after(HOUR_MS + 10);
    if (!isDue || !isRetry) continue;
    hours.push(hour);
    log.report(PROGRESS);
    log.report(TEST, 'damaged');
  }
  expect(hours).toEqual([1, 5, 21, 85, 253, 421, 589]);
  log.report(TEST);
  expect(log.after(HOUR_MS)).toMatchObject({ result: 'passed', isDue: false });
});

test('the query of the backups shows only admins the backups that are in use, with their size and restore test', () => {
  const log = new Log();
  const { world } = log;
  log.report('/former');
  log.after(DAY_MS);
  for (const subject of ['full', PROGRESS, TEST]) log.report(subject);
  const testTime = world.timeMs;
  log.after(MINUTE_MS);
  log.report(BUCKET, '', 2048);
  const row = { subject: BUCKET, time: world.timeMs, bytes: 2048, test: 'passed', testTime } as const;
  expect(runQuery(world.state, keyFor(ALICE), 'backups')).toEqual([row]);
  expect(runQuery(world.state, keyFor(BOB), 'backups')).toBeUndefined();
});

test.each([
  [{ time: 2, bytes: 2048, test: 'passed', testTime: 1 }, 'backed up at 2; 2 KB; restore test passed at 1'],
  [{ time: 2, bytes: 0, test: 'failed', testTime: 1 }, 'backed up at 2; restore test failed, last passed at 1'],
  [{ time: 0, bytes: 0, test: 'none', testTime: 0 }, 'no backup yet; not tested yet'],
] as const)('the backup %j is described as "%s"', (row, text) => {
  expect(backupFacts({ ...row, subject: BUCKET }, (time) => `at ${time}`).join('; ')).toBe(text);
});
