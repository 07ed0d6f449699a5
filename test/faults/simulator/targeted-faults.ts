/** Faults that each aim at one code path of Paxos, which random faults would reach only once in thousands of runs. */
import type { ServerSlot } from './cluster';
import { type FaultContext, pick } from './fault-context';
import type { PeerMessage } from './message-filter';
import type { Fault } from './plan';

/** The message types that `interceptType` drops or delays. Repeated entries are picked more often. */
const KINDS: readonly PeerMessage['type'][] = [
  'Accept',
  'Accepted',
  'Accepted',
  'Heartbeat',
  'Alive',
  'PreVoteReply',
  'Promise',
  'Promise',
  'Values',
  'Forward',
  'Taken',
  'RecoverReply',
  'LatestSnapshot',
  'FileChunk',
];
/** How many messages each client posts in a burst, and the interval between them. */
const BURST_POSTS = 8;
const BURST_INTERVAL_MS = 2;
/** How long `leaveHoles` lets the leader run after the first Accept that is not dropped, so that followers can vote for it. */
const ACCEPTED_MS = 4;
/** The longest time for which `wipeAfterVote` holds back a reply. Any later, the requester (timeout: 500 ms) would discard it. */
const LATE_MS = 450;
const POLL_MS = 5;
/** For `replaceLeader`: how long the old leader is cut off entirely, and until when all messages to it except `Values` are dropped. */
const REPLACED_MS = { alone: 200, told: 380 };
/** How long the `corruptSnapshots` fault stays active. During this time, it flips a bit in the first few file chunks that servers send. */
const CORRUPT_MS = 5000;
/** For `letOneAhead`: how long only one follower gets the votes (`min` plus up to `more`), and how often clients post meanwhile. */
const AHEAD_MS = { min: 800, more: 1200 };
const AHEAD_TALK_MS = 40;
/** How long a follower is cut off from the leader by default. */
const MISSED_MS = 120;
/** For `startTwoCandidates`: how long the leader is cut off from all followers, and how long the candidates are from each other. */
const DUEL_MS = { alone: 500, both: 1500 };
/** How long `leaveTwoValues` keeps the old leader cut off if no new leader proposes a value. */
const SUCCESSOR_MS = 2000;

export class TargetedFaults {
  constructor(private readonly context: FaultContext) {}

  /** Drops or delays all messages of one type to or from a server. */
  interceptType(fault: Fault): string {
    const { host } = this.context.victim(fault);
    const kind = pick(KINDS, fault.secondVictim) as PeerMessage['type'];
    const fate = fault.severity < 0.6 ? 'lost' : 'late';
    const link = fault.how < 0.5 ? { from: host.name } : { to: host.name };
    const end = this.network.intercept({ ...link, fate, matches: ({ type }) => type === kind });
    this.context.later(fault.forMs, end);
    return `${kind} ${fault.how < 0.5 ? 'from' : 'to'} ${host.name} ${fate}`;
  }

  /** Drops the leader's Accepts for a few rounds only, and then kills or isolates it. The next leader thus finds gaps in the log. */
  leaveHoles(fault: Fault): string | undefined {
    const { cluster } = this.context;
    const { leader } = cluster;
    if (!leader || cluster.servers.length < 3) return undefined;
    const lost = 1 + Math.floor(fault.severity * 3);
    let first: number | undefined;
    let isSeen = false;
    const end = this.network.intercept({
      from: leader.host.name,
      fate: 'lost',
      matches: (message) => {
        if (message.type !== 'Accept') return false;
        first ??= message.round;
        if (message.round < first + lost) return true;
        if (!isSeen) this.context.later(ACCEPTED_MS, () => this.remove(leader, fault));
        isSeen = true;
        return false;
      },
    });
    this.context.later(fault.forMs, end);
    this.postFromAll();
    return `nobody hears of ${lost} rounds of ${leader.host.name}, which is gone then`;
  }

