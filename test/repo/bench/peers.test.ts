/** The benchmark's comparison with other systems, some of which may not be installed. */
import { checkPeers } from '../../../bench/peers';
import { decode, encode, frame, Unframer } from '../../../bench/peers/protobuf';
import { compare, showPeers } from '../../../bench/peers/table';

describe('the protobuf and gRPC encoding for etcd', () => {
  test("a message's fields survive encoding and decoding", () => {
    const long = Buffer.alloc(300, 'x');
    const fields = [
      ...decode(
        encode([
          [1, Buffer.from('key')],
          [20, long],
        ]),
      ),
    ];
    expect(fields).toEqual([
      [1, Buffer.from('key')],
      [20, long],
    ]);
  });

  test('decodes 64-bit varints', () => {
    expect([...decode(Buffer.from('20ffffffffffffffffff01', 'hex'))]).toEqual([[4, 2n ** 64n - 1n]]);
  });

  test('rejects a truncated message', () => {
    expect(() => [...decode(Buffer.from('20ff', 'hex'))]).toThrow('out of range');
  });

  test.each([1, 2, 5, 6, 100])('reassembles messages from chunks of %d bytes', (size) => {
    const sent = ['a', '', 'bcd'].map((text) => Buffer.from(text));
    const bytes = Buffer.concat(sent.map(frame));
    const unframer = new Unframer();
    const received: Buffer[] = [];
    for (let at = 0; at < bytes.length; at += size) received.push(...unframer.push(bytes.subarray(at, at + size)));
    expect(received).toEqual(sent);
  });
});

describe('the comparison with other systems', () => {
  const of = (median: number) => ({ median, min: median, max: median });
  const product = { postsPerSec: of(50_000), p50Ms: of(20), deliveriesPerSec: of(50_000) };
  const peers = compare(product, [
    { name: 'etcd', durable: true, version: '3.4', figures: { postsPerSec: of(7_500), p50Ms: of(100) } },
    { name: 'NATS', durable: false, missing: 'is not installed: apt-get install nats-server' },
  ]);

  test("gives the ratio of Synod's result to each other system's for each metric", () => {
    expect(peers.map(({ ratios }) => ratios)).toEqual([{ postsPerSec: 6.67, p50Ms: 0.2 }, {}]);
  });

  test('lists a system that is not installed, with the command to install it', () => {
    const lines = showPeers(product, true, peers).split('\n');
    expect(lines[1]).toMatch(/Synod +50000 +20$/);
    expect(lines[2]).toMatch(/etcd 3.4 +7500 \(6.67 x\) +100 \(0.2 x\)$/);
    expect(lines[3]).toMatch(/NATS +is not installed: apt-get install nats-server$/);
  });

  test('refuses unsupported workloads and cluster sizes', () => {
    expect(() => checkPeers({ workload: 'flood', servers: 3 })).toThrow('not flood');
    expect(() => checkPeers({ workload: 'throughput', servers: 5 })).toThrow('not of 5');
  });
});
