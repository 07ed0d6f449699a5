/**
 * Multi-Paxos for a state machine of your own. A `Replica` is one server's part in the agreement, as an object without
 * sockets, files or clocks: messages, commands and the time go in, effects come out. (Lamport: The Part-Time
 * Parliament, 1998; Paxos Made Simple, 2001.)
 *
 * Two invariants describe the result:
 *   1. Of the committed logs of any two servers, one is a prefix of the other.
 *   2. A committed log only grows.
 *
 * ## Usage
 *
 *   const replica = new Replica(options, stored);     // stored: what this server wrote before its last crash
 *   perform(replica.start(nowMs));                    // once, first
 *   perform(replica.tick(nowMs));                     // every 10 ms, and when a `wake` effect says so
 *   perform(replica.step(from, message, nowMs, requestId));
 *   perform(replica.propose(commands, nowMs));
 *
 * Carry out the effects of each call in their order, before the next call. If carrying out an effect leads to another
 * call, queue that call until the present effects are done. Effects say what to do; see `Effect`.
 *
 * What must be durable, that is written and synced, before what:
 *
 *   first                                 then
 *   the `write` of a `persist` effect     the effects in its `then`: promises and votes. If these leave earlier, a
 *                                         crash can make the cluster choose two values for one round
 *   your snapshot of the applied rounds   `cut`, which truncates these rounds from the log
 *   a snapshot that you got from a peer   `install`, which continues the log after it
 *
 * Nothing else has to wait. That includes `commit`: by then a majority has the value on disk. After a restart the
 * replica commits again every round that is still in the log, so your state machine starts from its snapshot and skips
 * the rounds that the snapshot contains. Then call `install` with the end of that snapshot, in case the last process
 * stored a peer's snapshot and stopped before `install`.
 *
 * Messages are plain data: numbers, strings, arrays and Uint8Arrays. Send them as you like, with all their fields. They may
 * get lost, arrive late, twice, in another order, or after a restart. `examples/replicas.ts` is a whole cluster in one process.
 *
 * ## Changing the members
 *
 *   1. Start the new servers with the initial members as `servers`, and with `generation`. They catch up, and do not vote.
 *   2. Call `issueTicket` on each future member, and collect the tickets.
 *   3. Propose a command of yours with the `Change`. Your `changeIn` finds it in its value. Keep it in your snapshots, for
 *      `install`.
 *   4. Stop the removed servers once the new members have a leader.
 *
 * ## Terms
 *
 *   round         one slot of the log: 0, 1, 2, …
 *   value         what is agreed on in a round: the bytes of a batch of commands. The empty value does nothing (Nop)
 *   ballot        (counter, server). Each candidate uses a new one, and higher ballots win
 *   promise       an acceptor's guarantee to accept nothing in a lower ballot any more
 *   accept        to vote for a value in a round and a ballot
 *   chosen        accepted by a majority in one ballot. No other value can be chosen for that round
 *   committed     known to be chosen, like all rounds below. As a number: all rounds below it are committed
 *   majority      f+1 of 2f+1 servers. A quorum is a majority that said the same
 *   incarnation   the life of a server between two losses of its stored state
 *   crash vector  the highest known incarnation of each server
 *   cut           to truncate the log below a round, because a snapshot replaces it. `first` is the lowest round left
 *   generation    the members between two changes: 0, 1, 2, …
 *   standing      whether a server may vote: new, starting, outdated, recovering, voter
 *
 * ## Messages
 *
 *   normal operation                leader                       each acceptor            each server
 *     a command gets a round          ── Accept ───────────────▶   ── Accepted ─────────▶   commit
 *     commands of a follower          ◀─ Forward ── Taken ─▶
 *     nothing to do                   ── Heartbeat ────────────▶   ── Alive ─▶ leader
 *
 *   election                        candidate                    each acceptor
 *     does anybody have a leader?     ── PreVote ──────────────▶   ── PreVoteReply ─▶
 *     phase 1, for all open rounds    ── Prepare, by pages ────▶   ── Promise ──────▶   Accept for each of them
 *
 *   missing rounds                  server that is behind        one peer
 *     committed there, not here       ── RequestValue, by pages ▶  ── Values ───────▶   commit
 *     truncated there                 ── RequestValue ─────────▶   ── Values(first) ▶   `behind`, then `install`
 *
 *   start                           server that starts           each peer
 *     what do you know of me?         ── Recover(0) ───────────▶   ── RecoverReply ─▶   vote, if nothing was forgotten
 *     what did I miss?                ── Recover(i), by pages ─▶   ── RecoverReply ─▶   vote again
 *
 * ## Files
 *
 *   replica      passes everything that comes in to the roles, in the right order, and returns their effects
 *   acceptor     promises and votes
 *   proposer     phase 2: proposes commands, repeats lost Accepts
 *   learner      counts votes, commits in order
 *   catch-up     fetches committed rounds that are missing here
 *   election     who leads, and why that changes
 *   candidacy    pre-votes and phase 1
 *   heartbeats   whether a majority still answers the leader
 *   identity     detects whether this server has lost promises or votes that it made
 *   recovery     what a server that lost state fetches from its peers before it votes again
 *   members      how the members change, and why that is safe
 *   forwarder    sends a follower's commands to the leader
 *   backlog      the queue of commands that wait to be proposed or forwarded
 *   memory, log  what must survive a crash, and the rounds in it
 *   quorum       the servers, and whether enough of them answered
 *   context      what the roles share
 *   view         a read-only view of the state
 *   invariants   what holds after every call, for tests
 *   ballot, messages, effects, options, error: shared types
 */
export { type Random, seededRandom } from '../lib/prng';
export {
  type Ballot,
  compareBallots,
  NO_BALLOT,
  type Round,
  type ServerId,
  sameBallot,
  showBallot,
} from './ballot';
export type { DurableWrite, Effect, HardState, RequestId, Role, RoleReason, StoredState } from './effects';
export { PaxosError } from './error';
export { checkReplica } from './invariants';
export type { Change, Ticket } from './members';
export type * from './messages';
export { DEFAULT_PAXOS_LIMITS, type PaxosLimits, type ReplicaOptions } from './options';
export { Replica } from './replica';
export type { PeerView, ReplicaView } from './view';