  /**
   * Makes servers accept two different values for the same round. The leader is cut off, so only it accepts its own proposal. A second
   * leader gets another value chosen for that round, and is killed or isolated before the others learn that it was chosen. A third leader
   * then finds both values, and must pick the right one.
   */
  leaveTwoValues(fault: Fault): string | undefined {
    const { leader, servers } = this.context.cluster;
    if (!leader || servers.length < 3) return undefined;
    const { name } = leader.host;
    let successor: ServerSlot | undefined;
    const end = this.network.intercept({
      fate: 'lost',
      matches: ({ type }, from, to) => {
        if (from === name || to === name) return true;
        if (successor) return type !== 'Accept' && to !== successor.host.name;
        const slot = servers.find(({ host }) => host.name === from);
        if (type !== 'Accept' || !slot) return false;
        successor = slot;
        this.context.later(2 * ACCEPTED_MS, () => this.remove(slot, fault));
        this.context.later(4 * ACCEPTED_MS, end);
        return false;
      },
    });
    this.context.later(SUCCESSOR_MS, end);
    this.postFromAll(2);
    return `${name} and its successor propose different values`;
  }

  /** Isolates the leader until another is elected. The old leader then receives chosen values while it still believes that it leads. */
  replaceLeader(fault: Fault): string | undefined {
    const { cluster } = this.context;
    const { leader, servers, nowMs, conditions } = cluster;
    if (!leader || servers.length < 3) return undefined;
    const { name } = leader.host;
    conditions.fastReconnectUntilMs = nowMs + REPLACED_MS.told;
    for (const other of servers) if (other !== leader) this.cutOff(leader, other, REPLACED_MS.alone);
    const end = this.network.intercept({ to: name, fate: 'lost', matches: ({ type }) => type !== 'Values' });
    this.context.later(REPLACED_MS.told + 100 * fault.severity, end);
    this.context.later(REPLACED_MS.alone / 2, () => this.postFromAll());
    return `${name} is replaced, and told of values only`;
  }

  /** Cuts the leader off, and makes two candidates that cannot reach each other send Prepare at the same time. */
  startTwoCandidates(fault: Fault): string | undefined {
    const { cluster } = this.context;
    const { leader, servers, nowMs, conditions } = cluster;
    const followers = servers.filter((one) => one !== leader);
    const one = pick(followers, fault.who);
    const other = pick(
      followers.filter((each) => each !== one),
      fault.secondVictim,
    );
    if (!leader || !one || !other) return undefined;
    const names = [one.host.name, other.host.name] as const;
    conditions.fastReconnectUntilMs = nowMs + DUEL_MS.both;
    for (const follower of followers) this.cutOff(leader, follower, DUEL_MS.alone);
    conditions.cut(names[0], names[1], nowMs + DUEL_MS.both);
    conditions.cut(names[1], names[0], nowMs + DUEL_MS.both);
    const requesting = new Set<string>();
    const end = this.network.intercept({
      fate: 'late',
      matches: ({ type }, from) => {
        if (type !== 'Prepare') return false;
        if (requesting.add(from).size === 2) this.context.later(1, end);
        return true;
      },
    });
    const onlyThey = this.network.intercept({
      fate: 'lost',
      matches: ({ type }, from) => type === 'PreVote' && !names.includes(from),
    });
    this.context.later(DUEL_MS.both, end);
    this.context.later(DUEL_MS.both, onlyThey);
    return `${names.join(' and ')} both want to lead`;
  }

  /** Lets only one follower receive votes. That follower commits rounds and truncates its log, while even the leader falls behind. */
  letOneAhead(fault: Fault): string | undefined {
    const { cluster } = this.context;
    const { leader, servers } = cluster;
    const ahead = pick(
      servers.filter((one) => one !== leader),
      fault.who,
    );
    if (!leader || !ahead || this.network.isHolding) return undefined;
    const { name } = ahead.host;
    const forMs = AHEAD_MS.min + AHEAD_MS.more * fault.severity;
    // Also drop the `Values` replies with which the other servers would catch up, so that the follower truncates rounds that they lack.
    const end = this.network.intercept({
      fate: 'lost',
      matches: (message, _, to) =>
        to !== name && (message.type === 'Accepted' || (message.type === 'Values' && message.values.length > 0)),
    });
    this.context.later(forMs, end);
    for (let atMs = 0; atMs < forMs / 2; atMs += AHEAD_TALK_MS) this.context.later(atMs, () => this.postFromAll(1));
    if (fault.how < 0.3) this.context.later(forMs / 2, () => this.remove(leader, fault));
    return `only ${name} hears votes`;
  }

