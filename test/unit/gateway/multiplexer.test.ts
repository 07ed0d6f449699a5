/** Tests the order in which a gateway relays the requests of its clients. */

import { Multiplexer } from '../../../src/gateway/multiplexer/multiplexer';
import type { UpstreamOptions } from '../../../src/gateway/multiplexer/upstream';
import { thisMachine } from '../../../src/lib/machine';
import { decodeToClient, encodeClient, PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { LIMITS } from '../server/harness';

jest.mock('../../../src/gateway/multiplexer/upstream');

test("a request that is attached to a client's `hello` is relayed first, even if the client sends another request as soon as it is assigned a server", () => {
  const multiplexer = new Multiplexer({ machine: thisMachine, cluster: 'test' } as UpstreamOptions, LIMITS.balancer);
  multiplexer.upstream.server = 1;
  const connection = multiplexer.open(
    ([route = new Uint8Array()]) => {
      const frame = decodeToClient(route);
      if (frame?.type === 'assigned')
        connection.send([encodeClient({ type: 'data', assignment: frame.assignment }), Uint8Array.of(2)]);
    },
    () => {},
  );
  connection.send([
    encodeClient({ type: 'hello', version: PROTOCOL_VERSION, cluster: '', previous: 0 }),
    Uint8Array.of(1),
  ]);
  const relayed = jest
    .mocked(multiplexer.upstream.send)
    .mock.calls.map(([item]) => 'payload' in item && item.payload[0]);
  expect(relayed).toEqual([1, 2]);
});
