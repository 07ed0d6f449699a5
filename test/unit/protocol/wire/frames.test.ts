import assert from 'node:assert/strict';
import fc from 'fast-check';
import {
  decodeClient,
  decodeServer,
  decodeToClient,
  decodeToServer,
  encodeClient,
  encodeServer,
  encodeToClient,
  encodeToServer,
} from '../../../../src/protocol/wire/frames';
import { MAX_FAN_OUT } from '../../../../src/protocol/wire/limits';
import { clientFrames, serverFrames, toClientFrames, toServerFrames } from './arbitraries';
import { mutated, prefixes, samples } from './hostile';

/** The four directions of frames, each with its encoder and decoder. */
const UNIONS = [
  { name: 'client to balancer', frames: clientFrames, encode: encodeClient, decode: decodeClient },
  { name: 'balancer to client', frames: toClientFrames, encode: encodeToClient, decode: decodeToClient },
  { name: 'server to balancer', frames: serverFrames, encode: encodeServer, decode: decodeServer },
  { name: 'balancer to server', frames: toServerFrames, encode: encodeToServer, decode: decodeToServer },
] as unknown as readonly {
  name: string;
  frames: fc.Arbitrary<{ readonly type: string }>;
  encode(frame: unknown): Uint8Array;
  decode(bytes: Uint8Array): { readonly type: string } | undefined;
}[];

describe.each(UNIONS)('for routing frames from $name,', ({ frames, encode, decode }) => {
  test('every frame round-trips through encoding', async () => {
    await fc.assert(
      fc.property(frames, (frame) => expect(decode(encode(frame))).toEqual(frame)),
      { numRuns: 500 },
    );
  });

  test('a frame that is truncated or has trailing bytes is refused', async () => {
    for (const frame of await samples(frames, 60)) {
      const bytes = encode(frame);
      // The length of a frame for several clients gives their number, so truncating it between two recipients leaves a valid frame.
      const fanOut = 'to' in frame;
      for (const part of prefixes(bytes)) {
        if (!fanOut || part.length % 8 !== 1) assert.equal(decode(part), undefined);
      }
      expect(decode(Uint8Array.from([...bytes, 0]))).toBeUndefined();
    }
  });

  test('arbitrary bytes are refused, or decode to a frame that round-trips', async () => {
    const bytes = fc.oneof(fc.uint8Array({ maxLength: 40 }), mutated(frames.map(encode)));
    await fc.assert(
      fc.property(bytes, (some) => {
        const frame = decode(some);
        if (frame !== undefined) expect(decode(encode(frame))).toEqual(frame);
      }),
      { numRuns: 1000 },
    );
  });

  test('a frame that is meant for another direction, such as client to balancer instead of server to balancer, is refused', async () => {
    for (const other of UNIONS) {
      if (other.decode === decode) continue;
      for (const frame of await samples(other.frames, 40)) expect(decode(other.encode(frame))).toBeUndefined();
    }
  });
});

test('a frame is decoded from a slice of a larger buffer', () => {
  const to = [
    { assignment: 1, number: 2 },
    { assignment: 2 ** 32 - 1, number: 2 ** 32 - 1 },
  ];
  const bytes = encodeServer({ type: 'data', to });
  const inside = Buffer.concat([Buffer.alloc(3), bytes, Buffer.alloc(3)]).subarray(3, 3 + bytes.length);
  expect(decodeServer(inside)).toEqual({ type: 'data', to });
});

test('a data frame addresses at most MAX_FAN_OUT clients', () => {
  const to = Array.from({ length: MAX_FAN_OUT }, (_, index) => ({ assignment: index, number: index + 1 }));
  const bytes = encodeServer({ type: 'data', to });
  const decoded = decodeServer(bytes);
  const same = decoded?.type === 'data' && decoded.to.every(({ assignment, number }) => assignment + 1 === number);
  expect(same).toBe(true);
  expect(decodeServer(Buffer.concat([bytes, Buffer.alloc(8)]))).toBeUndefined();
  expect(() => encodeServer({ type: 'data', to: [...to, { assignment: 7, number: 8 }] })).toThrow('at most');
});

test('a cluster name over 64 characters and a reason over 255 are refused', () => {
  const hello = (cluster: string) => encodeClient({ type: 'hello', version: 1, cluster, previous: 0 });
  expect(decodeClient(hello('c'.repeat(64)))).toBeDefined();
  expect(decodeClient(hello('c'.repeat(65)))).toBeUndefined();
  const refused = (reason: string) => decodeToClient(encodeToClient({ type: 'refused', reason }));
  expect(refused('x'.repeat(255))).toBeDefined();
  expect(refused('x'.repeat(256))).toBeUndefined();
});

test('a routing frame with invalid UTF-8 or an unknown name is refused', () => {
  const refused = encodeToClient({ type: 'refused', reason: 'abc' });
  const at = refused.indexOf(0x62);
  expect(decodeToClient(refused.with(at, 0x7a))).toEqual({ type: 'refused', reason: 'azc' });
  expect(decodeToClient(refused.with(at, 0xff))).toBeUndefined();
  const wait = (place: string) => decodeToClient(Buffer.from(`\u0002[[1,${place},1,3]]`));
  expect(wait('0')).toEqual({ type: 'wait', reason: 'starting', connected: 1, needed: 3 });
  for (const place of ['9', '-1', 'null', '"starting"']) expect(wait(place)).toBeUndefined();
});

test('a frame that is too long is refused, even if it is valid JSON', () => {
  const unknown = (spaces: number) => decodeToClient(Buffer.from(`\u0002${' '.repeat(spaces)}[[5]]`));
  expect(unknown(100)).toEqual({ type: 'unknown' });
  expect(unknown(16 * 1024)).toBeUndefined();
  const request = (spaces: number) => decodeClient(Buffer.from(`\u0001${' '.repeat(spaces)}[[4]]`));
  expect([request(100), request(2048)]).toEqual([{ type: 'addresses-request' }, undefined]);
});
