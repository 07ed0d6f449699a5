/**
 * Checks fairness under faults. An abusive ("greedy") member sends bursts of commands, some of them aimed at an ordinary ("calm") member,
 * who must still be served. Both stay out of the other clients' rooms, so that they do not disturb the checks of what those clients see.
 */

import { person, personKey } from '../../support/people';
import { CalmMember, GreedyMember, type Seat } from '../greedy/members';
import type { VirtualCluster } from './cluster';
import { streamOf } from './plan';
import { Host, type VirtualProcess } from './process';
import { Violation } from './trace';

const GREEDY = 9001;
const CALM = 9002;
export const GREEDY_KEY = personKey(GREEDY);
const BURST_MS = 150;
/** The share of runs in which the abusive member starts by using up its quota of rooms. In the others, it creates rooms at random. */
const ROOMS_FIRST = 0.25;

export class Greedy {
  private readonly greedyProcess: VirtualProcess;
  private readonly calmProcess: VirtualProcess;
  private readonly calm: CalmMember;

  constructor(
    private readonly cluster: VirtualCluster,
    seed: number,
  ) {
    this.greedyProcess = cluster.process(new Host('greedy'));
    this.calmProcess = cluster.process(new Host('calm'));
    const appetite = {
      random: streamOf(seed, 33),
      sessions: 1,
      accounts: { bots: 1, invitees: 1 },
      burst: 16,
      subscriptions: 8,
      files: { chance: 0.05, bytes: 3000 },
      maxBytes: 1500,
      others: ['calm'],
    };
    const greedy = new GreedyMember(this.seatOf(this.greedyProcess, GREEDY), appetite);
    if (streamOf(seed, 34).next() < ROOMS_FIRST) this.greedyProcess.guard(() => greedy.exceedRoomShare())();
    // The abusive member starts only after the ordinary member has joined, because it could otherwise take that member's nick.
    this.greedyProcess.timers.every(BURST_MS, () => this.calm.waitsMs.length > 0 && greedy.act());
    this.calm = new CalmMember(this.seatOf(this.calmProcess, CALM), (what) => {
      throw new Violation('shares', what);
    });
  }

  /** Lets the calm member create a room, post, invite and upload. @returns a condition that holds once all of that has succeeded */
  takeShare(): () => boolean {
    this.calmProcess.guard(() => this.calm.takeShare())();
    return () => this.calm.isServed;
  }

  stop(): void {
    this.greedyProcess.kill();
    this.calmProcess.kill();
  }

  private seatOf(machine: VirtualProcess, number: number): Seat {
    const { cluster } = this;
    const transport = cluster.transportOf(machine);
    return { nick: machine.host.name, signer: person(number), config: cluster.config, transport, machine };
  }
}
