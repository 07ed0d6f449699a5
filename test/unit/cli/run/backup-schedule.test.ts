import { runBackup } from '../../../../src/cli/run/backup-schedule';
import { systemTimers } from '../../../../src/lib/machine';

jest.mock('../../../../src/lib/log', () => ({ logOf: () => ({ warn: () => {} }) }));

test('a scheduled backup that hangs is killed at its deadline, so that the next backup can start', async () => {
  const hang = 'process.on("SIGTERM", () => {}); process.on("disconnect", process.exit)';
  const after = jest.fn((_: number, act: () => void) => systemTimers.after(1, act));
  await runBackup([process.execPath, '-e', hang], {}, { ...systemTimers, after });
  expect(after).toHaveBeenCalledWith(3_600_000, expect.anything());
});
