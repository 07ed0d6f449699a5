/** Tests that a stuck disk does not delay the other servers, whether it belongs to a follower or to the leader. */
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { LocalCluster } from '../local-cluster';

const POSTS = 60;
const NO_LOSS = { random: { next: () => 0.5 }, loss: 0, reorder: 0, late: 1 };

/** In-memory storage whose writes can be held back, to simulate a stuck disk. */
class Disk {
  readonly storage = memoryStorage();
  private stuck = Promise.resolve();
  private release = () => {};

  constructor() {
    const { storage } = this;
    const write = storage.write.bind(storage);
    storage.write = async (writes) => {
      await this.stuck;
      return write(writes);
    };
  }

  stop(): void {
    this.stuck = new Promise((resolve) => {
      this.release = resolve;
    });
  }

  goOn(): void {
    this.release();
  }
}

let cluster: LocalCluster | undefined;
afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

test.each(['a follower', 'the leader'] as const)(
  'posts are confirmed even while the disk of one of three servers (%s) is stuck',
  async (who) => {
    const disks = new Map<number, Disk>();
    cluster = await LocalCluster.start(
      3,
      () => NO_LOSS,
      (id) => {
        const disk = new Disk();
        disks.set(id, disk);
        return disk.storage;
      },
    );
    const { leader, servers } = await cluster.until('a leader', (report) => report.leader !== 0);
    const stuck = who === 'the leader' ? leader : (servers.find(({ id }) => id !== leader)?.id ?? 0);
    const disk = disks.get(stuck) as Disk;
    let acked = () => {};
    const nextAck = () =>
      new Promise<void>((resolve) => {
        acked = resolve;
      });
    const client = cluster.client('alice', (event) => {
      if (event.type === 'ack') acked();
    });
    const joined = nextAck();
    client.post({ type: 'join', room: 'lobby' }, 'join');
    await joined;
    disk.stop();
    for (let number = 1; number <= POSTS; number += 1) {
      const ack = nextAck();
      client.post({ type: 'say', room: 'lobby', text: `line ${number}`, kind: 'message' }, String(number));
      await ack;
    }
    // All posts were confirmed. If the cluster waited for the stuck disk, not even the first post would have been.
    disk.goOn();
    await cluster.until('three equal servers', (report) => {
      const states = report.servers.map((server) => ('digest' in server ? `${server.applied} ${server.digest}` : ''));
      return new Set(states).size === 1;
    });
  },
);
