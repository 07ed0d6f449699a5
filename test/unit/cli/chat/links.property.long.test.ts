/**
 * A terminal client opens invitation links from its own chat and from an attacker (the "stranger"), who relays the client's logins to that
 * chat. Meanwhile, the chat's URL and the network change. The code that chooses keys and addresses is real, including its files. The
 * network and both chats are simulated.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import fc from 'fast-check';
import { confirmLink } from '../../../../src/cli/chat/confirm-link';
import { signerFor } from '../../../../src/cli/chat/identity';
import { prepareKeys } from '../../../../src/cli/chat/sign-in';
import { type Target, targetOf } from '../../../../src/cli/chat/target';
import { withUserSession } from '../../../../src/cli/chat/user-session';
import { createClientTransport } from '../../../../src/client/library/transport';
import { Identity } from '../../../../src/client/session/identity';
import { joinedKeyFile, readJoinedKey } from '../../../../src/config/keys/invitation-link';
import { type KeyFile, writeKeyFile } from '../../../../src/config/keys/key-file';
import { keyText } from '../../../../src/lib/signer';
import { z85 } from '../../../../src/lib/z85';
import { newKeyPair } from '../../../../src/protocol/transport/security';
import type { OpenRequest } from '../../../../src/protocol/wire/client';
import { type Addresses, encodeToClient } from '../../../../src/protocol/wire/frames';
import { isProof } from '../../../../src/protocol/wire/proof';
import { NOTHING_SEEN, salt } from '../../../support/people';

jest.mock('../../../../src/cli/chat/user-session', () => ({ withUserSession: jest.fn() }));
jest.mock('../../../../src/client/library/transport', () => ({ createClientTransport: jest.fn() }));
jest.mock('../../../../src/lib/machine', () => ({
  ...jest.requireActual('../../../../src/lib/machine'),
  settledWithin: async () => {},
}));

const [OUR_KEY, THEIR_KEY] = [1, 2].map((n) => z85(Buffer.alloc(32, n))) as [string, string];
const CLIENT_KEYS = newKeyPair();
const OUR_BALANCER = 'tcp://ours:1';
const THEIR_BALANCER = 'tcp://theirs:1';
const NOWHERE = 'tcp://nowhere:1';
const OUR_URLS = ['https://chat/', 'https://moved/'] as const;
const THEIR_URLS = ['https://stranger/', 'http://localhost:1/'] as const;
const NONCE = new Uint8Array(32);

const oneOf = fc.constantFrom;
const network = { reachesBalancer: fc.boolean(), reachesGateway: oneOf(true, true, false) };
const Step = fc.oneof(
  fc.record({ type: oneOf('own link' as const, 'start' as const), ...network }),
  fc.record({ type: oneOf('move' as const), keepsFormer: fc.boolean(), ...network }),
  {
    weight: 2,
    arbitrary: fc.record({
      type: oneOf('hostile link' as const),
      balancerKey: oneOf(OUR_KEY, OUR_KEY, THEIR_KEY),
      url: oneOf(...THEIR_URLS, ...THEIR_URLS, ...OUR_URLS),
      at: fc.shuffledSubarray([OUR_BALANCER, THEIR_BALANCER, NOWHERE], { minLength: 1 }),
      /**
       * The sign-in code in the attacker's link. It is a real code that was already used, a guess, or the real balancer's address,
       * which might trick the client into choosing the real chat's key file.
       */
      code: oneOf('CODE1', 'GUESS', OUR_BALANCER),
      /** The chat URL that the stranger's gateway claims to serve. */
      chatUrl: oneOf(...THEIR_URLS, ...OUR_URLS),
      answer: oneOf('welcome', 'not-invited'),
      ...network,
    }),
  },
);
type Step = typeof Step extends fc.Arbitrary<infer Value> ? Value : never;

