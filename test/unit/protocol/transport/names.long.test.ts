/** Tests sockets that connect to host names. The names are fictitious, so only the transport's own lookup can resolve them. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { networkInterfaces, tmpdir } from 'node:os';
import path from 'node:path';
import { DEFAULT_CONFIG, namesTo } from '../../../../src/cli/common/context';
import { loadConfig } from '../../../../src/config/load';
import { createLogger } from '../../../../src/lib/log';
import { seededRandom } from '../../../../src/lib/prng';
import { answered, type Lookup, type LookupResult, lookUp } from '../../../../src/protocol/transport/lookup';
import { addressOf, Name } from '../../../../src/protocol/transport/names';
import { INSECURE } from '../../../../src/protocol/transport/security';
import type { Transport } from '../../../../src/protocol/transport/transport';
import { createZeroMqTransport, type ZeroMqOptions } from '../../../../src/protocol/transport/zeromq';
import { checkHost } from '../../../../src/tools/monitor/checkup';
import { bytes, freeAddress, PATIENCE_MS, text, until } from '../../../support/harness/until';
import { TEST_LIMITS } from './limits';

const SILENT: Lookup = { answer: new Promise(() => {}), slow: Promise.resolve() };
const hasIpv6 = Object.values(networkInterfaces()).some((each) => each?.some((one) => one.address === '::1'));
const withIpv6 = hasIpv6 ? test : test.skip;
/** Some tests need Linux: on other systems, 127.0.0.1 is the only loopback address, and lookups do not read HOSTALIASES. */
const onLinux = process.platform === 'linux' ? test : test.skip;

const opened: Transport[] = [];
let port: number;
let lookup: Lookup;
let lookups: number;

beforeEach(async () => {
  port = Number(new URL(await freeAddress()).port);
  lookups = 0;
});
afterEach(() => Promise.all(opened.splice(0).map((transport) => transport.close())));

const at = (host: string) => addressOf({ host, port });
const standFor = (...addresses: string[]) => {
  lookup = answered({ addresses });
};

function create(options: Partial<ZeroMqOptions> = {}): Transport {
  const counting = () => {
    lookups += 1;
    return lookup;
  };
  const base = { limits: TEST_LIMITS, random: seededRandom(1), security: INSECURE, lookUp: counting } as const;
  opened.push(createZeroMqTransport({ ...base, ...options }));
  return opened.at(-1) as Transport;
}

/** Listens on the given host address, and answers every request with that address. */
async function listenAt(host: string): Promise<Transport> {
  const transport = create();
  await transport.bindReplier(at(host), (_, answer) => answer(bytes(host)));
  return transport;
}

function requesting(transport: Transport, host = 'peer.invalid'): () => Promise<string> {
  const requester = transport.connectRequester(at(host));
  return async () => text(await requester.sendRequest(bytes('who?'), 500));
}

const answers = (sendRequest: () => Promise<string>, host: string) =>
  until(host, async () => (await sendRequest()) === host);

onLinux('a subscriber socket connects to the new address of a host name once its old connection is lost', async () => {
  const first = create();
  const second = create();
  const publishers = [await first.bindPublisher(at('127.0.0.1')), await second.bindPublisher(at('127.0.0.2'))];
  let heard = '';
  const hears = (number: string) =>
    until(`publisher ${number}`, () => {
      for (const [index, publisher] of publishers.entries()) publisher.publish(bytes(`${index}`));
      return heard === number;
    });
  standFor('127.0.0.1');
  const onMessage = (payload: Uint8Array) => {
    heard = text(payload);
  };
  create().connectSubscriber(at('peer.invalid'), onMessage, () => {});
  await hears('0');
  standFor('127.0.0.2');
  await first.close();
  await hears('1');
});

test.each([
  ['fails', answered({ error: 'EAI_AGAIN' })],
  ['is silent', SILENT],
])(
  'while the name server %s, existing connections stay open and new ones use the last known address',
  async (_, failing) => {
    standFor('127.0.0.1');
    const peer = await listenAt('127.0.0.1');
    const transport = create();
    const sendRequest = requesting(transport);
    await answers(sendRequest, '127.0.0.1');
    lookup = failing;
    // Connecting to a closed port on the same host makes the transport look up the name again.
    transport.connectRequester('tcp://peer.invalid:1');
    await until('a second lookup', () => lookups > 1);
    await answers(sendRequest, '127.0.0.1');
    await peer.close();
    await listenAt('127.0.0.1');
    await answers(sendRequest, '127.0.0.1');
    await answers(requesting(transport), '127.0.0.1');
  },
);

