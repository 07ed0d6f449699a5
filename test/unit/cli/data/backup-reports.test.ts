import { requestHealth } from '../../../../src/cli/common/server-requests';
import { recordSuccess } from '../../../../src/cli/data/backup-reports';

jest.mock('../../../../src/cli/common/server-requests');
jest.mock('../../../../src/lib/machine', () => ({
  ...jest.requireActual('../../../../src/lib/machine'),
  pause: async () => {},
}));

test.each([true, false])(
  'a successful restore test soon after an earlier one counts as recorded only if the servers have stored its newer time (stored: %s)',
  async (records) => {
    let succeededAt = 1000;
    jest.mocked(requestHealth).mockImplementation(async (_config, _ids, _transport, report) => {
      if (report && records) succeededAt += 1;
      return [{ backups: [{ subject: 'test', problem: '', successAgeMs: 10, succeededAt }] }] as never;
    });
    expect(await recordSuccess({ servers: [] } as never, {} as never, 'test')).toBe(records);
  },
);
