import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { GatewayProbes } from '../../../../src/tools/monitor/web-probe';
import { CONFIG } from './reports';

test("a server probes the gateway's /readyz both by public URL and locally, and records connection errors", async () => {
  const gateway = createServer(({ url }, response) => response.writeHead(url === '/chat/readyz' ? 200 : 404).end());
  await once(gateway.listen(0, '127.0.0.1'), 'listening');
  const url = `http://localhost:${(gateway.address() as AddressInfo).port}/chat/`;
  const probes = new GatewayProbes();
  const run = () => probes.run({ ...CONFIG, url }, 'node1');
  await run();
  expect(probes.latest).toEqual([false, true].map((isLocal) => ({ url, isLocal, status: 200, error: '' })));
  await once(gateway.close(), 'close');
  await run();
  expect(probes.latest).toMatchObject(new Array(2).fill({ status: 0, error: expect.stringMatching(/^E[A-Z]+$/) }));
});