test('a dealer socket reports a host name that cannot be resolved, and sends its queued messages once the name resolves', async () => {
  const heard: string[] = [];
  const states: unknown[] = [];
  await create().bindRouter(at('127.0.0.1'), {
    onMessage: (_, [frame]) => void heard.push(text(frame)),
    onUndelivered: () => {},
    onDisconnect: () => {},
  });
  lookup = answered({ error: 'ENOTFOUND' });
  const onConnectionChange = (state: string, why?: string) => void states.push(why ?? state);
  create()
    .connectDealer(at('peer.invalid'), () => {}, onConnectionChange)
    .send([bytes('early')]);
  await until('the trouble is told', () => states.length > 0);
  standFor('127.0.0.1');
  await until('the message arrives', () => heard.length > 0 && states.length > 1);
  expect([heard, states]).toEqual([['early'], ['unknown name', 'up']]);
});

onLinux("a name's addresses that are closed or belong to other programs are skipped", async () => {
  const stranger = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .end('220 this is no ZeroMQ\r\n'),
  );
  await once(stranger.listen(port, '127.0.0.3').unref(), 'listening');
  await listenAt('127.0.0.1');
  standFor('::1', '127.0.0.2', '127.0.0.3', '127.0.0.1');
  await answers(requesting(create()), '127.0.0.1');
  stranger.close();
});

withIpv6.each(['::1', '127.0.0.1'])('a port on all interfaces is reached by a name that has only %s', async (host) => {
  await listenAt('*');
  standFor(host);
  await answers(requesting(create()), '*');
});

withIpv6.each(['::1', '127.0.0.1', 'localhost'])('localhost leads to a port at %s', async (host) => {
  await listenAt(host);
  const answer = await create({ lookUp }).connectRequester(at('localhost')).sendRequest(bytes('who?'), PATIENCE_MS);
  expect(text(answer)).toBe(host);
});

test('listening on a host name instead of an IP address is refused', async () => {
  await expect(listenAt('127.1')).rejects.toMatchObject({ code: 'bad-address' });
});

test('each change in how a host name resolves is logged once', async () => {
  const lines: string[] = [];
  const name = new Name('node3', () => lookup, namesTo(createLogger('', 'info', (line) => lines.push(line))));
  const now = jest.spyOn(performance, 'now');
  const found = (address: string) => ({ addresses: [address] });
  const unknown = { error: 'ENOTFOUND' };
  const news: LookupResult[] = [
    found('::2'),
    found('::2'),
    unknown,
    unknown,
    { error: 'EAI_AGAIN' },
    found('::2'),
    found('::3'),
  ];
  for (const [index, next] of [...news.map(answered), SILENT, SILENT].entries()) {
    now.mockReturnValue(index * PATIENCE_MS);
    lookup = next;
    await name.refresh();
  }
  now.mockRestore();
  expect(lines).toEqual([
    expect.stringContaining('node3 is unknown, so its last address is used (::2)'),
    expect.stringContaining('node3 failed with EAI_AGAIN'),
    expect.stringContaining('node3 now stands for ::2'),
    expect.stringContaining('node3 now stands for ::3'),
    expect.stringContaining('node3 is slow'),
  ]);
});

onLinux(
  'hanging DNS lookups block neither other lookups nor disk access, and `synod doctor` reports them',
  async () => {
    // glibc reads HOSTALIASES before it resolves a name without dots. The file is a pipe without a writer, so the lookup hangs.
    const folder = mkdtempSync(path.join(tmpdir(), 'synod-names-'));
    const pipe = path.join(folder, 'aliases');
    execFileSync('mkfifo', [pipe]);
    process.env.HOSTALIASES = pipe;
    const hanging = Array.from({ length: 20 }, (_, number) => lookUp(`silent-${number}`));
    delete process.env.HOSTALIASES;
    await Promise.all(hanging.map(({ slow }) => slow));
    expect(await lookUp('127.1').answer).toEqual({ addresses: ['127.0.0.1'] });
    const config = loadConfig(DEFAULT_CONFIG);
    const { ports } = await checkHost(config, create(), [
      { owner: '', holder: '', address: at('silent-0'), domain: 'servers' },
    ]);
    expect(ports).toEqual([{ address: at('silent-0'), reach: 'slow-name' }]);
    await rm(folder, { recursive: true });
    expect(await Promise.race([...hanging.map(({ answer }) => answer), 'all hang'])).toBe('all hang');
  },
);
