/** A server's connection to one balancer. */
import type { Timers } from '../../lib/machine';
import type { ClientTransport, ConnectionState, Dealer, Frames } from '../../protocol/transport/transport';

/** Silence is measured in ticks, so that a pause of this process does not count. */
const TICKS_PER_TIMEOUT = 5;

interface LinkOptions {
  readonly transport: ClientTransport;
  readonly timers: Timers;
  readonly timeoutMs: number;
  onFrames(frames: Frames): void;
  /** Called for each new connection. Frames may have been lost before it. */
  onUp(): void;
}

/**
 * Connects as a client does, without ZMTP heartbeats. A balancer answers the server's own heartbeats, so a connection that is silent
 * for `timeoutMs` is replaced. TCP would not notice that behind a proxy. A balancer may be down for days, so frames are dropped
 * while there is no connection.
 */
export function linkToBalancer(address: string, { transport, timers, timeoutMs, onFrames, onUp }: LinkOptions): Dealer {
  let [isUp, silentTicks] = [false, 0];
  const onHeard = (frames: Frames) => {
    silentTicks = 0;
    onFrames(frames);
  };
  const onConnectionChange = (state: ConnectionState) => {
    [isUp, silentTicks] = [state === 'up', 0];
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
