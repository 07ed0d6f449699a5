import { MAX_PAYLOAD_BYTES } from '../../../../src/protocol/wire/limits';
import { createPeerCodec, type PeerEnvelope } from '../../../../src/protocol/wire/peer';
import { VERSION_0_6 } from '../../../support/releases';
import { envelopes } from './arbitraries';
import { describeCodec, describeHead } from './codec-suite';
import { packed, unpacked } from './hostile';

const { encodePeer, decodePeer } = createPeerCodec('synod');
const ballot = { counter: 3, server: 2 };

function envelope(message: PeerEnvelope['message']): PeerEnvelope {
  return { from: 1, logId: '0123456789abcdef', requestId: 0, wallMs: 1_700_000_000_000, message };
}

/** Encodes a message, lets `change` modify its fields, and returns the result of decoding it. */
function changed(message: PeerEnvelope['message'], change: (fields: unknown[]) => void) {
  const all = unpacked(encodePeer(envelope(message)));
  const [type, ...fields] = all[6] as unknown[];
  change(fields);
  return decodePeer(packed([...all.slice(0, 6), [type, ...fields], ...all.slice(7)]));
}

describeCodec('payloads between servers', {
  values: envelopes,
  kindOf: ({ message }) => message.type,
  encode: (value) => encodePeer(value, VERSION_0_6),
  decode: decodePeer,
});
describeHead('payloads between servers', encodePeer(envelope({ type: 'StatusRequest' })), decodePeer);

test.each([
  ['an unknown', 1000],
  ['a retired', 31],
])('a message of %s type from another server is refused', (_, number) => {
  const fields = unpacked(encodePeer(envelope({ type: 'StatusRequest' })));
  fields[6] = [number];
  expect(decodePeer(packed(fields))).toEqual({ bad: 'message: unknown kind' });
});

test('a malformed log ID is refused', () => {
  for (const logId of ['0123456789abcde', '0123456789ABCDEF', '0123456789abcdef0', ' ']) {
    expect(decodePeer(encodePeer({ ...envelope({ type: 'StatusRequest' }), logId }))).toEqual({
      bad: 'logId: not a log ID',
    });
  }
});

test('a ballot with a counter above 2^48 or a server ID above 65,535 is refused', () => {
  const prepare = (counter: number, server: number) =>
    decodePeer(encodePeer(envelope({ type: 'Prepare', ballot: { counter, server }, from: 0 })));
  expect(prepare(2 ** 48, 65_535)).not.toHaveProperty('bad');
  expect(prepare(2 ** 48 + 1, 2)).toHaveProperty('bad');
  expect(prepare(1, 65_536)).toHaveProperty('bad');
});

test("a Prepare carries its sender's incarnation number", () => {
  const prepare = envelope({ type: 'Prepare', ballot, from: 4, incarnation: 2 });
  expect(decodePeer(encodePeer(prepare))).toEqual(prepare);
});

test('a range of rounds that is reversed or lacks its end is refused', () => {
  const accepted = { type: 'Accepted', ballot, rounds: [{ from: 4, to: 4 }], vector: [1], votes: 0 } as const;
  const withRounds = (...rounds: number[]) => changed(accepted, (fields) => fields.splice(2, 1, rounds));
  expect(withRounds(4, 9, 12, 12)).not.toHaveProperty('bad');
  expect(withRounds(5, 4)).toHaveProperty('bad');
  expect(withRounds(4, 5, 6)).toHaveProperty('bad');
});

test("a peer's message with the incarnation numbers of more than 16 servers is refused", () => {
  const accepted = (length: number) => {
    const vector = new Array<number>(length).fill(1);
    return decodePeer(encodePeer(envelope({ type: 'Accepted', ballot, rounds: [], vector, votes: 0 })));
  };
  expect(accepted(16)).not.toHaveProperty('bad');
  expect(accepted(17)).toHaveProperty('bad');
});

test('a decoded value does not keep the receive buffer in memory', () => {
  const value = new Uint8Array(10).fill(7);
  const message = { type: 'Accept', ballot, round: 1, value, committed: 0 } as const;
  const large = Buffer.concat([encodePeer(envelope(message)), Buffer.alloc(100_000)]);
  const decoded = decodePeer(large.subarray(0, large.length - 100_000));
  if ('bad' in decoded || decoded.message.type !== 'Accept') throw new Error('not decoded');
  expect(decoded.message.value.buffer.byteLength).toBe(10);
});

test('an oversized payload is refused without being parsed', () => {
  expect(decodePeer(Buffer.alloc(MAX_PAYLOAD_BYTES + 1))).toEqual({
    bad: `${MAX_PAYLOAD_BYTES + 1} bytes, more than ${MAX_PAYLOAD_BYTES}`,
  });
});

test('a message from another cluster is refused', () => {
  const bytes = createPeerCodec('other').encodePeer(envelope({ type: 'StatusRequest' }));
  expect(decodePeer(bytes)).toEqual({ bad: 'of another cluster' });
});
