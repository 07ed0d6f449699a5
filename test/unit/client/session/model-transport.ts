/** A transport to a model of a cluster, so that a real client runs without sockets or processes. */
import { seededRandom } from '../../../../src/lib/prng';
import type { Dealer, Frames, Transport } from '../../../../src/protocol/transport/transport';
import { createClientCodec } from '../../../../src/protocol/wire/client';
import { decodeClient, encodeToClient, type ToClientFrame } from '../../../../src/protocol/wire/frames';
import { ModelCluster } from './model';

/** The name of the simulated cluster. */
export const CLUSTER = 'm';

export class ModelTransport {
  readonly cluster: ModelCluster;
  private readonly codec = createClientCodec(CLUSTER);
  private readonly shells: ((frames: Frames) => void)[] = [];
  /** While false, the cluster commits nothing. */
  commits = true;
  /** If set, the balancer answers a hello with this frame instead of assigning a server. */
  wait: ToClientFrame | undefined;
  /** While false, clients get no response. */
  answers = true;
  /** While true, requests to read the log are lost. */
  losesReads = false;

  constructor(clients = 1) {
    this.cluster = new ModelCluster(clients, seededRandom(1));
  }

  /** Creates the transport for one more client. */
  get transport(): Transport {
    const connectDealer = (_: string, onFrames: (frames: Frames) => void): Dealer => this.connect(onFrames);
    return { connectDealer, keyAt: () => '' } as unknown as Transport;
  }

  private connect(onFrames: (frames: Frames) => void): Dealer {
    const client = this.shells.push(onFrames) - 1;
    return {
      send: ([route, payload]) => {
        const frame = route && decodeClient(route);
        if (!frame || !this.answers) return;
        if (frame.type === 'hello' && this.wait) return this.emit(client, this.wait);
        const request = payload && payload.length > 0 ? this.codec.decodeRequest(payload) : undefined;
        if (request && 'bad' in request) throw new Error(request.bad);
        if (request?.type === 'read' && this.losesReads) return;
        this.cluster.send(client, request ? { frame, request } : { frame });
        setImmediate(() => this.pump(client));
      },
      close: () => {},
    };
  }

  /** Handles this client's next frame, then delivers all pending frames to all clients. */
  pump(client: number): void {
    this.cluster.arrive(client);
    if (this.commits) this.cluster.commit();
    for (const to of this.shells.keys()) {
      for (let down = this.cluster.next(to); down; down = this.cluster.next(to)) {
        const payload = down.message ? this.codec.encodeMessage(down.message) : new Uint8Array(0);
        this.shells[to]?.([encodeToClient(down.frame), payload]);
      }
    }
  }

  private emit(client: number, frame: ToClientFrame): void {
    setImmediate(() => this.shells[client]?.([encodeToClient(frame), new Uint8Array(0)]));
  }
}
