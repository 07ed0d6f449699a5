/** Queue sizes, message sizes and timeouts of the ZeroMQ sockets. */
export interface TransportLimits {
  /**
   * The maximum number of messages that ZeroMQ queues per peer; further ones are dropped or refused. Must not be 0, which means
   * unlimited. A peer that stops reading pins this many messages of any size, so set it no higher than bursts require.
   */
  readonly sendHighWaterMark: number;
  readonly receiveHighWaterMark: number;
  /** The maximum number of messages, and of bytes, queued for a DEALER socket whose connection is full. */
  readonly outboxMessages: number;
  readonly outboxBytes: number;
  /** The maximum size of a message, summed over its frames. */
  readonly maxMessageBytes: number;
  /** The maximum number of ZeroMQ sockets in a process. Each socket counts twice, because its monitor is a socket too. */
  readonly maxSockets: number;
  /** The maximum number of requests queued for one peer. */
  readonly peerRequests: number;
  /**
   * The delay before reconnecting. It doubles with each attempt, from `reconnectMs` up to `reconnectMaxMs`, and each
   * process adds its own jitter. For connections to a server, it doubles only once.
   */
  readonly reconnectMs: number;
  readonly reconnectMaxMs: number;
  /** The timeout for a connection's handshake. */
  readonly handshakeMs: number;
  /**
   * A peer that reads nothing for this long loses its connection and its queue. This is TCP_USER_TIMEOUT, which also runs while
   * the peer advertises a zero window.
   */
  readonly unreadMs: number;
  /** The interval of ZeroMQ's own (ZMTP) heartbeats, which detect a host that vanished without closing its connections. */
  readonly zmtpHeartbeatMs: number;
  /** A connection is closed if the peer does not answer a ZeroMQ heartbeat within this time, or if a balancer is silent for as long. */
  readonly zmtpTimeoutMs: number;
}
