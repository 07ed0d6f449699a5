/**
 * Checks the invariants that must hold for a replica between any two calls. Tests and the simulator run these checks;
 * production code asserts only the cheap ones.
 */
import { invariant } from '../lib/assert';
import { compareBallots, sameBallot, showBallot } from './ballot';
import { ROUNDS_AHEAD } from './options';
import type { Replica } from './replica';

/** How many of the latest committed rounds are checked. Earlier ones were checked when they were committed. */
const LOOK_BACK_ROUNDS = 64;

/** @throws InvariantError that says which invariant is broken, and on which server */
export function checkReplica(replica: Replica): void {
  checkLog(replica);
  checkRole(replica);
  checkStanding(replica);
  checkBounds(replica);
}

/** The committed rounds have no gap, and no value is held in a ballot above the promise. */
function checkLog({ context: { memory, me } }: Replica): void {
  const { log, promised } = memory;
  invariant(log.first <= log.committed, `server ${me}: uncommitted round ${log.committed} was truncated`);
  let openBytes = 0;
  for (let round = Math.max(log.first, log.committed - LOOK_BACK_ROUNDS); round < log.end; round += 1) {
    const held = log.get(round);
    invariant(held || round >= log.committed, `server ${me}: round ${round} is committed but not in the log`);
    if (!held) continue;
    if (round >= log.committed) openBytes += held.value.length;
    invariant(held.round === round, `server ${me}: the log's slot for round ${round} contains round ${held.round}`);
    const within = compareBallots(held.ballot, promised) <= 0;
    invariant(within, `server ${me}: ballot ${showBallot(held.ballot)} exceeds promise ${showBallot(promised)}`);
  }
  invariant(openBytes === log.openBytes, `server ${me}: the log's count of uncommitted bytes is wrong`);
}

/** Checks that the replica's role, own ballot and leader are consistent. */
function checkRole({ context: { memory, me }, election }: Replica): void {
  const { role, ballot, leader, phaseOne } = election;
  const where = `server ${me}, ${role}`;
  if (role === 'follower') {
    invariant(ballot.server === 0 && leader.server !== me, `${where}: a follower must not have its own ballot`);
    invariant(!phaseOne, `${where}: a follower must not be running phase 1 of Paxos`);
    return;
  }
  invariant(ballot.server === me, `${where}: the ballot ${showBallot(ballot)} belongs to another server`);
  const mismatch = `${where}: this role contradicts the recorded leader's ballot ${showBallot(leader)}`;
  if (role === 'leader') invariant(sameBallot(leader, ballot) && !phaseOne, mismatch);
  else invariant(leader.server === 0 || (leader.server !== me && !phaseOne), mismatch);
  if (role === 'leader' || phaseOne)
    invariant(sameBallot(memory.promised, ballot), `${where}: its highest promise must be its own ballot`);
}

/** Checks that only a voter is a candidate or leader, and that a voter's incarnation number is the highest known for it. */
function checkStanding({ context: { memory, me, membership }, election }: Replica): void {
  const { standing, incarnation, vector } = memory;
  if (standing !== 'voter') invariant(election.role === 'follower', `server ${me}: a non-voter must be a follower`);
  else invariant(incarnation > 0, `server ${me}: a voter must have an incarnation number`);
  const known = vector[membership.servers.indexOf(me)] ?? 0;
  const isLatest = standing !== 'voter' || known === incarnation;
  invariant(isLatest, `server ${me}: votes in incarnation ${incarnation}, but its latest incarnation is ${known}`);
}

/** Checks that all queues are within their limits. */
function checkBounds({ context: { limits, me, membership }, proposer, learner, election }: Replica): void {
  invariant(proposer.inFlight <= limits.windowRounds, `server ${me}: more than windowRounds rounds are in flight`);
  invariant(election.role === 'leader' || proposer.inFlight === 0, `server ${me}: only a leader may propose rounds`);
  const waiting = membership.servers.map((id) => proposer.backlogBytes(id));
  invariant(Math.max(...waiting) <= limits.backlogBytes, `server ${me}: the queued commands exceed backlogBytes`);
  invariant(learner.counting <= ROUNDS_AHEAD, `server ${me}: counts votes for more than ${ROUNDS_AHEAD} rounds`);
}
