import { runOf } from '../../../../src/chat/values/events';
import { createClientCodec, type ServerMessage, type WireEvent } from '../../../../src/protocol/wire/client';
import { PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { MAX_REQUEST_BYTES, MAX_REQUEST_VALUES } from '../../../../src/protocol/wire/limits';
import { openRequest } from '../../../support/people';
import { messages, requests } from './arbitraries';
import { describeCodec, describeHead } from './codec-suite';
import { packed, unpacked } from './hostile';

const { encodeRequest, decodeRequest, encodeMessage, decodeMessage } = createClientCodec('synod');

describeCodec('client requests', {
  values: requests,
  kindOf: ({ type }) => type,
  encode: encodeRequest,
  decode: decodeRequest,
});
describeCodec('server messages', {
  values: messages,
  kindOf: ({ type }) => type,
  encode: encodeMessage,
  decode: decodeMessage,
});
describeHead('client requests', encodeRequest({ type: 'read', after: 1 }), decodeRequest);
describeHead('server messages', encodeMessage({ type: 'alive' }), decodeMessage);

function message(at: number, more: Partial<WireEvent> = {}): WireEvent {
  return {
    kind: 'message',
    position: 500 + at,
    round: 70,
    time: 1_790_000_000_000,
    room: 'lobby',
    index: 400 + at,
    session: '0123456789abcdef',
    nick: 'alice',
    author: 7,
    seq: 30 + at,
    text: `line ${at}`,
    ...more,
  };
}

/** The number of MessagePack values in one encoded run, which is a group of consecutive events that share a header. */
const RUN_VALUES = 12;

/** Encodes the events as a `deliver` message. */
function delivered(events: readonly WireEvent[]): Buffer {
  return encodeMessage({ type: 'deliver', epoch: '', runs: events.map(runOf) });
}

function runsOf(events: readonly WireEvent[]): readonly unknown[][] {
  const [, , values] = (unpacked(delivered(events)) as [number, string, [number, string, unknown[]]])[2];
  return Array.from({ length: values.length / RUN_VALUES }, (_, run) =>
    values.slice(run * RUN_VALUES, (run + 1) * RUN_VALUES),
  );
}

test('decoding refuses requests and messages of an unknown type', () => {
  expect(decodeRequest(packed([PROTOCOL_VERSION, 'synod', [99]]))).toEqual({ bad: 'message: unknown kind' });
  expect(decodeMessage(packed([PROTOCOL_VERSION, 'synod', [99]]))).toEqual({ bad: 'message: unknown kind' });
});

test('decoding rejects a cluster status with more than 16 servers', () => {
  const ballot = { counter: 1, server: 2 };
  const glance = { id: 1, state: 'leader', committed: 1, lag: 0, clients: 0, silentMs: 0, erased: 0 } as const;
  const servers = new Array(17).fill(glance);
  expect(decodeMessage(encodeMessage({ type: 'cluster', id: 1, server: 1, ballot, servers, balancers: [] }))).toEqual({
    bad: 'servers: not a list of at most 16',
  });
});

test('a request with too many bytes or too many values is refused', () => {
  const largest = encodeRequest({ type: 'submit', group: new Uint8Array(MAX_REQUEST_BYTES - 20) });
  expect(decodeRequest(largest)).not.toHaveProperty('bad');
  const beyond = encodeRequest({ type: 'submit', group: new Uint8Array(MAX_REQUEST_BYTES) });
  expect(decodeRequest(beyond)).toHaveProperty('bad', expect.stringContaining(`more than ${MAX_REQUEST_BYTES}`));
  const crowd = packed([PROTOCOL_VERSION, 'synod', [2, new Array<number>(100_000).fill(0)]]);
  expect(decodeRequest(crowd)).toEqual({ bad: `more than ${MAX_REQUEST_VALUES} values` });
});

test.each([
  ['key', 32],
  ['salt', 16],
  ['signature', 64],
])('the %s of an `open` request must have exactly %d bytes', (name, count) => {
  const whole = openRequest(1, new Uint8Array(32), { nick: 'alice' });
  const open = (bytes: number) => decodeRequest(encodeRequest({ ...whole, [name]: new Uint8Array(bytes) }));
  expect(open(count)).not.toHaveProperty('bad');
  for (const bytes of [0, count - 1, count + 1]) {
    expect(open(bytes)).toEqual({ bad: `${name}: ${bytes} bytes, not ${count}` });
  }
});

test('a decoded request does not keep the receive buffer in memory', () => {
  const bytes = Buffer.concat([encodeRequest({ type: 'submit', group: new Uint8Array(10) }), Buffer.alloc(100_000)]);
  const request = decodeRequest(bytes.subarray(0, bytes.length - 100_000));
  if ('bad' in request || request.type !== 'submit') throw new Error('not decoded');
  expect(request.group.buffer.byteLength).toBe(10);
});

describe('when consecutive events are encoded in groups with a shared header (runs),', () => {
  test('consecutive messages of one author share one header', () => {
    const events = Array.from({ length: 128 }, (_, at) => message(at));
    expect(runsOf(events)).toHaveLength(1);
    const one = delivered(events.slice(0, 1)).length;
    const all = delivered(events).length;
    const texts = events.slice(1).reduce((sum, { text }) => sum + 1 + text.length, 0);
    expect(all - one - texts).toBeLessThan(10);
  });

  test.each<Partial<WireEvent>>([
    { kind: 'action' },
    { position: 777 },
    { round: 71 },
    { time: 1_790_000_000_001 },
    { room: 'other' },
    { index: 777 },
    { session: 'fedcba9876543210' },
    { nick: 'bob' },
    { seq: 777 },
  ])('an event that differs from the previous one by %j starts a new run, and decodes unchanged', (difference) => {
    const events = [message(0), message(1, difference)];
    expect(runsOf(events)).toHaveLength(2);
    expect(decodeMessage(delivered(events))).toEqual({ type: 'deliver', epoch: '', runs: events.map(runOf) });
  });

  test('events other than messages, such as joins, are never merged into one run', () => {
    expect(runsOf([message(0, { kind: 'join' }), message(1, { kind: 'join' })])).toHaveLength(2);
  });

  test('a run with wrong text lengths, invalid UTF-8, several non-message events or unsafe numbers is refused', () => {
    const change = (event: WireEvent, at: number, value: unknown) => {
      const fields = unpacked(delivered([event])) as [number, string, [number, string, unknown[]]];
      fields[2][2].splice(at, 1, value);
      return decodeMessage(packed(fields));
    };
    // The run's only text, "line 0", has six bytes, so the only valid list of text lengths is [6].
    for (const lengths of [[], [5], [7], [3, 4], [-1, 7], ['line 0']]) {
      expect(change(message(0), 9, lengths)).toHaveProperty('bad');
    }
    expect(change(message(0), 9, [2, 0, 4])).not.toHaveProperty('bad');
    expect(change(message(0, { kind: 'join' }), 9, [2, 4])).toHaveProperty('bad');
    expect(change(message(0), 10, Buffer.from('lin\xe9 0', 'latin1'))).toHaveProperty('bad');
    // This splits the two bytes of one character between two texts.
    expect(change(message(0, { text: 'é' }), 9, [1, 1])).toHaveProperty('bad');
    expect(change(message(0), 10, 'line 0')).toHaveProperty('bad');
    for (const field of [6, 7, 8]) expect(change(message(0), field, Number.MAX_SAFE_INTEGER)).toHaveProperty('bad');
    expect(change(message(0), 2, 'not a session')).toHaveProperty('bad');
    expect(change(message(0), 0, -1)).toHaveProperty('bad');
    // Unknown event kinds from a later version are accepted. One decodes as a message, and the other as `unknown`.
    expect(change(message(0), 0, 9999)).toMatchObject({ runs: [{ kind: 'message' }] });
    expect(change(message(0), 0, 9998)).toMatchObject({ runs: [{ kind: 'unknown' }] });
  });
});

test('decoding refuses an acknowledgement with a missing field, an extra field or a huge command count', () => {
  const acks: ServerMessage = { type: 'acks', runs: [{ firstSeq: 1, count: 2, firstPosition: 3, round: 4 }] };
  const fields = unpacked(encodeMessage(acks)) as [number, string, unknown[]];
  for (const numbers of [
    [1, 2, 3],
    [1, 2, 3, 4, 5],
    [1, 1e9, 3, 4],
  ]) {
    fields[2][1] = numbers;
    expect(decodeMessage(packed(fields))).toHaveProperty('bad');
  }
});
