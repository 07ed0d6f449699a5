/**
 * Replays a run of the Spin model (paxos.pml) on real Paxos replicas, and compares their state with the model's after each step.
 *
 * A scenario begins with `ballots OLD NEW`, the number of ballots before and after a membership change. Every other line has the form
 * `SERVER STEP => STATE`, where STATE is that server's state in the model after the step. A log entry is written ROUND:BALLOT=VALUE. The
 * value 98 stands for a no-op, and 99 for the membership change. In each step, the server:
 *
 *   stand BALLOT, propose VALUE               stands for election, or proposes a value
 *   issueTicket, saveHints                    agrees to a membership change, or writes the state that it may otherwise lose in a restart
 *   timeout                                   stops waiting for a silent peer during its startup
 *   Prepare BALLOT, Recover FROM INCARNATION  receives that request
 *   stale-Prepare BALLOT                      receives that Prepare as one from an earlier incarnation of its sender
 *   reply, delay-reply, late-reply            receives the latest reply, has it delayed, or receives the delayed one
 *   first-reply FROM                          receives again the reply that it got when it first started
 *   Accept, Heartbeat or Values BALLOT ROUND  receives that message
 *   Accepted FROM/BALLOT/ROUND/VECTOR/COUNT…  counts two votes, or only reads the crash vector and vote count of a single vote
 *   damage ROUND                              restarts with a journal that has lost this committed round
 *   tick                                      notices that it has fetched all rounds that it had lost
 *   restart, wipe, save, rollback             restarts, loses its disk, has its disk copied, or is rolled back to that copy
 *   STEP unwritten                            takes the step, but restarts before the step's disk write
 *
 * The delivered messages are those that the real replicas sent, split by round as in the model. If the model delivers a message that no
 * replica has sent, nothing arrives. Only messages that depend on timers are made up: pre-votes are always granted, and heartbeats and
 * catch-up replies are built from the sender's state.
 */
import { seededRandom } from '../../../src/lib/prng';
import { type Ballot, floorOf, generationOf, NO_BALLOT } from '../../../src/paxos/ballot';
import type { Effect } from '../../../src/paxos/effects';
import type { Change, Ticket } from '../../../src/paxos/members';
import {
  type Accepted,
  type CrashVector,
  mayHaveGaps,
  type PaxosMessage,
  type Recover,
} from '../../../src/paxos/messages';
import { DEFAULT_PAXOS_LIMITS } from '../../../src/paxos/options';
import { Replica } from '../../../src/paxos/replica';
import { judgeRollback, mayLoseDisk, type RollbackVerdict } from '../../unit/paxos/allowed-faults';
import { Disk } from '../../unit/paxos/disk';

const OLD_MEMBERS = [1, 2, 3];
const NEW_MEMBERS = [1, 2, 4];
const NOP = '98';
const CHANGE = '99';
/** The clock stands still, and batches are so small that each command is proposed at once. So a replica acts only when a step says so. */
const NOW_MS = 0;
const LIMITS = { ...DEFAULT_PAXOS_LIMITS, batchBytes: 1 };

export interface Outcome {
  /** Whether all servers committed the same value in each round. */
  readonly agrees: boolean;
  /** Whether allowed-faults.ts permits all faults of the run. */
  readonly isAllowed: boolean;
  /** The steps after which the real state was not the model's. */
  readonly differences: readonly string[];
}

export function replay(scenario: string): Outcome {
  const [head = '', ...lines] = scenario.split('\n').filter((line) => /^\w/.test(line));
  const [, ballots = 0, newBallots = 0] = head.split(' ').map(Number);
  const run = new Run(ballots + 1, newBallots > 0);
  const differences: string[] = [];
  for (const [index, line] of lines.entries()) {
    const [step = '', expected] = line.split(' => ');
    const state = run.play(step);
    if (expected && state !== expected) differences.push(`step ${index + 1}: ${line}, but the code has: ${state}`);
  }
  return { agrees: run.agrees, isAllowed: run.isAllowed, differences };
}

class Server {
  replica!: Replica;
  disk = new Disk();
  backup = new Disk();
  ticket: Ticket | undefined;
  lastVote = { incarnation: 0, votes: 0 };
  /** The kind of disk fault that the server has suffered. It is cleared once the server is a voter of the current membership again. */
  loss: 'wiped' | RollbackVerdict | undefined;

  constructor(readonly id: number) {}

  get memory() {
    return this.replica.context.memory;
  }
}

