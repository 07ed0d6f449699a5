import type { Entry } from '../../../../src/chat/api/commands';
import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { ClusterWatch } from '../../../../src/cli/run/watch-cluster';
import type { Logger } from '../../../../src/lib/log';
import type { Transport } from '../../../../src/protocol/transport/transport';
import type { RunningServer } from '../../../../src/server/process';
import { CHECK_MS } from '../../../../src/tools/monitor/announcer';
import { personKey } from '../../../support/people';
import { ServerHarness } from '../../server/harness';
import { CONFIG } from '../../tools/monitor/reports';

afterEach(() => jest.useRealTimers());

test('the leader starts tracking the age of backups, and sends the admin exactly one health notice about a dead balancer', async () => {
  jest.useFakeTimers();
  const harness = new ServerHarness({}, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(1) });
  const proposed: string[] = [];
  const server = {
    hasEnded: () => false,
    figures: () => harness.core.figures(),
    pagingHealth: () => harness.core.pagingHealth(),
    propose: (entry: Entry) => {
      proposed.push('announced' in entry ? `${entry.type} ${entry.text}` : entry.type);
      harness.perform(harness.core.proposeEntry(entry));
    },
  } as RunningServer;
  const config = { ...CONFIG, servers: CONFIG.servers.slice(0, 1), balancers: [CONFIG.balancers[0]] as const };
  const watch = new ClusterWatch(1, () => ({ ...config, url: undefined }), { warn: () => {} } as unknown as Logger);
  watch.start(server, { connectDealer: () => {} } as unknown as Transport);
  const run = async (times: number) => {
    for (let left = times; left > 0; left -= 1) {
      await jest.advanceTimersByTimeAsync(CHECK_MS);
      harness.pass(20);
    }
  };
  await run(12);
  expect(proposed).toEqual(['backed-up']);
  harness.enter(1, 1, 'ann');
  await run(12);
  expect(proposed).toEqual([
    'backed-up',
    expect.stringMatching('^announce-alerts Health notice: the balancer on node1 does not answer'),
  ]);
});
