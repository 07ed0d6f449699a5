/** Faults that aim at one path of the agreement, which chance alone would take once in thousands of runs. */
import type { ServerSlot } from './cluster';
import type { Fault } from './plan';
import { pick, type Scene } from './scene';
import type { PeerMessage } from './sieve';

/** The message types that `siftKind` drops or delays. Repeated entries are picked more often. */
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
const WORDS = 8;
const WORD_MS = 2;
/** The delay between the first Accept that arrives after a gap and the leader's removal. */
const ACCEPTED_MS = 4;
/** Just below the request timeout of 500 ms, after which a reply would be discarded. */
const LATE_MS = 450;
const LOOK_MS = 5;
/** How long a replaced leader is isolated, and how long it receives only `Values`. */
const REPLACED_MS = { alone: 200, told: 380 };
/** How long the fault waits for file chunks to corrupt. */
const SPOILT_MS = 5000;
/** How long one server stays ahead, and the interval between posts meanwhile. */
const AHEAD_MS = { min: 800, more: 1200 };
const AHEAD_TALK_MS = 40;
/** How long a follower is cut off from the leader by default. */
const MISSED_MS = 120;
/** With two candidates: how long the leader is cut off, and how long they cannot reach each other. */
const STAND_MS = { alone: 500, both: 1500 };
/** The longest time that a leader stays cut off before its successor proposes. */
const SUCCESSOR_MS = 2000;

export class TargetedTrouble {
  constructor(private readonly scene: Scene) {}

  /** All messages of one kind that a server sends, or is sent, are lost or late. */
  siftKind(fault: Fault): string {
    const { host } = this.scene.victim(fault);
    const kind = pick(KINDS, fault.whom) as PeerMessage['type'];
    const fate = fault.much < 0.6 ? 'lost' : 'late';
    const way = fault.how < 0.5 ? { from: host.name } : { to: host.name };
    const end = this.network.sift({ ...way, fate, catches: ({ type }) => type === kind });
    this.scene.later(fault.forMs, end);
    return `${kind} ${fault.how < 0.5 ? 'from' : 'to'} ${host.name} ${fate}`;
  }

  /** Drops a leader's Accepts for a few rounds but not later ones, then removes it, so its successor finds gaps. */
  leaveHoles(fault: Fault): string | undefined {
    const { cluster } = this.scene;
    const { leader } = cluster;
    if (!leader || cluster.servers.length < 3) return undefined;
    const lost = 1 + Math.floor(fault.much * 3);
    let first: number | undefined;
    let isSeen = false;
    const end = this.network.sift({
      from: leader.host.name,
      fate: 'lost',
      catches: (message) => {
        if (message.type !== 'Accept') return false;
        first ??= message.round;
        if (message.round < first + lost) return true;
        if (!isSeen) this.scene.later(ACCEPTED_MS, () => this.remove(leader, fault));
        isSeen = true;
        return false;
      },
    });
    this.scene.later(fault.forMs, end);
    this.haveAllTalk();
    return `nobody hears of ${lost} rounds of ${leader.host.name}, which is gone then`;
  }

  /**
   * A leader proposes while nobody hears it. Its successor gets another value chosen, and is gone before anybody else knows
   * that. The third leader finds both values.
   */
  leaveTwoValues(fault: Fault): string | undefined {
    const { leader, servers } = this.scene.cluster;
    if (!leader || servers.length < 3) return undefined;
    const { name } = leader.host;
    let successor: ServerSlot | undefined;
    const end = this.network.sift({
      fate: 'lost',
      catches: ({ type }, from, to) => {
        if (from === name || to === name) return true;
        if (successor) return type !== 'Accept' && to !== successor.host.name;
        const slot = servers.find(({ host }) => host.name === from);
        if (type !== 'Accept' || !slot) return false;
        successor = slot;
        this.scene.later(2 * ACCEPTED_MS, () => this.remove(slot, fault));
        this.scene.later(4 * ACCEPTED_MS, end);
        return false;
      },
    });
    this.scene.later(SUCCESSOR_MS, end);
    this.haveAllTalk(2);
    return `${name} and its successor propose different values`;
  }

