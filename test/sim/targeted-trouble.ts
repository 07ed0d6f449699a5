/** Faults that aim at one path of the agreement, which chance alone would take once in thousands of runs. */
import type { ServerSlot } from './cluster';
import type { Fault } from './plan';
import { pick, type Scene } from './scene';
import type { PeerMessage } from './sieve';

/** Of what a kind of message is lost, or late. */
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
/** People say so much while a leader is about to leave holes, one thing each of these milliseconds. */
const WORDS = 8;
const WORD_MS = 2;
/** The leader goes so long after the first Accept that arrived above a hole. Milliseconds. */
const ACCEPTED_MS = 4;
/** Requests are given up after 500 ms: an answer that is later comes to nobody. */
const LATE_MS = 450;
const LOOK_MS = 5;
/** A leader that is replaced is alone for so long, and still thinks that it leads when it is told of values. Milliseconds. */
const REPLACED_MS = { alone: 200, told: 380 };
/** Chunks of files are waited for so long. Milliseconds. */
const SPOILT_MS = 5000;
/** One server is ahead for so long, and people talk so often meanwhile. Milliseconds. */
const AHEAD_MS = { min: 800, more: 1200 };
const AHEAD_TALK_MS = 40;
/** A leader is missed by some for so long. Milliseconds. */
const MISSED_MS = 120;
/** Two stand at the same time: so long nobody hears the leader, and so long they do not hear each other. Milliseconds. */
const STAND_MS = { alone: 500, both: 1500 };
/** A leader is cut off for at most so long, until its successor proposes. Milliseconds. */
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

  /** What a leader says of some rounds is lost, of later ones not. Then it is gone: its successor finds holes. */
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

  /** A leader is replaced while it hears nobody, and is told what was chosen before it is told by whom. */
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

  /** Nobody hears the leader for a while. Then two who do not hear each other ask at the same time for their ballots to be promised. */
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
    // What it tells the others of it is lost too, until it has cut it off.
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

  /** Chunks of files are not what was sent: the name tells, which has a hash. */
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

  /** A server says something, forgets it, and is back when it arrives: a vote, or a promise. */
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

  /** It loses its memory, comes back, and what it had said before arrives. */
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

  /** A follower loses its connections to the leader for a short while: it stands, or votes for who does. */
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

  /** It dies, or is cut off. */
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