function linkOf(publicKey: string, [address = '', ...others]: readonly string[], url: string): KeyFile {
  const balancer = { address, others, publicKey };
  return { cluster: 'team', holder: 'client', ...CLIENT_KEYS, balancer, url };
}

class World {
  /** The chat's URLs, with the current one first. */
  urls: readonly string[] = [OUR_URLS[0]];
  network = { reachesBalancer: true, reachesGateway: true };
  stranger = { answer: 'welcome', chatUrl: '' };
  /** The keys of the person's devices, and the codes with which a device can be added. */
  readonly devices = new Set<string>();
  readonly codes = new Set<string>();
  /** The keys and codes of the logins that the stranger has intercepted and that the real chat would accept. */
  readonly relayed = new Set<string>();
  private links = 0;

  /** Returns who answers at an address. CURVE encryption connects only to a balancer that has the expected key. */
  ownerOf(address: string, balancerKey: string): 'chat' | 'stranger' | undefined {
    const { reachesBalancer, reachesGateway } = this.network;
    const isTheirs = address === THEIR_BALANCER ? balancerKey === THEIR_KEY : THEIR_URLS.some((url) => url === address);
    if (isTheirs) return 'stranger';
    // If the client expects the real chat's key, the stranger's balancer can only forward the encrypted connection to the real one.
    if (address === THEIR_BALANCER) return 'chat';
    const isUp = address === OUR_BALANCER ? reachesBalancer : reachesGateway && this.urls.includes(address);
    return isUp && balancerKey === OUR_KEY ? 'chat' : undefined;
  }

  addressesOf(owner: 'chat' | 'stranger'): Addresses {
    if (owner === 'chat') return { url: this.urls[0], balancers: [OUR_BALANCER], gateways: [] };
    return { url: THEIR_URLS[0], balancers: [OUR_BALANCER, THEIR_BALANCER], gateways: [...THEIR_URLS, ...OUR_URLS] };
  }

  /** Logs in, and returns who accepted the login. The attacker gets the login if any address that a failover could reach is theirs. */
  async login(target: Target, code = ''): Promise<'chat' | 'stranger'> {
    const balancerKey = target.security.connecting('').theirs;
    const signer = signerFor({}, target);
    const addresses = target.addresses.all().filter((address) => this.ownerOf(address, balancerKey));
    const hostile = addresses.filter((address) => this.ownerOf(address, balancerKey) === 'stranger');
    if (addresses.length === 0) throw new Error('no answer');
    for (const url of hostile) {
      const dialled = () => (url === THEIR_BALANCER ? undefined : { url, chatUrl: url });
      const options = { signer, device: '', newSalt: () => salt(1), balancerKey: () => balancerKey, dialled };
      const identity = new Identity('ann', options);
      const { signature } = identity.open(NONCE, target.cluster, NOTHING_SEEN) as OpenRequest;
      const proven = { nonce: NONCE, balancer: OUR_KEY, cluster: 'team', session: identity.session };
      if ([undefined, ...this.urls].some((one) => isProof(signer.key, signature, { ...proven, url: one })))
        this.relayed.add(keyText(signer.key));
      if (this.codes.has(code)) this.relayed.add(code);
    }
    const owner = hostile.length > 0 ? 'stranger' : 'chat';
    const isKnown = this.devices.has(keyText(signer.key));
    const isIn = owner === 'chat' ? isKnown || this.codes.has(code) : this.stranger.answer === 'welcome';
    if (!isIn) throw new Error('refused', { cause: { type: 'error', code: 'not-invited' } });
    if (owner === 'chat') this.devices.add(keyText(signer.key));
    target.addresses.learn(this.addressesOf(owner));
    return owner;
  }