interface Sent {
  readonly from: number;
  readonly message: PaxosMessage;
}

class Run {
  agrees = true;
  isAllowed = true;
  private readonly servers: readonly Server[];
  /** The latest message that was sent under each name, such as `Recover 1 2 0`. */
  private readonly network = new Map<string, Sent>();
  private readonly chosen = new Map<number, string>();
  private reply: Sent | undefined;
  private lateReply: Sent | undefined;
  private isUnwritten = false;
  private tickets = 0;
  private processes = 0;

  /** The model numbers its ballots consecutively. Those above `floor` stand for the real ballots after the membership change. */
  constructor(
    private readonly floor: number,
    hasChange: boolean,
  ) {
    this.servers = (hasChange ? [1, 2, 3, 4] : OLD_MEMBERS).map((id) => new Server(id));
    const state = { promised: NO_BALLOT, committed: 0, incarnation: 1, vector: [1, 1, 1], voteSummary: [] };
    for (const server of this.servers) {
      if (OLD_MEMBERS.includes(server.id)) server.disk.apply({ state: { ...state, standing: 'voter' } });
      this.restart(server);
    }
    for (const id of OLD_MEMBERS) {
      for (const peer of OLD_MEMBERS.filter((one) => one !== id)) {
        this.play(`${peer} Recover ${id} 0`);
        this.network.set(`first-reply ${peer} ${id}`, this.reply as Sent);
        this.play(`${id} reply`);
      }
    }
    if (hasChange) for (const id of NEW_MEMBERS) this.play(`${id} issueTicket`);
  }

  /** @returns the state of the server that took the step, as the model prints it */
  play(step: string): string {
    const [id, action = '', ...args] = step.replace(' unwritten', '').split(' ');
    const server = this.server(Number(id));
    this.isUnwritten = step.endsWith(' unwritten');
    this.act(server, action, args);
    if (this.isUnwritten) this.restart(server);
    this.publishCommitted(server);
    const { standing, generation, promised, vector, committed, log } = server.memory;
    if (standing === 'voter' && generation === this.generation) server.loss = undefined;
    const entries = log
      .page(0, LIMITS)
      .accepted.map(({ round, ballot, value }) => ` ${round}:${this.numberOf(ballot)}=${textOf(value)}`);
    const digits = digitsOf(vector, generation);
    return `${standing}, promised ${this.numberOf(promised)}, vector ${digits}, committed ${committed}, log${entries.join('')}`;
  }

  private act(server: Server, action: string, args: readonly string[]): void {
    const { replica } = server;
    switch (action) {
      case 'stand':
        return this.stand(server, Number(args[0]));
      case 'propose':
        return this.carry(server, replica.propose([Buffer.from(args.join())], NOW_MS));
      case 'issueTicket':
        this.tickets += 1;
        return this.carry(server, replica.issueTicket(`ticket-${this.tickets}`, NOW_MS));
      case 'Prepare':
      case 'stale-Prepare':
      case 'Accept':
      case 'Heartbeat':
      case 'Values':
        return this.deliver(server, this.network.get([action, ...args].join(' ')));
      case 'Accepted':
        return this.deliverVotes(server, args);
      case 'Recover':
        return this.deliverRecover(server, this.server(Number(args[0])), Number(args[1]));
      case 'reply':
        return this.deliverReply(server, this.reply);
      case 'late-reply':
        return this.deliverReply(server, this.lateReply);
      case 'first-reply':
        return this.deliverReply(server, this.network.get(`first-reply ${args[0]} ${server.id}`));
      case 'delay-reply':
        this.lateReply = this.reply;
        return;
      case 'timeout':
        this.isAllowed &&= server.loss !== 'safe if all answer';
        replica.context.nowMs = NOW_MS + LIMITS.requestTimeoutMs;
        replica.identity.tick();
        return this.finish(server);
      case 'tick':
        replica.identity.tick();
        return this.finish(server);
      case 'saveHints':
      case 'save':
        server.memory.saveHints();
        this.finish(server);
        if (action === 'save') server.backup = server.disk.copy();
        return;
      case 'restart':
        return this.restart(server);
      case 'damage':
        return this.damage(server, Number(args[0]));
      case 'wipe':
        return this.replaceDisk(server, new Disk(), 'wiped');
      case 'rollback':
        return this.replaceDisk(server, server.backup.copy(), this.judge(server));
      default:
        throw new Error(`no such step: ${action}`);
    }
  }

  // ---- Faults -------------------------------------------------------------------------------------------------------