  /** Flips a bit in file chunks that servers send to each other. The receiver must detect this by the hash in the file's name. */
  corruptSnapshots(fault: Fault): string {
    let left = 1 + Math.floor(fault.severity * 3);
    const end = this.network.intercept({
      fate: 'lost',
      matches: (message, _, __, payload) => {
        if (message.type !== 'FileChunk' || message.bytes.length === 0 || left === 0) return false;
        left -= 1;
        const at = payload.indexOf(message.bytes) + Math.floor(fault.secondVictim * message.bytes.length);
        payload[at] = (payload[at] as number) ^ 1;
        return false;
      },
    });
    this.context.later(CORRUPT_MS, end);
    return `${left} chunks of files are not what was sent`;
  }

  /** Delays a vote or promise until its sender has been wiped and has recovered. */
  wipeAfterVote(fault: Fault): string | undefined {
    const { cluster } = this.context;
    const { leader, servers, config } = cluster;
    const isPromise = fault.how < 0.5;
    const followers = servers.filter((one) => one !== leader);
    const sender = pick(followers, fault.who);
    const recipient = isPromise
      ? pick(
          followers.filter((one) => one !== sender),
          fault.secondVictim,
        )
      : leader;
    if (!leader || !sender || !recipient || config.storage === 'memory' || !cluster.mayLose(sender)) return undefined;
    const kind = isPromise ? 'Promise' : 'Accepted';
    let isSaid = false;
    const end = this.network.intercept({
      from: sender.host.name,
      to: recipient.host.name,
      fate: 'late',
      matches: ({ type }) => {
        if (type !== kind) return false;
        if (!isSaid) this.context.later(1, () => this.wipe(sender, end));
        isSaid = true;
        return true;
      },
    });
    this.context.later(LATE_MS + MISSED_MS, end);
    cluster.conditions.fastReconnectUntilMs = cluster.nowMs + LATE_MS + MISSED_MS;
    if (isPromise) for (const one of [sender, recipient]) this.cutOff(leader, one);
    else this.postFromAll();
    return `${sender.host.name} forgets what it says to ${recipient.host.name}: ${kind}`;
  }

  /** Wipes and restarts the server, and then delivers its delayed message. */
  private wipe(sender: ServerSlot, arrive: () => void): void {
    const { cluster } = this.context;
    if (!cluster.mayLose(sender)) return arrive();
    cluster.wipeServer(sender);
    this.context.later(POLL_MS, () => cluster.startServer(sender));
    const untilMs = cluster.nowMs + LATE_MS;
    const poll = () => {
      const isBack = sender.watched && cluster.checks.isVoter(sender.watched);
      if (isBack || cluster.nowMs >= untilMs) arrive();
      else this.context.later(POLL_MS, poll);
    };
    this.context.later(2 * POLL_MS, poll);
  }

  /** Briefly cuts a follower off from the leader, so that it stands for election or supports a candidate. */
  private cutOff(leader: ServerSlot, follower: ServerSlot, forMs = MISSED_MS): void {
    const { conditions, network, nowMs } = this.context.cluster;
    const one = leader.host.name;
    const other = follower.host.name;
    conditions.cut(one, other, nowMs + forMs);
    conditions.cut(other, one, nowMs + forMs);
    for (const connection of [...network.connections]) if (connection.isBetween(one, other)) connection.reset();
  }

  private postFromAll(posts = BURST_POSTS): void {
    for (let post = 0; post < posts; post += 1) {
      this.context.later(post * BURST_INTERVAL_MS, () => {
        for (const member of this.context.cluster.members) member.process.guard(() => member.say())();
      });
    }
  }

  /** Kills or partitions the server for the duration of the fault. */
  private remove(slot: ServerSlot, fault: Fault): void {
    const { cluster } = this.context;
    if (fault.how < 0.7 && (cluster.config.storage === 'disk' || cluster.mayLose(slot))) {
      cluster.killServer(slot);
      cluster.scheduler.after(fault.forMs, () => cluster.startServer(slot));
      return;
    }
    for (const other of cluster.servers) {
      if (other === slot) continue;
      cluster.conditions.cut(slot.host.name, other.host.name, cluster.nowMs + fault.forMs);
      cluster.conditions.cut(other.host.name, slot.host.name, cluster.nowMs + fault.forMs);
    }
  }

  private get network() {
    return this.context.cluster.network;
  }
}
