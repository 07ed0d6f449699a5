/** A server's connection to one balancer. */
import type { Timers } from '../../lib/machine';
import type { ClientTransport, ConnectionState, Dealer, Frames } from '../../protocol/transport/transport';

/**
 * The timeout for a silent balancer is counted in this many timer ticks, and not in elapsed time. Otherwise a pause of
 * this process would look as if the balancer had stopped answering.
 */
const TICKS_PER_TIMEOUT = 5;

interface LinkOptions {
  readonly transport: ClientTransport;
  readonly timers: Timers;
  readonly timeoutMs: number;
  onFrames(frames: Frames): void;
  /** Called each time the connection is established. Frames sent before that may have been lost. */
  onUp(): void;
}

/**
 * Connects to a balancer, and reconnects if it is silent for `timeoutMs`. A balancer answers each of the server's
 * heartbeats, so silence means a dead connection, which TCP would not notice behind a proxy. Like a client's
 * connection, this one uses no ZMTP heartbeats. Frames are dropped and not queued while there is no connection, because
 * a balancer may be down for days.
 */
export function linkToBalancer(address: string, { transport, timers, timeoutMs, onFrames, onUp }: LinkOptions): Dealer {
  let isUp = false;
  let silentTicks = 0;
  const onHeard = (frames: Frames) => {
    silentTicks = 0;
    onFrames(frames);
  };
  const onConnectionChange = (state: ConnectionState) => {
    isUp = state === 'up';
    silentTicks = 0;
    if (isUp) onUp();
  };
  const dial = () => transport.connectDealer(address, onHeard, onConnectionChange, 'tcp');
  let dealer = dial();
  const stopTicking = timers.every(timeoutMs / TICKS_PER_TIMEOUT, () => {
    silentTicks += 1;
    if (!isUp || silentTicks <= TICKS_PER_TIMEOUT) return;
    isUp = false;
    dealer.close();
    dealer = dial();
  });
  return {
    send: (frames) => isUp && dealer.send(frames),
    close() {
      stopTicking();
      dealer.close();
    },
  };
}