  private restart(server: Server): void {
    this.isAllowed &&= this.servers.every(({ loss }) => loss === undefined || loss === 'wiped');
    this.isUnwritten = false;
    this.processes += 1;
    server.replica = new Replica(
      {
        me: server.id,
        servers: OLD_MEMBERS,
        generation: 0,
        random: seededRandom(1),
        processId: `process-${this.processes}`,
        limits: LIMITS,
        assemble: (commands) => Buffer.concat(commands),
        changeIn: (value, generation) => (textOf(value) === CHANGE && generation === 1 ? this.change : undefined),
      },
      server.disk.load(),
    );
    this.carry(server, server.replica.start(NOW_MS));
  }

  private damage(server: Server, round: number): void {
    this.act(server, 'saveHints', []);
    const state = server.disk.load()?.state;
    this.isAllowed &&= state !== undefined && mayHaveGaps(state) && round < state.committed;
    server.disk.lose(round);
    this.restart(server);
  }

  private replaceDisk(server: Server, disk: Disk, loss: Server['loss']): void {
    const lost = this.servers.filter((one) => one !== server && one.loss);
    this.isAllowed &&= mayLoseDisk(lost.length, 1) && loss !== 'unsafe';
    server.disk = disk;
    this.restart(server);
    server.loss = loss;
  }

  private judge({ id, lastVote }: Server): RollbackVerdict {
    const { generation } = this;
    const servers = new Map(this.servers.map((one) => [one.id, one.memory]));
    return judgeRollback(id, { lastVote, generation, members: membersOf(generation), servers });
  }

  // ---- Deliveries ---------------------------------------------------------------------------------------------------

  /** Makes the server stand for election in the ballot that the model chose, by setting its ballot counter and granting its pre-vote. */
  private stand(server: Server, number: number): void {
    const { election, context } = server.replica;
    if (server.memory.standing !== 'voter') return;
    const counter = number > this.floor ? floorOf(1).counter + number - this.floor : number;
    Object.assign(election, { highestCounter: counter - 1 });
    election.stand('no heartbeat for an election timeout');
    const { promised, committed } = server.memory;
    const reply = { ballot: election.ballot, granted: true, promised, leader: NO_BALLOT, committed };
    this.deliver(server, { from: context.membership.peers[0] as number, message: { type: 'PreVoteReply', ...reply } });
  }

  private deliverVotes(server: Server, names: readonly string[]): void {
    // A vote's name is sender/ballot/round/crash vector/vote count. If no real vote matches all five fields, ignore the last one or two.
    // The model does not always track the count, and the vector may differ when a counterexample is replayed without its planted bug.
    const find = (name: string) =>
      [5, 4, 3].map((fields) => this.network.get(name.split('/').slice(0, fields).join('/'))).find(Boolean);
    const votes = names.flatMap((name) => find(name) ?? []);
    for (const { from, message } of votes)
      this.deliver(server, { from, message: names.length > 1 ? message : { ...(message as Accepted), rounds: [] } });
    // The model does not remember votes between steps. Make the real learner forget them too, or it could reach a majority earlier.
    server.replica.learner.onIncarnations(OLD_MEMBERS.map(() => Number.POSITIVE_INFINITY));
  }

  private deliverRecover(server: Server, sender: Server, number: number): void {
    if (number === 0 && sender.memory.standing === 'voter')
      this.carry(sender, sender.replica.onConnectionChange(server.id, 'up', NOW_MS));
    const incarnation = number === 0 ? 0 : floorOf(server.memory.generation).counter + number;
    this.deliver(server, this.network.get(`Recover ${sender.id} ${server.id} ${incarnation}`));
  }

  private deliverReply(server: Server, reply: Sent | undefined): void {
    if (!reply) return;
    const { from, message } = reply;
    if (message.type !== 'RecoverReply') return this.deliver(server, reply);
    // The model does not split replies into pages. Label this reply as the page that the replica last asked for, or it would be ignored.
    const request = this.network.get(`Recover ${server.id} ${from} ${message.incarnation}`)?.message as Recover;
    this.deliver(server, { from, message: { ...message, from: request.from } });
  }

  private deliver(server: Server, sent: Sent | undefined): void {
    this.reply = undefined;
    if (!sent) return;
    // In the model, a server may fetch a value that it alone had committed before it lost its disk. Pretend that a peer sent it.
    const isOwn = sent.message.type === 'Values' && sent.from === server.id;
    const from = isOwn ? (server.replica.context.membership.peers[0] as number) : sent.from;
    this.carry(server, server.replica.step(from, sent.message, NOW_MS, 1));
  }

