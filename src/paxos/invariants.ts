/**
 * What holds for every replica between two calls. Tests and the simulator check it; the code itself asserts the cheap
 * parts.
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
function checkLog({ parts: { memory, me } }: Replica): void {
  const { log, promised } = memory;
  invariant(log.first <= log.committed, `server ${me}: cut below ${log.first}, only ${log.committed} are committed`);
  let openBytes = 0;
  for (let round = Math.max(log.first, log.committed - LOOK_BACK_ROUNDS); round < log.end; round += 1) {
    const held = log.get(round);
    invariant(held || round >= log.committed, `server ${me}: round ${round} is committed and not held`);
    if (!held) continue;
    if (round >= log.committed) openBytes += held.value.length;
    invariant(held.round === round, `server ${me}: round ${held.round} is held in the place of ${round}`);
    const within = compareBallots(held.ballot, promised) <= 0;
    invariant(within, `server ${me}: ${showBallot(held.ballot)} is held, only ${showBallot(promised)} is promised`);
  }
  invariant(openBytes === log.openBytes, `server ${me}: ${openBytes} bytes are open, it counts ${log.openBytes}`);
}

/** Checks that the replica's role, own ballot and leader are consistent. */
function checkRole({ parts: { memory, me }, election }: Replica): void {
  const { role, ballot, leader, phaseOne } = election;
  const where = `server ${me}, ${role}`;
  if (role === 'follower') {
    invariant(ballot.server === 0 && leader.server !== me, `${where}: has a ballot of its own`);
    invariant(!phaseOne, `${where}: is in phase 1`);
    return;
  }
  invariant(ballot.server === me, `${where}: the ballot ${showBallot(ballot)} is not its own`);
  if (role === 'leader') invariant(sameBallot(leader, ballot) && !phaseOne, `${where}: follows ${showBallot(leader)}`);
  else invariant(leader.server === 0 || (leader.server !== me && !phaseOne), `${where}: follows ${showBallot(leader)}`);
  if (role === 'leader' || phaseOne)
    invariant(sameBallot(memory.promised, ballot), `${where}: promised another ballot`);
}

/** Only voters stand for election, and no later incarnation of a voter is known. */
function checkStanding({ parts: { memory, me, membership }, election }: Replica): void {
  const { standing, incarnation, vector } = memory;
  if (standing !== 'voter') invariant(election.role === 'follower', `server ${me}: ${standing}, yet ${election.role}`);
  else invariant(incarnation > 0, `server ${me}: votes without an incarnation`);
  const known = vector[membership.servers.indexOf(me)] ?? 0;
  const isLatest = standing !== 'voter' || known === incarnation;
  invariant(isLatest, `server ${me}: votes as ${incarnation}, its vector says ${known}`);
}

/** Checks that all queues are within their limits. */
function checkBounds({ parts: { limits, me, membership }, proposer, learner, election }: Replica): void {
  invariant(proposer.inFlight <= limits.windowRounds, `server ${me}: ${proposer.inFlight} rounds are in flight`);
  invariant(election.role === 'leader' || proposer.inFlight === 0, `server ${me}: proposes, yet does not lead`);
  const waiting = membership.servers.map((id) => proposer.backlogBytes(id));
  invariant(Math.max(...waiting) <= limits.backlogBytes, `server ${me}: the backlog is over its bound`);
  invariant(learner.counting <= ROUNDS_AHEAD, `server ${me}: counts votes in ${learner.counting} rounds`);
}