  /** Does what `synod chat LINK` does. Returns who accepted the login, or undefined if it failed. */
  async open(link: KeyFile, code: string) {
    const key = await confirmLink(link, {}).catch((error) => {
      expect(error.message).toContain('only if you trust the link');
      // Simulates a careless user, who deletes the saved key file as the error suggests and tries again.
      rmSync(joinedKeyFile());
      return confirmLink(link, {});
    });
    const target = targetOf({}, key);
    const owner = await prepareKeys(target, {}, code)
      .then(() => this.login(target, code))
      .catch(() => undefined);
    if (owner && key) await writeKeyFile(joinedKeyFile(), key);
    return owner;
  }

  async run(step: Step): Promise<void> {
    this.network = step;
    const [url = ''] = this.urls;
    if (step.type === 'move') this.urls = [OUR_URLS[1], ...(step.keepsFormer ? [OUR_URLS[0]] : [])];
    else if (step.type === 'start') {
      const saved = readJoinedKey();
      if (saved) await this.login(targetOf({}, saved)).catch(() => {});
    } else if (step.type === 'hostile link') {
      this.stranger = step;
      const before = readJoinedKey();
      const isKnown = before?.balancer?.publicKey === OUR_KEY && !before.isUnconfirmed;
      const owner = await this.open(linkOf(step.balancerKey, step.at, step.url), step.code);
      if (isKnown && step.balancerKey === OUR_KEY && step.reachesBalancer) expect(owner).not.toBe('stranger');
      if (owner === 'chat' && !readJoinedKey()?.isUnconfirmed)
        expect(targetOf({}, readJoinedKey()).baseLink()).not.toMatch(/stranger|localhost:1|theirs/);
    } else {
      this.links += 1;
      const code = `CODE${this.links}`;
      this.codes.add(code);
      const owner = await this.open(linkOf(OUR_KEY, [OUR_BALANCER], url), code);
      this.codes.delete(code);
      if (step.reachesBalancer || step.reachesGateway) expect(owner).toBe('chat');
      expect(this.relayed).not.toContain(code);
    }
  }
}

let world: World;
jest.mocked(withUserSession).mockImplementation(async (target) => world.login(target).then(() => true as never));
jest.mocked(createClientTransport).mockImplementation(({ security }) => ({
  connectDealer: (address, onFrames, onConnectionChange) => {
    const owner = world.ownerOf(address, (security as Target['security']).connecting(address).theirs);
    const addresses = owner && world.addressesOf(owner);
    if (owner) void Promise.resolve().then(() => onConnectionChange?.('up'));
    return {
      send: () => addresses && onFrames([encodeToClient({ type: 'addresses', addresses })]),
      gateway: () => ({ url: address, chatUrl: owner === 'chat' ? (world.urls[0] ?? '') : world.stranger.chatUrl }),
      close() {},
    };
  },
  keyAt: () => '',
  close: async () => {},
}));

const root = mkdtempSync(path.join(tmpdir(), 'synod-links-'));
afterAll(() => rmSync(root, { recursive: true }));

test("no hostile link gives an attacker a valid login of a user's device or signs it out, and the chat's own links keep working", async () => {
  const start = oneOf('no account', 'only a key', 'a key and its link');
  const property = fc.property(start, fc.array(Step, { maxLength: 8, size: 'max' }), async (has, steps) => {
    const home = mkdtempSync(path.join(root, 'home-'));
    mkdirSync(path.join(home, 'synod'));
    Object.assign(process.env, { XDG_DATA_HOME: home, XDG_STATE_HOME: home });
    world = new World();
    const own = linkOf(OUR_KEY, [OUR_BALANCER], OUR_URLS[0]);
    const first = keyText(signerFor({}).key);
    if (has !== 'no account') world.devices.add(first);
    if (has === 'a key and its link') await writeKeyFile(joinedKeyFile(), own);
    for (const step of steps) await world.run(step);
    expect([...world.devices].filter((key) => world.relayed.has(key))).toEqual([]);
    if (has !== 'no account') expect(keyText(signerFor({}, targetOf({}, own)).key)).toBe(first);
  });
  await fc.assert(property, { numRuns: 150 });
});
