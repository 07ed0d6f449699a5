/** The ZeroMQ transport with the options that tests use. */
import { defaultLimits } from '../../../../src/config/limits';
import { seededRandom } from '../../../../src/lib/prng';
import type { TransportLimits } from '../../../../src/protocol/transport/limits';
import { INSECURE, type OnRefusal, type SocketSecurity } from '../../../../src/protocol/transport/security';
import type { OnDrop } from '../../../../src/protocol/transport/sockets';
import type { Transport } from '../../../../src/protocol/transport/transport';
import { createZeroMqTransport } from '../../../../src/protocol/transport/zeromq';
import { PATIENCE_MS } from '../../../support/harness/until';

export const TEST_LIMITS: TransportLimits = {
  sendHighWaterMark: 1000,
  receiveHighWaterMark: 1000,
  outboxMessages: 20_000,
  outboxBytes: 16 * 1024 * 1024,
  // Servers size their messages by this limit, so it keeps its default.
  maxMessageBytes: defaultLimits().transport.maxMessageBytes,
  maxSockets: 256,
  peerRequests: 64,
  reconnectMs: 5,
  reconnectMaxMs: 40,
  zmtpHeartbeatMs: 1000,
  // These timeouts are long so that a slow machine does not look like a dead peer. Tests of a timeout override it.
  zmtpTimeoutMs: PATIENCE_MS,
  handshakeMs: PATIENCE_MS,
  unreadMs: PATIENCE_MS,
};

export function createTestTransport(
  limits: Partial<TransportLimits> = {},
  onDrop: OnDrop = () => {},
  security: SocketSecurity = INSECURE,
  onRefusal: OnRefusal = () => {},
): Transport {
  return createZeroMqTransport({
    limits: { ...TEST_LIMITS, ...limits },
    random: seededRandom(1),
    security,
    onDrop,
    onRefusal,
  });
}
