/**
 * A transport for testing message loss. It wraps another transport, drops and reorders published messages according to a seed,
 * and can cut connections. It drops whole messages, because corrupting bytes on the wire would make ZeroMQ drop the connection
 * instead of a single message.
 */
import { type Random, randomInt } from '../../../../src/lib/prng';
import type { Closable, ConnectionState, Requester, Transport } from '../../../../src/protocol/transport/transport';

export interface LossPolicy {
  readonly random: Random;
  /** The share of published messages that a subscriber does not get, 0 to 1. */
  readonly loss: number;
  /** The fraction of published messages (0 to 1) that are delayed until up to `late` later messages have been delivered. */
  readonly reorder: number;
  readonly late: number;
}

/** The transport, with methods to cut and restore its connections. */
export interface LossyTransport extends Transport {
  /** From now on nothing passes between this transport and the socket bound at this address. */
  cut(address: string): void;
  repair(address: string): void;
  /** The number of published messages that were lost on purpose. */
  readonly lost: number;
}

interface Held {
  readonly payload: Uint8Array;
  passBy: number;
}

export function lossyTransport(inner: Transport, policy: LossPolicy): LossyTransport {
  const cuts = new Set<string>();
  let lost = 0;

  const connectSubscriber = (
    address: string,
    onMessage: (payload: Uint8Array) => void,
    onConnectionChange: (state: ConnectionState) => void,
  ): Closable => {
    let held: Held[] = [];
    const pass = (payload: Uint8Array) => {
      onMessage(payload);
      for (const each of held) each.passBy -= 1;
      const due = held.filter(({ passBy }) => passBy <= 0);
      held = held.filter(({ passBy }) => passBy > 0);
      for (const each of due) onMessage(each.payload);
    };
    return inner.connectSubscriber(
      address,
      (payload) => {
        if (cuts.has(address) || policy.random.next() < policy.loss) lost += 1;
        else if (policy.random.next() < policy.reorder) {
          held.push({ payload: payload.slice(), passBy: randomInt(policy.random, 1, policy.late + 1) });
        } else pass(payload);
      },
      onConnectionChange,
    );
  };

  const connectRequester = (address: string): Requester => {
    const requester = inner.connectRequester(address);
    return {
      sendRequest: async (request, timeoutMs) => {
        if (!cuts.has(address)) return requester.sendRequest(request, timeoutMs);
        await new Promise((resolve) => setTimeout(resolve, timeoutMs));
        return undefined;
      },
      close: () => requester.close(),
    };
  };

  return {
    bindPublisher: (address) => inner.bindPublisher(address),
    connectSubscriber,
    bindReplier: (address, onRequest) => inner.bindReplier(address, onRequest),
    connectRequester,
    bindRouter: (address, handlers, intake) => inner.bindRouter(address, handlers, intake),
    connectDealer: (address, onMessage, onConnectionChange) => {
      const dealer = inner.connectDealer(
        address,
        (frames) => (cuts.has(address) ? undefined : onMessage(frames)),
        onConnectionChange,
      );
      return {
        send: (frames) => {
          if (!cuts.has(address)) dealer.send(frames);
        },
        close: () => dealer.close(),
      };
    },
    keyAt: (address) => inner.keyAt(address),
    close: (lingerMs) => inner.close(lingerMs),
    cut: (address) => void cuts.add(address),
    repair: (address) => void cuts.delete(address),
    get lost() {
      return lost;
    },
  };
}
