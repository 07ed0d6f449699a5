import { type BackupHealth, restoreTestOf } from '../../../../src/chat/values/backup-report';
import { DAY_MS } from '../../../../src/chat/values/limits';
import { INTERRUPTED, progressOf } from '../../../../src/chat/values/restore-test';
import { healthOf, recordResult, recordSuccess } from '../../../../src/cli/data/backup-reports';
import { checkBackup } from '../../../../src/cli/data/check-backup';
import { continueBackup, isDue } from '../../../../src/cli/data/continuous-backup';
import { runScheduledTest } from '../../../../src/cli/data/scheduled-test';

jest.mock('node:fs', () => ({ ...jest.requireActual('node:fs'), writeFileSync: jest.fn() }));
jest.mock('../../../../src/cli/common/context', () => ({ tell: () => {} }));
jest.mock('../../../../src/cli/common/supervise', () => ({ exitWithParent: () => {} }));
jest.mock('../../../../src/cli/data/check-backup', () => ({ checkBackup: jest.fn() }));
jest.mock('../../../../src/cli/data/continuous-backup', () => ({
  writerOf: () => ({ config: {}, subject: 's3://chat' }),
  isDue: jest.fn(),
  continueBackup: jest.fn(),
}));
jest.mock('../../../../src/cli/data/backup-reports', () => ({
  withServers: (_: unknown, use: () => unknown) => use(),
  healthOf: jest.fn(),
  recordResult: jest.fn(),
  recordSuccess: jest.fn(),
}));

const BACKUP = { subject: 's3://chat', problem: '', isOnDataDisk: false, successAgeMs: DAY_MS, succeededAt: 1 };
const PASSED = { ...BACKUP, subject: restoreTestOf(BACKUP.subject) };
const FAILED = { ...PASSED, problem: 'damaged', streakMs: DAY_MS };
const STARTED = { ...BACKUP, subject: progressOf(BACKUP.subject) };

async function stepsOf(backups: BackupHealth[], { isChosen = true, canRecord = true, backupError = '' } = {}) {
  const steps: unknown[] = [];
  jest.mocked(healthOf).mockResolvedValue([{ type: 'FullHealthReply', incidents: [], backups }]);
  jest.mocked(isDue).mockResolvedValue(isChosen);
  jest.mocked(recordSuccess).mockImplementation(async () => canRecord && steps.push('start') > 0);
  jest.mocked(recordResult).mockImplementation(async (_config, _transport, _subject, error) => void steps.push(error));
  jest.mocked(checkBackup).mockImplementation(async () => String(steps.push('test')));
  jest
    .mocked(continueBackup)
    .mockImplementation(async () => (backupError ? Promise.reject(backupError) : void steps.push('read back')));
  await runScheduledTest({}).catch(() => steps.push('exit with an error'));
  return steps;
}

test.each<[string, Parameters<typeof stepsOf>, string[]]>([
  ['runs after the first backup', [[BACKUP]], ['start', 'test']],
  ['waits for the first backup', [[]], []],
  ['waits while the backup fails', [[{ ...BACKUP, problem: 'full' }]], []],
  ['waits for a week after a success', [[BACKUP, PASSED]], []],
  ['is left to the host that writes the bucket', [[BACKUP], { isChosen: false }], []],
  ['does not run while the cluster cannot record it', [[BACKUP], { canRecord: false }], []],
  ['is retried after a backup that reads back all objects', [[BACKUP, FAILED]], ['start', 'read back', 'test']],
  ['records that the last attempt was interrupted', [[BACKUP, STARTED]], [INTERRUPTED, 'start', 'test']],
  [
    'records why its retry could not begin',
    [[BACKUP, FAILED], { backupError: 'full' }],
    ['start', 'full', 'exit with an error'],
  ],
])('the scheduled restore test %s', async (_, situation, steps) => {
  expect(await stepsOf(...situation)).toEqual(steps);
});