  /** Replaces an isolated leader, which then receives chosen values before it hears of the new leader. */
  replaceLeader(fault: Fault): string | undefined {
    const { cluster } = this.scene;
    const { leader, servers, nowMs, weather } = cluster;
    if (!leader || servers.length < 3) return undefined;
    const { name } = leader.host;
    weather.hastyUntilMs = nowMs + REPLACED_MS.told;
    for (const other of servers) if (other !== leader) this.miss(leader, other, REPLACED_MS.alone);
    const end = this.network.sift({ to: name, fate: 'lost', catches: ({ type }) => type !== 'Values' });
    this.scene.later(REPLACED_MS.told + 100 * fault.much, end);
    this.scene.later(REPLACED_MS.alone / 2, () => this.haveAllTalk());
    return `${name} is replaced, and told of values only`;
  }

  /** Cuts the leader off, and makes two candidates that cannot reach each other send Prepare at the same time. */
  haveTwoStand(fault: Fault): string | undefined {
    const { cluster } = this.scene;
    const { leader, servers, nowMs, weather } = cluster;
    const followers = servers.filter((one) => one !== leader);
    const one = pick(followers, fault.who);
    const other = pick(
      followers.filter((each) => each !== one),
      fault.whom,
    );
    if (!leader || !one || !other) return undefined;
    const names = [one.host.name, other.host.name] as const;
    weather.hastyUntilMs = nowMs + STAND_MS.both;
    for (const follower of followers) this.miss(leader, follower, STAND_MS.alone);
    weather.cut(names[0], names[1], nowMs + STAND_MS.both);
    weather.cut(names[1], names[0], nowMs + STAND_MS.both);
    const requesting = new Set<string>();
    const end = this.network.sift({
      fate: 'late',
      catches: ({ type }, from) => {
        if (type !== 'Prepare') return false;
        if (requesting.add(from).size === 2) this.scene.later(1, end);
        return true;
      },
    });
    const onlyThey = this.network.sift({
      fate: 'lost',
      catches: ({ type }, from) => type === 'PreVote' && !names.includes(from),
    });
    this.scene.later(STAND_MS.both, end);
    this.scene.later(STAND_MS.both, onlyThey);
    return `${names.join(' and ')} both want to lead`;
  }

  /** One server alone hears the votes: it commits, and cuts its log, while the leader does not. */
  letOneAhead(fault: Fault): string | undefined {
    const { cluster } = this.scene;
    const { leader, servers } = cluster;
    const ahead = pick(
      servers.filter((one) => one !== leader),
      fault.who,
    );
    if (!leader || !ahead || this.network.isHolding) return undefined;
    const { name } = ahead.host;
    const forMs = AHEAD_MS.min + AHEAD_MS.more * fault.much;
    // Catch-up replies are dropped too, so that the server ahead truncates its log first.
    const end = this.network.sift({
      fate: 'lost',
      catches: (message, _, to) =>
        to !== name && (message.type === 'Accepted' || (message.type === 'Values' && message.values.length > 0)),
    });
    this.scene.later(forMs, end);
    for (let atMs = 0; atMs < forMs / 2; atMs += AHEAD_TALK_MS) this.scene.later(atMs, () => this.haveAllTalk(1));
    if (fault.how < 0.3) this.scene.later(forMs / 2, () => this.remove(leader, fault));
    return `only ${name} hears votes`;
  }

  /** Corrupts file chunks in transit. The hash in the file's name must reveal that. */
  spoilSnapshots(fault: Fault): string {
    let left = 1 + Math.floor(fault.much * 3);
    const end = this.network.sift({
      fate: 'lost',
      catches: (message, _, __, payload) => {
        if (message.type !== 'FileChunk' || message.bytes.length === 0 || left === 0) return false;
        left -= 1;
        const at = payload.indexOf(message.bytes) + Math.floor(fault.whom * message.bytes.length);
        payload[at] = (payload[at] as number) ^ 1;
        return false;
      },
    });
    this.scene.later(SPOILT_MS, end);
    return `${left} chunks of files are not what was sent`;
  }

