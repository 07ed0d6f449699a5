/** The limits of sockets. */
export interface TransportLimits {
  /**
   * The most messages that ZeroMQ queues for one peer. After that a socket drops or refuses them. Never 0, which would
   * mean no limit. A peer that stops reading takes the memory of this many messages of any size, so this is only as
   * high as bursts require.
   */
  readonly sendHighWaterMark: number;
  readonly receiveHighWaterMark: number;
  /** The most messages and bytes that wait for a dealer whose connection is full. */
  readonly outboxMessages: number;
  readonly outboxBytes: number;
  /** The largest message, all frames together. */
  readonly maxMessageBytes: number;
  /** The most sockets of one process. Each counts twice, because its monitor is one too. */
  readonly maxSockets: number;
  /** The most questions that wait for one peer. */
  readonly peerRequests: number;
  /**
   * The pause before connecting again. It doubles from the first to the last value. Each process adds a random time.
   * For connections to a server it doubles only once.
   */
  readonly reconnectMs: number;
  readonly reconnectMaxMs: number;
  /** A connection has to finish its handshake in this time, milliseconds. */
  readonly handshakeMs: number;
  /**
   * A peer that reads nothing for this long loses its connection and its queue, milliseconds. This is TCP's user
   * timeout, which also counts while the peer says that its window is full.
   */
  readonly unreadMs: number;
  /** ZMTP heartbeats. If a host disappears without closing its connections, that is noticed after `zmtpTimeoutMs`. */
  readonly zmtpHeartbeatMs: number;
  readonly zmtpTimeoutMs: number;
}
