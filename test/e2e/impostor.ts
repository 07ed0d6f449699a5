/** Listens at the address of a cluster process without having its key, and sends forged messages to all who connect. */
import * as zmq from 'zeromq';
import type { ClusterConfig } from '../../src/config/schema';
import { readMonitor } from '../../src/protocol/transport/connection';
import type { KeyPair } from '../../src/protocol/transport/security';
import { receiveAll } from '../../src/protocol/transport/sockets';
import { encodeToClient, encodeToServer, PROTOCOL_VERSION } from '../../src/protocol/wire/frames';
import { createPeerCodec } from '../../src/protocol/wire/peer';

const BETWEEN_LIES_MS = 10;
const NOTHING = Buffer.alloc(0);
/**
 * The ballot number in the forged messages. It is higher than any real one, so a server that trusted the impostor would accept it as
 * leader.
 */
const counter = 1_000_000;

interface Stall {
  readonly socket: zmq.Publisher | zmq.Reply | zmq.Router;
  readonly address: string;
}

export class Impostor {
  /** Connections so far, by address. */
  readonly met = new Map<string, number>();
  /** How many connections have completed the handshake. */
  admitted = 0;
  /** Messages received. */
  heard = 0;
  private lying: NodeJS.Timeout | undefined;
  private readonly ended: Promise<void>[] = [];

  private constructor(private readonly stalls: readonly Stall[]) {}

  /** Impersonates a server at its addresses. If `keys` is undefined, the impostor uses no encryption. */
  static async ofServer(config: ClusterConfig, id: number, keys: KeyPair | undefined): Promise<Impostor> {
    const server = config.servers.find((one) => one.id === id);
    if (!server) throw new Error(`no server ${id}`);
    const publisher = new zmq.Publisher({ linger: 0, sendTimeout: 0, ...curve(keys) });
    const replier = new zmq.Reply({ linger: 0, ...curve(keys) });
    const impostor = new Impostor([
      { socket: publisher, address: server.pub },
      { socket: replier, address: server.rep },
    ]);
    await impostor.open();
    const codec = createPeerCodec(config.cluster);
    const ballot = { counter, server: id };
    const beat = { type: 'Heartbeat', ballot, committed: counter, beat: 1, clients: 0 } as const;
    const lie = Buffer.from(
      codec.encodePeer({ from: id, logId: '', requestId: PROTOCOL_VERSION, wallMs: 0, message: beat }),
    );
    impostor.lying = setInterval(() => void publisher.send(lie).catch(() => {}), BETWEEN_LIES_MS);
    void impostor.answer(replier, (request) => {
      const requested = codec.decodePeer(request);
      const number = 'bad' in requested ? 0 : requested.requestId;
      const values = { type: 'Values', from: 0, values: [], committed: counter, first: counter } as const;
      return Buffer.from(codec.encodePeer({ from: id, logId: '', requestId: number, wallMs: 0, message: values }));
    });
    return impostor;
  }

  /** Impersonates the balancer at both its addresses, and sends a fatal refusal to all who connect. */
  static async ofBalancer({ balancers: [balancer] }: ClusterConfig, keys: KeyPair | undefined): Promise<Impostor> {
    const [clients, servers] = [balancer.clients, balancer.servers].map((address) => ({
      socket: new zmq.Router({ linger: 0, sendTimeout: 0, ...curve(keys) }),
      address,
    })) as [Stall & { socket: zmq.Router }, Stall & { socket: zmq.Router }];
    const impostor = new Impostor([clients, servers]);
    await impostor.open();
    void impostor.refuse(clients.socket, Buffer.from(encodeToClient({ type: 'refused', reason: 'go away' })));
    void impostor.refuse(servers.socket, Buffer.from(encodeToServer({ type: 'refused', reason: 'unknown-server' })));
    return impostor;
  }

  async close(): Promise<void> {
    clearInterval(this.lying);
    for (const { socket } of this.stalls) socket.close();
    await Promise.all(this.ended);
  }

  private async open(): Promise<void> {
    for (const { socket, address } of this.stalls) {
      const ended = readMonitor(socket, (type) => {
        if (type === 'accept') this.met.set(address, (this.met.get(address) ?? 0) + 1);
        if (type === 'handshake') this.admitted += 1;
      });
      this.ended.push(ended);
      await socket.bind(address);
    }
  }

  private async answer(socket: zmq.Reply, lie: (request: Uint8Array) => Buffer): Promise<void> {
    await receiveAll(socket, async ([request]) => {
      this.heard += 1;
      await socket.send(lie(request ?? NOTHING)).catch(() => {});
    });
  }

  private async refuse(socket: zmq.Router, route: Buffer): Promise<void> {
    await receiveAll(socket, async ([peer]) => {
      this.heard += 1;
      await socket.send([peer ?? NOTHING, route, NOTHING]).catch(() => {});
    });
  }
}

function curve(keys: KeyPair | undefined): object {
  return keys ? { curveServer: true, curvePublicKey: keys.publicKey, curveSecretKey: keys.secretKey } : {};
}
