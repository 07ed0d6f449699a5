/** `npm run bench:years -- --only costs`: compares what each query and command is charged with the CPU time that it takes. */
import type { Command } from '../../src/chat/api/commands';
import { openFolderOf } from '../../src/cli/common/folders';
import type { ServerConfig } from '../../src/config/schema';
import { keyOfSeed, signerOfKey } from '../../src/lib/secret-keys';
import { KEY_BYTES, keyText, type Signer } from '../../src/lib/signer';
import { loadStored } from '../../src/store/data-folder/load';
import { progress } from '../../test/support/harness/command';
import { ROOT } from '../against/build';
import { modulesOf } from '../against/modules';
import { nickOf } from '../history/filling';
import { BenchCluster } from '../lib/cluster';
import { newSigner } from '../lib/signer';
import { tableHead, tableLine } from '../lib/table';
import { type DataSettings, fillWithChat, fillWithIndex, indexFolderOf } from './data';
import { type Cost, MeteredServer } from './metered-server';
import { ALERTS, commands, MONITOR, type Named, PAGING, queries, readsOf, TURNS } from './requests';

const EXPLANATION = `"Charged" is the time in which the sender's budget recovers from the request. So the ratio is the share of a core that one
person can use by repeating it. A high ratio lets them delay others, and a low one with a high charge makes them wait needlessly.
Figures are medians of ${TURNS}. "First" is the first request, which finds less in the caches and runs code that is not yet compiled.`;

/** @returns a table for each kind of request, with the highest ratio first */
export async function compareCosts(settings: DataSettings): Promise<string> {
  const cluster = await BenchCluster.create({ servers: 1, storage: 'disk' });
  try {
    const build = modulesOf(ROOT);
    await fillWithChat(build, cluster, settings);
    await fillWithIndex(build, cluster, settings);
    const { config } = cluster;
    const storage = await openFolderOf(config, config.servers[0] as ServerConfig);
    // This is the key of the first generated person (`BenchCluster.firstKey`).
    const signer = signerOfKey(keyOfSeed(new Uint8Array(KEY_BYTES)));
    const server = new MeteredServer(config, storage, await loadStored(storage), indexFolderOf(cluster), signer);
    await server.pass(10_000);
    const tables = await measure(server, signer);
    server.index.close();
    await storage.close();
    return [EXPLANATION, ...tables].join('\n\n');
  } finally {
    await cluster.stop();
  }
}

async function measure(server: MeteredServer, signer: Signer): Promise<readonly string[]> {
  const { chat } = server;
  const device = keyText(signer.key);
  const admin = await server.enter(signer, nickOf(0));
  const reads = readsOf(chat.position);
  await prepare(server, admin, PAGING);
  await prepare(server, await server.enter(newSigner(), '', MONITOR), ALERTS);
  const repeated = (named: readonly Named<object>[]) =>
    named.map(([name, request]): Named<readonly object[]> => [name, new Array(TURNS).fill(request)]);
  const ask = (request: object) => server.ask(admin, request);
  const own = Array.from(chat.people.get(chat.personOf(device))?.rooms.keys() ?? [], (key) => chat.nameOf(key));
  const rooms = own.filter((name) => name.startsWith('room-'));
  const memberOf = (name: string) => chat.nickOf(chat.roomNamed(name)?.members.at(-1) ?? '');
  const all = commands(rooms, memberOf, chat.limits);
  return [
    await tableOf('read', repeated(reads), ask),
    await tableOf('query', repeated(queries()), ask),
    await tableOf('command', all, (command) => server.post(admin, command)),
  ];
}

async function prepare(server: MeteredServer, client: number, all: readonly Command[]): Promise<void> {
  for (const command of all) {
    const { refusal } = await server.post(client, command);
    if (refusal) throw new Error(`${command.type} was refused: ${refusal}`);
  }
}

/** A row shows the accepted requests. If all were refused, it shows what the refusal costs. */
async function tableOf<Request>(
  kind: string,
  named: readonly Named<readonly Request[]>[],
  send: (request: Request) => Promise<Cost>,
): Promise<string> {
  const rows = [];
  for (const [name, requests] of named) {
    progress(`measuring the ${kind} ${name}`);
    const all: Cost[] = [];
    const fail = ({ message }: Error) => Promise.reject(new Error(`the ${kind} ${name}: ${message}`));
    for (const request of requests) all.push(await send(request).catch(fail));
    const accepted = all.filter(({ refusal }) => !refusal);
    const costs = accepted.length > 0 ? accepted : all;
    const first = costs[0] as Cost;
    const [cpuMs, chargedMs] = [median(costs.map((one) => one.cpuMs)), median(costs.map((one) => one.chargedMs))];
    const label = first.refusal ? `${name}, refused: ${first.refusal}` : name;
    rows.push({ label, ratio: cpuMs / chargedMs, times: [first.cpuMs, first.chargedMs, cpuMs, chargedMs] });
  }
  const width = Math.max(...rows.map(({ label }) => label.length));
  const columns = [kind.padEnd(width), 'first: CPU ms', 'charged ms', 'CPU ms', 'charged ms', 'ratio'];
  const lines = rows
    .sort((a, b) => b.ratio - a.ratio)
    .map(({ label, ratio, times }) =>
      tableLine(columns, [label.padEnd(width), ...times.map((ms) => ms.toFixed(1)), ratio.toFixed(2)]),
    );
  return tableHead(columns) + lines.join('\n');
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] as number;
}
