import { seededRandom } from '../../../../src/lib/prng';
import { bytes, text, until } from '../../../support/harness/until';
import { type LossPolicy, lossyTransport } from './lossy';
import { MemoryNetwork } from './memory';

const ADDRESS = 'tcp://memory:1';

/** Publishes 1,000 numbers, and returns those that a subscriber receives. */
async function hearing(policy: Omit<LossPolicy, 'random'>, seed: number) {
  const network = new MemoryNetwork();
  const publisher = await network.transport().bindPublisher(ADDRESS);
  const lossy = lossyTransport(network.transport(), { ...policy, random: seededRandom(seed) });
  const got: number[] = [];
  let isUp = false;
  lossy.connectSubscriber(
    ADDRESS,
    (payload) => got.push(Number(text(payload))),
    (state) => {
      isUp = state === 'up';
    },
  );
  await until('up', () => isUp);
  for (let n = 0; n < 1000; n += 1) publisher.publish(bytes(String(n)));
  await new Promise((resolve) => setTimeout(resolve, 5));
  await new Promise((resolve) => setImmediate(resolve));
  return { got, lost: lossy.lost };
}

describe('the lossy transport', () => {
  it('drops the configured fraction of messages, and counts them', async () => {
    const { got, lost } = await hearing({ loss: 0.3, reorder: 0, late: 1 }, 7);
    expect(got).toHaveLength(1000 - lost);
    expect(lost).toBeGreaterThan(200);
    expect(lost).toBeLessThan(400);
    expect(got).toEqual([...got].sort((a, b) => a - b));
  });

  it('reorders the configured fraction of messages, within its limit', async () => {
    const { got, lost } = await hearing({ loss: 0, reorder: 0.2, late: 5 }, 7);
    expect(lost).toBe(0);
    expect(got).not.toEqual([...got].sort((a, b) => a - b));
    // A few messages at the end may still be held back, because no later messages have overtaken them.
    expect(got.length).toBeGreaterThan(990);
    expect(new Set(got).size).toBe(got.length);
  });

  it('behaves identically for the same seed', async () => {
    const policy = { loss: 0.1, reorder: 0.1, late: 3 };
    const once = await hearing(policy, 1);
    const again = await hearing(policy, 1);
    const other = await hearing(policy, 2);
    expect(again).toEqual(once);
    expect(other).not.toEqual(once);
  });

  it('cuts all connections to an address, and restores them', async () => {
    const network = new MemoryNetwork();
    const heard: string[] = [];
    await network.transport().bindRouter(ADDRESS, {
      onMessage: (_, [frame]) => void heard.push(text(frame)),
      onUndelivered: () => {},
      onDisconnect: () => {},
    });
    const requested = 'tcp://memory:2';
    await network.transport().bindReplier(requested, (request, answer) => answer(request));
    const lossy = lossyTransport(network.transport(), { random: seededRandom(1), loss: 0, reorder: 0, late: 1 });
    const dealer = lossy.connectDealer(
      ADDRESS,
      () => {},
      () => {},
    );
    const requester = lossy.connectRequester(requested);
    for (const address of [ADDRESS, requested]) lossy.cut(address);
    dealer.send([bytes('cut')]);
    expect(await requester.sendRequest(bytes('cut'), 10)).toBeUndefined();
    for (const address of [ADDRESS, requested]) lossy.repair(address);
    dealer.send([bytes('repaired')]);
    expect(text(await requester.sendRequest(bytes('repaired'), 20_000))).toBe('repaired');
    await until('it is heard', () => heard.length > 0);
    expect(heard).toEqual(['repaired']);
  });
});
