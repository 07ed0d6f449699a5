/** The sockets that a process has on the virtual network. */
import type {
  Closable,
  ConnectionState,
  Dealer,
  Frames,
  PeerKey,
  Publisher,
  Requester,
  Router,
  RouterHandlers,
  Transport,
} from '../../../src/protocol/transport/transport';
import { type Bound, Connection, type ConnectionOptions, copyOf, type EstablishedConnection } from './connection';
import type { Network } from './network';
import type { VirtualProcess } from './process';
import { VirtualRequester } from './virtual-requester';

export class VirtualTransport implements Transport {
  private readonly open = new Set<Closable>();

  constructor(
    private readonly network: Network,
    private readonly process: VirtualProcess,
    /** The most requests to one peer that may be in flight or queued. */
    private readonly peerRequests: number,
  ) {}

  async bindPublisher(address: string): Promise<Publisher> {
    const subscribers = new Set<EstablishedConnection>();
    const close = this.bind(address, {
      process: this.process,
      onUp: (established) => subscribers.add(established),
      onFrames: () => {},
      onDown: (established) => subscribers.delete(established),
    });
    const publish = (payload: Uint8Array) => {
      const frames = copyOf([payload]);
      const sent = [...subscribers].filter(
        (established) => established.connection.isOf(established) && established.connection.sendBack(frames),
      );
      // Report a broadcast to the invariant checks even if nobody is subscribed. It may be a vote, which its sender still counts (ADR 15).
      if (sent.length === 0) this.network.tap.sent(this.process, 'nobody', 'publish', frames, 'lost');
    };
    return { publish, close };
  }

  connectSubscriber(
    address: string,
    onMessage: (payload: Uint8Array) => void,
    onConnectionChange: (state: ConnectionState) => void,
  ): Closable {
    const onFrames = ([payload]: Frames) => onMessage(payload as Uint8Array);
    return this.connect(address, { out: 'publish', back: 'publish', waits: false, onFrames, onConnectionChange });
  }

  async bindReplier(
    address: string,
    onRequest: (request: Uint8Array, answer: (payload: Uint8Array) => void) => void,
  ): Promise<Closable> {
    const requests: { readonly from: EstablishedConnection; readonly frames: Frames }[] = [];
    let isBusy = false;
    const next = () => {
      const request = requests.shift();
      isBusy = request !== undefined;
      if (!request) return;
      const [number, payload] = request.frames as [Uint8Array, Uint8Array];
      onRequest(payload, (answer) => {
        const { from } = request;
        if (from.connection.isOf(from)) from.connection.sendBack(copyOf([number, answer]));
        this.process.timers.soon(next);
      });
    };
    const close = this.bind(address, {
      process: this.process,
      onUp: () => {},
      onFrames: (from, frames) => {
        requests.push({ from, frames });
        if (!isBusy) next();
      },
      onDown: () => {},
    });
    return { close };
  }

  connectRequester(address: string): Requester {
    return new VirtualRequester(
      this.process,
      this.network.conditions,
      `${this.process.host.name} ${address}`,
      this.peerRequests,
      (onFrames, onConnectionChange) =>
        this.connect(address, { out: 'request', back: 'answer', waits: false, onFrames, onConnectionChange }),
    );
  }

  async bindRouter(address: string, handlers: RouterHandlers): Promise<Router> {
    const keys = new Map<EstablishedConnection, PeerKey>();
    const peers = new Map<PeerKey, EstablishedConnection>();
    let last = 0;
    const close = this.bind(address, {
      process: this.process,
      onUp: (established) => {
        last += 1;
        keys.set(established, String(last));
        peers.set(String(last), established);
      },
      onFrames: (established, frames) => {
        const key = keys.get(established);
        if (key !== undefined) handlers.onMessage(key, frames);
      },
      onDown: (established) => {
        peers.delete(keys.get(established) ?? '');
        keys.delete(established);
        handlers.onDisconnect();
      },
    });
    const send = (key: PeerKey, frames: Frames) => {
      const peer = peers.get(key);
      // The peer is gone but this end has not noticed, so the message is lost.
      if (peer && !peer.connection.isOf(peer)) return;
      if (peer?.connection.sendBack(copyOf(frames))) return;
      const reason = peer ? 'full' : 'gone';
      this.process.timers.soon(() => handlers.onUndelivered(key, frames, reason));
    };
    return { send, close };
  }

  connectDealer(
    address: string,
    onFrames: (frames: Frames) => void | Promise<void>,
    onConnectionChange: (state: ConnectionState) => void,
  ): Dealer {
    return this.connect(address, { out: 'client', back: 'client', waits: true, onFrames, onConnectionChange });
  }

  keyAt(): string {
    return '';
  }

  async close(): Promise<void> {
    for (const socket of this.open) socket.close();
  }

  private bind(address: string, bound: Bound): () => void {
    const socket = this.network.bind(address, bound);
    this.open.add(socket);
    return socket.close;
  }

  private connect(address: string, options: ConnectionOptions): Connection {
    const connection = new Connection(this.network, this.process, address, options);
    this.open.add(connection);
    return connection;
  }
}
