/** Checks the examples in docs/reference/protocol.md by sending each one to a real cluster, without using the project's codecs. */

import { createHash, createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pack, unpack } from 'msgpackr';
import { Dealer } from 'zeromq';
import { runBalancer } from '../../../../src/balancer/process';
import { securityOf } from '../../../../src/cli/common/security';
import { init } from '../../../../src/cli/install/init';
import { loadConfig } from '../../../../src/config/load';
import { createLogger } from '../../../../src/lib/log';
import { thisMachine } from '../../../../src/lib/machine';
import { seededRandom } from '../../../../src/lib/prng';
import { runServer } from '../../../../src/server/process';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { freePorts } from '../../../support/harness/ports';
import { memoryIndex } from '../../store/search/in-memory';
import { createTestTransport } from '../transport/limits';

const page = readFileSync(path.join(__dirname, '../../../../docs/reference/protocol.md'), 'utf8');
/** The examples are the code spans in the document that begin with an escaped byte or with an array of values. */
const examples = [...page.matchAll(/`(\\x\w\w[^`]+|\[\d[^`]+)`/g)].map(([, code]) => code as string);

const bytesOf = (code = '') => Buffer.from(JSON.parse(JSON.stringify(code).replaceAll('\\\\x', '\\u00')), 'latin1');
const valueIn = (code = '') =>
  JSON.parse(code.replace(/<.*>/, '"$&"'), (_, value) => (/^</.test(value) ? Buffer.from(value.slice(1, -1)) : value));
/** Looks up the wire number of a message type, in the table that follows the text `after` in the document. */
const numberOf = (type: string, after: string) =>
  Number(new RegExp(`(\\d+) \\| \`${type}\``).exec(page.slice(page.lastIndexOf(after)))?.[1]);

const cleanUps: (() => unknown)[] = [];
afterAll(async () => {
  for (const cleanUp of cleanUps.reverse()) await cleanUp();
});

/** One server and a balancer in this process. @returns the content of a client's key file */
async function startCluster() {
  const out = mkdtempSync(path.join(tmpdir(), 'synod-examples-'));
  cleanUps.push(() => rmSync(out, { recursive: true }));
  await init({
    servers: 1,
    open: true,
    basePort: await freePorts(4),
    out,
    cluster: 'synod',
    identity: path.join(out, 'me.pem'),
  });
  const config = loadConfig(path.join(out, 'cluster.json'));
  const log = createLogger('test', 'error', (line) => process.stderr.write(line));
  const optionsOf = async (holder: string) => {
    const keys = await securityOf(config, holder, log);
    keys.unfollow();
    return { config, log, machine: thisMachine, transport: createTestTransport({}, undefined, keys) };
  };
  const balancer = await runBalancer(await optionsOf('balancer'));
  const storage = memoryStorage();
  const server = await runServer({
    ...(await optionsOf('server-1')),
    id: 1,
    storage,
    index: memoryIndex(),
    random: seededRandom(1),
  });
  cleanUps.push(() => server.close().then(() => balancer.close()));
  return JSON.parse(readFileSync(path.join(out, 'keys/client.key'), 'utf8'));
}

test('the examples of docs/reference/protocol.md open a session and post', async () => {
  const [read, hello, greet, group, ...unsent] = examples;
  expect(unsent).toEqual([]);
  const file = await startCluster();
  const { balancer, ...own } = file;
  const fields = [...Object.keys(own), ...Object.keys(balancer).map((field) => `balancer.${field}`)];
  for (const field of fields) expect(page).toContain(`\`${field}\``);

  const keys = { curvePublicKey: file.publicKey, curveSecretKey: file.secretKey, curveServerKey: balancer.publicKey };
  const socket = new Dealer({ ...keys, linger: 0, receiveTimeout: 20_000 });
  cleanUps.push(() => socket.close());
  socket.connect(balancer.address);
  const next = async () => {
    const [frame, payload] = (await socket.receive()) as [Buffer, Buffer];
    return frame[0] === 2 ? JSON.parse(frame.subarray(1).toString())[0] : unpack(payload)[2];
  };
  const nextOf = async (type: string) => {
    for (let message = await next(); ; message = await next()) {
      if (message[0] === numberOf(type, 'To a client:')) return message;
    }
  };
  const route = Buffer.of(17, 0, 0, 0, 0);
  const send = (message: unknown[]) => socket.send([route, pack([...valueIn(greet).slice(0, 2), message])]);

  await socket.send([bytesOf(hello), '']);
  let answer = await next();
  while (answer[0] === numberOf('wait', '## Routing frames')) answer = await next();
  expect(answer[0]).toBe(numberOf('assigned', '## Routing frames'));
  route.writeUInt32BE(answer[1], 1);
  await socket.send([route, pack(valueIn(greet))]);
  const [, nonce] = await nextOf('challenge');

  const pkcs8 = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), Buffer.alloc(32)]);
  const secret = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  const key = createPublicKey(secret).export({ format: 'der', type: 'spki' }).subarray(-32);
  const salt = Buffer.alloc(16);
  const session = createHash('sha256').update(key).update(salt).digest('hex').slice(0, 16);
  expect(page).toContain(`the session \`${session}\``);
  const texts = [balancer.publicKey, file.cluster, session].map((text) => Buffer.of(text.length, ...Buffer.from(text)));
  const signature = sign(null, Buffer.concat([Buffer.from('synod open 1\0'), nonce, ...texts]), secret);
  const firstTime = ['laptop', '', 'ada', true, false, 0, '', 0, '', false, [], [], [], []];
  await send([numberOf('open', 'From a client:'), key, salt, signature, ...firstTime]);
  expect((await nextOf('welcome'))[1]).toBe(session);

  await send(valueIn(read));
  await nextOf('page');
  await send([numberOf('submit', 'From a client:'), pack(valueIn(group))]);
  await nextOf('acks');
  await send([numberOf('history', 'From a client:'), 1, 'lobby', 0, 10]);
  expect((await nextOf('history'))[3]).toEqual(expect.arrayContaining(['ada', [3, 3], Buffer.from('hi!bye')]));
});