  /** Delays a vote or promise until its sender has been wiped and has recovered. */
  forgetWords(fault: Fault): string | undefined {
    const { cluster } = this.scene;
    const { leader, servers, config } = cluster;
    const isPromise = fault.how < 0.5;
    const followers = servers.filter((one) => one !== leader);
    const speaker = pick(followers, fault.who);
    const listener = isPromise
      ? pick(
          followers.filter((one) => one !== speaker),
          fault.whom,
        )
      : leader;
    if (!leader || !speaker || !listener || config.storage === 'memory' || !cluster.mayLose(speaker)) return undefined;
    const kind = isPromise ? 'Promise' : 'Accepted';
    let isSaid = false;
    const end = this.network.sift({
      from: speaker.host.name,
      to: listener.host.name,
      fate: 'late',
      catches: ({ type }) => {
        if (type !== kind) return false;
        if (!isSaid) this.scene.later(1, () => this.forget(speaker, end));
        isSaid = true;
        return true;
      },
    });
    this.scene.later(LATE_MS + MISSED_MS, end);
    cluster.weather.hastyUntilMs = cluster.nowMs + LATE_MS + MISSED_MS;
    if (isPromise) for (const one of [speaker, listener]) this.miss(leader, one);
    else this.haveAllTalk();
    return `${speaker.host.name} forgets what it says to ${listener.host.name}: ${kind}`;
  }

  /** Wipes and restarts the server, and then delivers its delayed message. */
  private forget(speaker: ServerSlot, arrive: () => void): void {
    const { cluster } = this.scene;
    if (!cluster.mayLose(speaker)) return arrive();
    cluster.wipeServer(speaker);
    this.scene.later(LOOK_MS, () => cluster.startServer(speaker));
    const untilMs = cluster.nowMs + LATE_MS;
    const look = () => {
      const isBack = speaker.watched && cluster.checks.isVoter(speaker.watched);
      if (isBack || cluster.nowMs >= untilMs) arrive();
      else this.scene.later(LOOK_MS, look);
    };
    this.scene.later(2 * LOOK_MS, look);
  }

  /** Briefly cuts a follower off from the leader, so that it stands for election or supports a candidate. */
  private miss(leader: ServerSlot, follower: ServerSlot, forMs = MISSED_MS): void {
    const { weather, network, nowMs } = this.scene.cluster;
    const [one, other] = [leader.host.name, follower.host.name];
    weather.cut(one, other, nowMs + forMs);
    weather.cut(other, one, nowMs + forMs);
    for (const connection of [...network.connections]) if (connection.isBetween(one, other)) connection.reset();
  }

  private haveAllTalk(words = WORDS): void {
    for (let word = 0; word < words; word += 1) {
      this.scene.later(word * WORD_MS, () => {
        for (const member of this.scene.cluster.members) member.process.guard(() => member.say())();
      });
    }
  }

  /** Kills or partitions the server for the duration of the fault. */
  private remove(slot: ServerSlot, fault: Fault): void {
    const { cluster } = this.scene;
    if (fault.how < 0.7 && (cluster.config.storage === 'disk' || cluster.mayLose(slot))) {
      cluster.killServer(slot);
      cluster.agenda.after(fault.forMs, () => cluster.startServer(slot));
      return;
    }
    for (const other of cluster.servers) {
      if (other === slot) continue;
      cluster.weather.cut(slot.host.name, other.host.name, cluster.nowMs + fault.forMs);
      cluster.weather.cut(other.host.name, slot.host.name, cluster.nowMs + fault.forMs);
    }
  }

  private get network() {
    return this.scene.cluster.network;
  }
}
