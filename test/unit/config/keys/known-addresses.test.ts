import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { KeyTarget } from '../../../../src/config/keys/key-file';
import { KnownAddresses, knownAddressesOf } from '../../../../src/config/keys/known-addresses';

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

describe('the URL from an invitation link or a token', () => {
  const given = { ...GIVEN, url: 'https://given' };
  const isDialled = (addresses: KnownAddresses) => addresses.all().includes('https://given/');

  test('is used for connecting until the chat reports a different URL, even if the chat has never confirmed the first one', () => {
    const addresses = new KnownAddresses(given);
    expect(isDialled(addresses)).toBe(true);
    addresses.learn(REPORTED);
    expect(isDialled(addresses)).toBe(false);
  });

  test('is not dialled after a restart once the chat has moved to another URL', () => {
    const restarted = () => new KnownAddresses(given, path.join(folder, 'moved.json'));
    restarted().learn({ ...REPORTED, url: given.url });
    restarted().learn(REPORTED);
    expect(isDialled(restarted())).toBe(false);
  });
});

test('an address cache written by 0.5.0 keeps its addresses, but the client no longer connects to the URL in its `alias` field', () => {
  const file = path.join(folder, 'alias.json');
  writeFileSync(file, JSON.stringify({ ...REPORTED, alias: 'https://alias/', bindsLogins: false }));
  expect(new KnownAddresses(GIVEN, file).all().slice(3)).toEqual(['https://chat/', 'https://c/']);
});

test("a client with a token writes no address cache until the chat's URL changes, and from then on no longer uses the token's old URL", () => {
  const security = { connecting: () => ({ theirs: 'key' }) } as unknown as KeyTarget['security'];
  const chat = { endpoints: GIVEN.balancers, cluster: 'test', security };
  const restarted = (isByToken = true) => knownAddressesOf({ ...GIVEN, url: 'https://old' }, chat, isByToken);
  jest.replaceProperty(process, 'env', { ...process.env, XDG_STATE_HOME: path.join(folder, 'state') });
  restarted().learn({ ...REPORTED, url: 'https://old' });
  expect(existsSync(path.join(folder, 'state'))).toBe(false);
  restarted().learn(REPORTED);
  expect(restarted().all()).not.toContain('https://old/');
  // Clients without a token ignore this cache, because anybody can forge a token that names this chat's key.
  expect(restarted(false).url).toBe('https://old');
  jest.restoreAllMocks();
});
