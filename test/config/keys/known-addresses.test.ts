import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { KnownAddresses } from '../../../src/config/keys/known-addresses';

const folder = mkdtempSync(path.join(tmpdir(), 'synod-addresses-'));
afterAll(() => rmSync(folder, { recursive: true }));

const GIVEN = { balancers: ['tcp://a:1', 'tcp://b:1'], gateways: [] };
const REPORTED = { url: 'https://chat', balancers: ['tcp://b:1', 'tcp://c:1'], gateways: ['https://c/'] };

test('after a restart, learned balancer addresses are tried first, then the configured ones', () => {
  const file = path.join(folder, 'below/kept.json');
  new KnownAddresses(GIVEN, file).learn(REPORTED);
  const next = new KnownAddresses(GIVEN, file);
  expect(next.firstChoice).toEqual(REPORTED.balancers);
  expect(next.all()).toEqual(['tcp://b:1', 'tcp://c:1', 'tcp://a:1', 'https://chat/', 'https://c/']);
});

test('the cache of balancer addresses tolerates a damaged file, an unwritable folder and an invalid address', () => {
  const file = path.join(folder, 'damaged.json');
  writeFileSync(file, '{');
  const addresses = new KnownAddresses(GIVEN, file);
  for (const wrong of [{ balancers: [] }, { balancers: ['ipc://x'] }, { gateways: ['http://c/'] }])
    addresses.learn({ ...REPORTED, ...wrong });
  expect(addresses.all()).toEqual(GIVEN.balancers);

  const unsaved = new KnownAddresses(GIVEN, path.join(file, 'below'));
  unsaved.learn(REPORTED);
  expect(unsaved.url).toBe(REPORTED.url);
});

test('the placeholder localhost URL of a chat without a public URL is never dialled', () => {
  expect(new KnownAddresses({ ...GIVEN, url: 'http://localhost:6680/' }).all()).toEqual(GIVEN.balancers);
});

test.each([
  ['no longer dialled once the chat has given it up', 'https://old/', []],
  ['still dialled if it is an alias that the chat has never reported', 'https://tunnel/', ['https://tunnel/']],
])('the URL of a link is %s', (_, url, kept) => {
  const restarted = () => new KnownAddresses({ ...GIVEN, url }, path.join(folder, `${kept.length}.json`));
  for (const reported of ['https://old', 'https://new', 'https://chat'])
    restarted().learn({ ...REPORTED, url: reported });
  expect(restarted().all().slice(3)).toEqual(['https://chat/', ...kept, 'https://c/']);
});
