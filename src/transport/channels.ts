/**
 * Several clients of one process on one connection to the balancer, because a connection takes far more memory than a client. Each client
 * has a *channel*, whose number is the last frame of its messages. The balancer treats each channel like a connection.
 */
import type { OnFrames } from './sockets';
import type { ClientTransport, Dealer, Frames, Liveness, OnLink } from './transport';

/** So many messages wait for a client that does not read. The balancer stops sending to it long before. */
const MAX_WAITING = 20_000;

/** @param channels how many clients share a connection */
export function sharingConnections(transport: ClientTransport, channels: number): ClientTransport {
  const connections: SharedConnection[] = [];
  return {
    keyAt: (address) => transport.keyAt(address),
    connectDealer: (address, onMessage, onLink, liveness) => {
      let connection = connections.find((one) => one.address === address && one.liveness === liveness && one.hasRoom);
      if (!connection) {
        connection = new SharedConnection(transport, address, liveness, channels);
        connections.push(connection);
      }
      return connection.open(onMessage, onLink);
    },
  };
}

interface Channel {
  readonly onMessage: OnFrames;
  readonly onLink: OnLink;
  /** What came while its client does not read; undefined: it reads. */
  waiting: Frames[] | undefined;
}

/** It stays open for the next clients, until the transport is closed. */
class SharedConnection {
  private readonly dealer: Dealer;
  private readonly channels = new Map<number, Channel>();
  /** The channel that was closed last comes last: answers to its client may be on their way. */
  private readonly free: number[];
  private link: Parameters<OnLink> | undefined;

  constructor(
    transport: ClientTransport,
    readonly address: string,
    readonly liveness: Liveness | undefined,
    channels: number,
  ) {
    this.free = Array.from({ length: channels }, (_, number) => number);
    this.dealer = transport.connectDealer(
      address,
      (frames) => this.onFrames(frames),
      (...link) => {
        this.link = link;
        for (const { onLink } of this.channels.values()) onLink(...link);
      },
      liveness,
    );
  }

  get hasRoom(): boolean {
    return this.free.length > 0;
  }

  open(onMessage: OnFrames, onLink: OnLink): Dealer {
    const number = this.free.shift() as number;
    const last = Buffer.from([number]);
    const channel: Channel = { onMessage, onLink, waiting: undefined };
    const isOpen = () => this.channels.get(number) === channel;
    this.channels.set(number, channel);
    queueMicrotask(() => this.link && isOpen() && onLink(...this.link));
    return {
      send: (frames) => {
        if (isOpen()) this.dealer.send([...frames, last]);
      },
      close: () => {
        if (!isOpen()) return;
        channel.waiting = undefined;
        this.channels.delete(number);
        this.free.push(number);
      },
    };
  }

  /** Never waits, so a client that does not read holds up no other. */
  private onFrames(frames: Frames): void {
    const channel = this.channels.get(frames.at(-1)?.[0] ?? -1);
    const own = frames.slice(0, -1);
    if (!channel?.waiting) {
      const busy = channel?.onMessage(own);
      if (channel && busy) void readOn(channel, busy);
    } else if (channel.waiting.length < MAX_WAITING) {
      // Copied, because a short frame keeps the memory of others.
      channel.waiting.push(own.map((frame) => Buffer.from(frame)));
    }
  }
}

async function readOn(channel: Channel, busy: Promise<void>): Promise<void> {
  channel.waiting = [];
  await busy;
  for (let frames = channel.waiting?.shift(); frames; frames = channel.waiting?.shift())
    await channel.onMessage(frames);
  channel.waiting = undefined;
}