  // ---- Effects ------------------------------------------------------------------------------------------------------

  /**
   * Carries out the effects that a direct call into the replica's internals has left pending. The replica returns its pending effects from
   * every public method, so this calls one that changes nothing: truncating the log at round 0.
   */
  private finish(server: Server): void {
    this.carry(server, server.replica.cut(0, NOW_MS));
  }

  private carry(server: Server, effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.type === 'persist' && !this.isUnwritten) {
        server.disk.apply(effect.write);
        this.carry(server, effect.then);
      } else if (effect.type === 'commit') {
        if (!this.chosen.has(effect.round)) this.chosen.set(effect.round, textOf(effect.value));
        this.agrees &&= this.chosen.get(effect.round) === textOf(effect.value);
      } else if (effect.type === 'reply') this.reply = { from: server.id, message: effect.message };
      else if (effect.type === 'request') this.send(server, effect.message, effect.to);
      else if (effect.type === 'broadcast') this.send(server, effect.message);
      else if (effect.type === 'ticket') server.ticket = effect.ticket;
    }
  }

  private send(server: Server, message: PaxosMessage, to?: number): void {
    if (message.type === 'Prepare') {
      // A Prepare without an incarnation number always counts as current, and one with the number 0 as stale.
      const { incarnation: _, ...prepare } = message;
      this.publish(`Prepare ${this.numberOf(message.ballot)}`, server, prepare);
      this.publish(`stale-Prepare ${this.numberOf(message.ballot)}`, server, { ...prepare, incarnation: 0 });
    } else if (message.type === 'Recover')
      this.publish(`Recover ${server.id} ${to} ${message.incarnation}`, server, message);
    else if (message.type === 'Accept')
      this.publish(`Accept ${this.numberOf(message.ballot)} ${message.round}`, server, { ...message, committed: 0 });
    else if (message.type === 'Accepted') this.publishVotes(server, message);
  }

  private publishVotes(server: Server, message: Accepted): void {
    const { ballot, rounds, vector, votes } = message;
    server.lastVote = { incarnation: server.memory.incarnation, votes };
    for (const { from, to } of rounds) {
      for (let round = from; round <= to; round += 1) {
        const fields = [server.id, this.numberOf(ballot), round, digitsOf(vector, generationOf(ballot.counter)), votes];
        for (const count of [3, 4, 5])
          this.publish(fields.slice(0, count).join('/'), server, { ...message, rounds: [{ from: round, to: round }] });
      }
    }
  }

  private publishCommitted(server: Server): void {
    const { role, ballot } = server.replica.election;
    for (const entry of server.replica.committedValues(0, LIMITS.pageRounds)) {
      const from = entry.round;
      const committed = entry.round + 1;
      const values: PaxosMessage = { type: 'Values', from, values: [entry], committed, first: 0 };
      this.publish(`Values ${this.numberOf(entry.ballot)} ${from}`, server, values);
      const heartbeat: PaxosMessage = { type: 'Heartbeat', ballot, committed, beat: 1, clients: 0 };
      if (role === 'leader') this.publish(`Heartbeat ${this.numberOf(ballot)} ${from}`, server, heartbeat);
    }
  }

  private publish(name: string, { id }: Server, message: PaxosMessage): void {
    this.network.set(name, { from: id, message });
  }

  private get generation(): number {
    return this.chosen.get(0) === CHANGE ? 1 : 0;
  }

  private get change(): Change {
    return { generation: 1, tickets: NEW_MEMBERS.flatMap((id) => this.server(id).ticket ?? []) };
  }

  private server(id: number): Server {
    return this.servers[id - 1] as Server;
  }

  private numberOf({ counter }: Ballot): number {
    return generationOf(counter) === 0 ? counter : counter - floorOf(1).counter + this.floor;
  }
}

function membersOf(generation: number): readonly number[] {
  return generation === 0 ? OLD_MEMBERS : NEW_MEMBERS;
}

/** Formats a crash vector as the model prints it: one digit for each of the servers 1 to 4, counted from the last membership change. */
function digitsOf(vector: CrashVector, generation: number): string {
  return [1, 2, 3, 4].map((id) => (vector[membersOf(generation).indexOf(id)] ?? 0) % floorOf(1).counter).join('');
}

function textOf(value: Uint8Array): string {
  return Buffer.from(value).toString() || NOP;
}
