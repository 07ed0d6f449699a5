/*
 * A model of src/paxos for the model checker Spin: Multi-Paxos on three servers, with restarts, wiped disks (ADR 3), disks rolled back
 * to an older copy (ADR 15), damaged journals (ADR 72) and a membership change (ADR 25). The checked property is agreement: no two
 * servers commit different values in one round. It is asserted in commitOne. Start reading at `Replica`, near the end. configurations.ts
 * sets the bounds and the planted bugs. Each step prints a line, which replay.ts can replay on the real code.
 *
 * Terms: a server takes a new, higher "incarnation" number whenever it has lost data. Its "crash vector" holds the latest incarnation
 * that it knows of each server. Its "vote summary" of a peer is the highest ballot and the vote count that it has seen from that peer,
 * by which the peer can detect that its own disk was rolled back. A "generation" is the period between two membership changes.
 *
 * The model simplifies the code in these ways, none of which can hide a violation:
 * - Broadcasts and requests stay in the network for ever. They may arrive at any time, repeatedly or never, and also after a restart.
 * - Instead of a process ID, a reply has one bit that says whether the requester has restarted since. That suffices, because the code
 *   only compares the ID with its own.
 * - There are no clocks, pre-votes or check-quorum. They can only keep a server from standing for election, leading or accepting.
 * - Ballots are numbered 1, 2, ..., and each belongs to the first server that takes it. The code only compares ballots, so any run can
 *   be renumbered like this. It also makes the servers interchangeable, so it does not matter which one is FAULTY.
 * - A newly proposed value is the number of its ballot, so competing values always differ. A log stores only ballots, because a ballot
 *   has only one value for each round (asserted in proposeNext).
 * - A message about several rounds is split into one for each round, and the `committed` field of an Accept becomes a separate
 *   Heartbeat. The parts may still arrive one right after the other, which has the effect of the whole message.
 * - A reply is never split into pages, so it matches any request of the same incarnation. Where the code would ignore a reply, the
 *   model can lose it instead.
 * - A learner does not collect votes, but receives a majority (two) in one step. The votes that the code would have collected were all
 *   sent and are not stale, so they can arrive again together. A candidate collects nothing either: its own promise and one more suffice.
 * - A refused Prepare gets no reply. Such a reply could only end a candidacy, or pass on a crash vector, which a RecoverReply does too.
 * - A Prepare has no incarnation number. If its sender is known to have lost data, it may arrive both as a current and as a stale one.
 * - A server does not repeat a vote within one incarnation. The first copy is still in the network, and counts whenever a repeat would.
 * - Vote summaries are kept only about FAULTY servers. Any other server never forgets a vote, so a summary could tell it nothing.
 * - When damage leaves a gap in a log, the later values stay in the log. They are read only in the states `voter` and `outdated`, in
 *   which a server has no gaps.
 *
 * With OUTLIVING, a reply can reach a server that has restarted since it sent the request. This applies to the one delayed reply, and
 * to the replies that a server got when it first started, which may arrive again at any time.
 *
 * Unlike the simplifications above, PRUNED restricts the search. It leaves out two kinds of steps, which account for most of the states:
 * - Committing the last round's chosen value a second time, and therefore also damage to that round. Committing a different value
 *   stays possible. These steps are kept if DAMAGES is set and there is only one round.
 * - Using vote summaries when no rollback is left to detect, because they could then only cause a needless recovery.
 *
 * Only the simulator covers: five or more servers, bootstrapping a cluster, replies in pages, snapshots, liveness, a late reply to a
 * voter's Recover, steps that a server takes while its previous write is unfinished, and working out which rounds a damaged frame held.
 */

#if NEW_BALLOTS
#define SERVERS 4
#else
#define SERVERS 3                                         /* numbered from 0, and printed from 1 */
#endif
#define NOBODY 9
#define isMember(s, generation) (s < 2 || s == 2 + (generation))   /* the change replaces the third server with a fourth */
#define isFaulty(s) (FAULTY >> (s) & 1)                   /* whether it may lose its disk */
#define FLOOR (BALLOTS + 1)                               /* floorOf(1): the new members' ballots are above it */
#define LAST_BALLOT (BALLOTS + SERVERS - 3 + NEW_BALLOTS)
#define generationOf(ballot) ((ballot) >= FLOOR)
#define IS_LAST_PRUNED (PRUNED && (!DAMAGES || ROUNDS > 1))
#define NOP 98
#define CHANGE 99
#define max(a, b) ((a) > (b) -> (a) : (b))
#define when(condition, action) if :: condition -> action :: else fi
#define each(x, count) for (x : 0 .. (count) - 1)

/* A crash vector is packed into one integer, with three bits for the incarnation number of each server. */
#define at(vector, s) ((vector) >> 3 * (s) & 7)
#define firstVector(generation) (1 | 1 << 3 | 1 << 3 * (2 + generation))
#define digits(vector) at(vector, 0), at(vector, 1), at(vector, 2), at(vector, 3)

mtype = { starting, outdated, recovering, voter, candidate, leader, Promise, RecoverReply };
typedef VoteSummary { byte ballot; byte votes }
typedef VoteSummaries { byte ballot[SERVERS]; byte votes[SERVERS] }

/* memory.ts: what a server writes to its disk. */
typedef Memory {
  short vector; mtype standing; byte incarnation; byte promised; byte committed;
  byte log[ROUNDS];                     /* the ballot of the value held; 0: none */
  byte storedCommitted;                 /* how many rounds were committed at the last damage */
  VoteSummaries voteSummary;
  bool hasTicket                        /* the change names this disk */
}

/* The in-memory state of a server, which is lost when it restarts. */
typedef PeerReport { mtype standing; byte incarnation; byte known; byte promised }
typedef Process {
  mtype role; byte next;                /* role 0: follower. The ballot of a candidate or leader is its promise */
  mtype becoming; bool inRecovery; PeerReport reports[SERVERS];
  byte promised; byte log[ROUNDS];      /* the highest that Recovery has collected */
  bool hasTicket;                       /* the change names this process */
  bool hasPredecessor                   /* set only with OUTLIVING */
}

Memory memory[SERVERS];
Process process[SERVERS];
/* Promela copies a record only through a channel: `c!x` stores x, `c?x` takes it out, and `c?<x>` reads it. */
#if RESTARTS
chan disk[SERVERS] = [1] of { Memory };
hidden Memory discarded;
#endif
#if ROLLBACKS
chan backup = [1] of { Memory };
#endif

/* ---- The network, which keeps every message that was ever sent (messages.ts) ---- */

byte prepares[LAST_BALLOT + 1] = NOBODY;   /* by ballot: its candidate */
byte accepts[(LAST_BALLOT + 1) * ROUNDS];  /* by ballot and round: the value */
byte heartbeats[LAST_BALLOT + 1];          /* by ballot: how far its leader has committed */
byte values[ROUNDS];                       /* by round: the set of ballots in which it was held as committed */
int recovers[SERVERS];                     /* by sender: the set of 8 * generation + incarnation */
#define valueOf(ballot, round) accepts[(ballot) * ROUNDS + round]

#define MAX_VOTES 16
int accepted[MAX_VOTES];                   /* the set of votes, sorted so that equal sets are equal states */
int voted[SERVERS];                        /* by sender: the set of ballot * ROUNDS + round that it need not repeat */
#define Accepted(ballot, round, from, votes, vector) (ballot << 24 | round << 20 | from << 16 | votes << 12 | vector)
#define ballotOf(v) (accepted[v] >> 24)
#define roundOf(v) (accepted[v] >> 20 & 15)
#define senderOf(v) (accepted[v] >> 16 & 15)
#define votesOf(v) (accepted[v] >> 12 & 15)
#define vectorOf(v) (accepted[v] & 4095)

typedef Reply {
  short vector; mtype type; byte from; byte to; byte promised; byte log[ROUNDS];
  byte incarnation; byte known; mtype standing; VoteSummary voteSummary; bool isForOtherProcess
}
chan late = [1] of { Reply };              /* with LATE, one reply at a time is delayed. Others arrive at once or never */
byte lateTo = NOBODY;

/* ---- Bookkeeping for the property and the faults, which no server reads ---- */

byte chosen[ROUNDS];                       /* the first value that any server committed */
byte restarts = RESTARTS, wipes = WIPES, rollbacks = ROLLBACKS, damages = DAMAGES;   /* how many are left */
byte lost = NOBODY, saved = NOBODY;        /* who lost data and does not vote yet; whose disk the backup is */
bool isRolledBack, mustHearAll, isChangeProposed;
byte lastVote[SERVERS];                    /* a recordOf */

/* Scratch variables, which are 0 between steps: `me` is the acting server, x and y are the step's choices, p is a server, r a round. */
byte me, x, y, p, r, n, unsentVotes;
int vote;
bool mustWrite;
Reply reply;

#define M memory[me]
#define P process[me]
#define generation(s) generationOf(memory[s].promised)
#define hasGaps(s) (memory[s].committed < memory[s].storedCommitted)
#define hasNextCommitted (hasGaps(me) && M.log[M.committed] > 0)
#define takesPart(s, g) (generation(s) == (g) && isMember(s, g))
#define latestGeneration (chosen[0] == CHANGE)
#define isTracked(s) (isFaulty(s) && (!PRUNED || rollbacks > 0 || isRolledBack && !process[s].becoming && memory[s].standing != outdated))
/* How much server s knows of the votes of server t, packed into one number that grows with each vote of t that s learns of. */
#define recordOf(s, t) (generation(s) << 7 | at(memory[s].vector, t) << 4 | memory[s].voteSummary.votes[t])

/* ---- memory.ts. A change that does not set `mustWrite` is not written at once (a "hint"), so a restart may lose it ---- */

inline promise(b) { when(b > M.promised, M.promised = b; P.role = 0; mustWrite = true) }   /* with stepDownIfDeposed */
inline hold(b, round) { promise(b); M.log[round] = b; mustWrite = true }
inline forgetVotes(s) { M.voteSummary.ballot[s] = 0; M.voteSummary.votes[s] = 0 }
inline noteIncarnation(s, number) {
  when(number > at(M.vector, s), M.vector = M.vector & ~(7 << 3 * s) | number << 3 * s; forgetVotes(s))
}
inline noteVoteSummary(s, b, count) {
  when(isTracked(s),
    M.voteSummary.ballot[s] = max(M.voteSummary.ballot[s], b);
    M.voteSummary.votes[s] = max(M.voteSummary.votes[s], count))
}
inline merge(other) {
  when(M.incarnation > 0, each(p, SERVERS) { noteIncarnation(p, at(other, p)) }; onIncarnations())
}

/* ---- identity.ts and recovery.ts ---- */

#define isSuperseded (at(M.vector, me) > M.incarnation)
#define requested(s) (process[s].inRecovery -> memory[s].incarnation : 0)
#define remembers(summary) (summary.ballot <= M.promised && summary.votes <= M.voteSummary.votes[me])
#define hasForgotten (!P.becoming && reply.known == M.incarnation && !remembers(reply.voteSummary))
#define remembersAll(standing) (standing == voter || standing == outdated)
#define countOf(holds) (holds(0) + holds(1) + holds(2) + (SERVERS > 3 && holds(SERVERS - 1)))
#define hasReported(s) (P.reports[s].standing != 0)
#define reportedAsVoter(s) (P.reports[s].standing == voter)
#define mayConclude(s) (!hasGaps(s) || VOTES_WITH_GAPS)
#define isComplete (countOf(reportedAsVoter) >= 2 - VOTES_AGAIN_AFTER_F_ANSWERS || M.standing == outdated && countOf(hasReported) == 2)

inline dropReport(s) { P.reports[s].standing = 0; P.reports[s].incarnation = 0; P.reports[s].known = 0; P.reports[s].promised = 0 }
inline resetRoles() {
  P.role = 0; P.becoming = 0; P.inRecovery = false; P.promised = 0; mustWrite = true;
  each(p, SERVERS) { dropReport(p) }
  each(r, ROUNDS) { P.log[r] = 0 }
}
inline beginAnew() {
  resetRoles();
  P.becoming = (M.standing == recovering -> recovering : outdated);
  when(M.standing == voter, M.standing = starting)
}
inline becomeVoter() { resetRoles(); M.standing = voter }
inline start() {
  resetRoles();
  when(isMember(me, generation(me)) && M.standing != voter,
    if
    :: M.incarnation == 0 || isSuperseded -> beginAnew()
    :: else -> P.inRecovery = (M.standing != starting)
    fi)
}
inline onIncarnations() {
  when(isSuperseded && !P.becoming, beginAnew());
  each(p, SERVERS) { when(P.reports[p].incarnation < at(M.vector, p), dropReport(p)) }
}
inline replyTo(s, kind, includesValues) {
  reply.type = kind; reply.from = me; reply.to = s; reply.promised = M.promised; reply.vector = M.vector;
  each(r, ROUNDS) { reply.log[r] = (includesValues -> M.log[r] : 0) }
}
inline onRecover(s, number) {
  n = at(M.vector, s);
  when(M.incarnation > 0, noteIncarnation(s, number); onIncarnations());
  when(generation(s) == generation(me) && number == requested(s),
    replyTo(s, RecoverReply, number > 0 && remembersAll(M.standing));
    reply.incarnation = number; reply.known = n; reply.standing = M.standing;
    reply.voteSummary.ballot = M.voteSummary.ballot[s]; reply.voteSummary.votes = M.voteSummary.votes[s]);
  mustWrite = true
}
#define isCurrent(theirs, s) (at(theirs, s) >= at(M.vector, s))
#define report P.reports[reply.from]
inline onRecoverReply() {
  if
  :: hasForgotten && !AN_OLDER_COPY_IS_NOT_NOTICED -> beginAnew()
  :: else -> when(M.standing != voter && isCurrent(reply.vector, reply.from),
      report.standing = reply.standing; report.incarnation = at(reply.vector, reply.from);
      if
      :: P.inRecovery -> collect(); when(isComplete, takeOver())
      :: P.becoming -> report.known = reply.known; conclude()
      :: else -> report.promised = reply.promised; conclude()
      fi)
  fi
}
inline conclude() {
  when(countOf(hasReported) == 2 && mayConclude(me), if :: P.becoming -> startAs() :: else -> trustDisk() fi)
}
inline trustDisk() { each(p, SERVERS) { promise(P.reports[p].promised) }; becomeVoter() }
inline startAs() {
  n = max(1, at(M.vector, me));
  each(p, SERVERS) { n = max(n, P.reports[p].known) }
  n++;
  when(n <= INCARNATIONS,
    voted[me] = 0; M.standing = P.becoming; M.incarnation = n; noteIncarnation(me, n); resetRoles(); P.inRecovery = true)
}
inline collect() {
  when(remembersAll(reply.standing),
    P.promised = max(P.promised, reply.promised);
    each(r, ROUNDS) { P.log[r] = max(P.log[r], reply.log[r]) });
  when(!remembersAll(reply.standing) || at(reply.vector, me) < M.incarnation, dropReport(reply.from))
}
inline takeOver() {
  when(!VOTES_AGAIN_WITHOUT_THE_PROMISE_IT_WAS_TOLD, promise(P.promised));
  each(r, ROUNDS) { when(r >= M.committed && P.log[r] > M.log[r], hold(P.log[r], r)) }
  becomeVoter()
}

/* ---- acceptor.ts, candidacy.ts and proposer.ts ---- */

#define isAwaited(b) (process[prepares[b]].role == candidate && memory[prepares[b]].promised == b)
inline onPrepare(b, isStale) {
  when(!isStale, noteVoteSummary(prepares[b], b, 0));
  when(M.standing == voter && b >= M.promised,
    promise(b);
    when(isAwaited(b), replyTo(prepares[b], Promise, true)));
  mustWrite = true
}
inline acceptValue(b, round) {
  when(ACCEPTS_BELOW_ITS_PROMISE && b < M.promised, P.role = 0);
  when(round >= M.committed || valueOf(b, round) == valueOf(M.log[round], round),
    when(M.log[round] != b, hold(b, round); noteVoteSummary(me, 0, M.voteSummary.votes[me] + 1));
    unsentVotes = unsentVotes | 1 << round; mustWrite = true)
}
inline sendVote(round) {
  vote = Accepted(M.log[round], round, me, M.voteSummary.votes[me], M.vector);
  when(rollbacks > 0 && isFaulty(me), lastVote[me] = recordOf(me, me));
  voted[me] = voted[me] | 1 << M.log[round] * ROUNDS + round;
  assert(accepted[MAX_VOTES - 1] == 0);
  n = 0;
  do :: accepted[n] > vote -> n++ :: else -> break od;
  when(accepted[n] != vote,
    p = MAX_VOTES - 1;
    do :: p > n -> accepted[p] = accepted[p - 1]; p-- :: else -> break od;
    accepted[n] = vote)
}
inline proposeNext(value) {
  assert(valueOf(M.promised, P.next) == 0 || EXPECTS_VIOLATION);
  when(valueOf(M.promised, P.next) == 0, valueOf(M.promised, P.next) = value);
  acceptValue(M.promised, P.next);
  P.next++
}
#define adopted(round) max(M.log[round], reply.log[round])
inline onPromise() {
  noteVoteSummary(reply.from, reply.promised, 0);
  P.role = leader; P.next = M.committed; n = 0;
  each(r, ROUNDS) { when(adopted(r) > 0, n = r + 1) }
  do
  :: P.next < n -> x = adopted(P.next); y = (x > 0 -> valueOf(x, P.next) : NOP); proposeNext(y)
  :: else -> break
  od
}

/* ---- learner.ts and members.ts ---- */

#define counts(v) (isCurrent(vectorOf(v), senderOf(v)) || CRASH_VECTOR_IGNORED)
inline onAccepted(v) {
  printf(" %d/%d/%d/%d%d%d%d/%d", senderOf(v) + 1, ballotOf(v), roundOf(v), digits(vectorOf(v)), votesOf(v));
  merge(vectorOf(v));
  when(senderOf(v) != me && P.role == leader && ballotOf(v) > M.promised, P.role = 0);
  when(senderOf(v) != me && counts(v), noteVoteSummary(senderOf(v), ballotOf(v), votesOf(v)))
}
#define heldValue valueOf(M.log[M.committed], M.committed)
inline onValues(b) {
  when(M.log[M.committed] < b || heldValue != valueOf(b, M.committed), hold(b, M.committed));
  commitNext()
}
inline commitNext() {
  do
  :: commitOne(); if :: hasNextCommitted :: else -> break fi
  od;
  skip
}
inline commitOne() {
  n = heldValue;
  when(chosen[M.committed] == 0, chosen[M.committed] = n);
  assert(chosen[M.committed] == n);   /* AGREEMENT */
  M.committed++;
  when(NEW_BALLOTS && n == CHANGE && generation(me) == 0, enter())
}
inline enter() {
  each(r, ROUNDS) { when(r >= M.committed, M.log[r] = 0) }
  each(p, SERVERS) { forgetVotes(p) }
  promise(FLOOR);
  M.standing = (M.hasTicket -> (P.hasTicket -> voter : starting) : recovering);   /* standingOnEntry */
  when(MEMBERS_BEGIN_AFRESH_WITH_ANOTHER_DISK && !M.hasTicket && isMember(me, 1), M.standing = voter);
  M.incarnation = (M.standing != recovering);
  M.vector = M.incarnation * firstVector(1);
  start()
}

/* ---- replica.ts ---- */

inline onAccept(b, round) { acceptValue(b, round); when(hasNextCommitted, commitNext()) }
inline onAnswer() {
  when(takesPart(me, generationOf(reply.promised)) && (!reply.isForOtherProcess || BELIEVES_REPLIES_TO_AN_EARLIER_PROCESS),
    merge(reply.vector);
    if
    :: reply.type == Promise && P.role == candidate && reply.promised == M.promised && isCurrent(reply.vector, reply.from) -> onPromise()
    :: reply.type == RecoverReply && reply.incarnation == requested(me) -> onRecoverReply()
    :: else
    fi)
}
inline persist() {
#if RESTARTS
  /* After the last allowed restart no disk is read again. Empty the disks then, so that their content does not multiply the states. */
  each(p, SERVERS) { when(len(disk[p]) > 0 && (restarts == 0 || p == me && mustWrite), disk[p]?discarded) }
  when(restarts > 0 && mustWrite, disk[me]!M);
#endif
  mustWrite = false
}
/* Ends each step: first writes the server's state to its disk, and then sends its messages. */
inline finish() {
  persist();
  each(r, ROUNDS) {
    when(unsentVotes >> r & 1, sendVote(r));
    when(r < M.committed && r < ROUNDS - IS_LAST_PRUNED, values[r] = values[r] | 1 << M.log[r])
  }
  P.next = (P.role == leader -> max(P.next, M.committed) : 0);
  when(P.role == leader, heartbeats[M.promised] = M.committed);
  when(P.inRecovery, recovers[me] = recovers[me] | 1 << 8 * generation(me) + M.incarnation);
  when(lost == me && M.standing == voter && generation(me) == latestGeneration, lost = NOBODY; isRolledBack = false; mustHearAll = false);
#if ROLLBACKS
  each(p, SERVERS) {
    when(rollbacks == 0, lastVote[p] = 0);
    when(isFaulty(p) && !isTracked(p), each(n, SERVERS) { memory[n].voteSummary.ballot[p] = 0; memory[n].voteSummary.votes[p] = 0 })
  }
#endif
  printf(" => %e, promised %d, vector %d%d%d%d, committed %d, log", M.standing, M.promised, digits(M.vector), M.committed);
  each(r, ROUNDS) { when(M.log[r] > 0 && (r <= M.committed || !hasGaps(me)), printf(" %d:%d=%d", r, M.log[r], valueOf(M.log[r], r))) }
  printf("\n");
  me = 0; x = 0; y = 0; p = 0; r = 0; n = 0; vote = 0; unsentVotes = 0
}
inline dropReply() {
  reply.type = 0; reply.from = 0; reply.to = 0; reply.promised = 0; reply.vector = 0; reply.incarnation = 0;
  reply.known = 0; reply.standing = 0; reply.voteSummary.ballot = 0; reply.voteSummary.votes = 0; reply.isForOtherProcess = false;
  each(r, ROUNDS) { reply.log[r] = 0 }
  r = 0
}

/* ---- Faults. The rules are those of docs/explanation/safety.md and test/unit/paxos/allowed-faults.ts ---- */

#define self (_pid - 1)
#define I memory[self]
#define isDue (VOTES_BEFORE_LOSS == 0 || accepted[max(VOTES_BEFORE_LOSS, 1) - 1] > 0)
#define mayLose (isDue && isFaulty(self) && (lost == NOBODY || lost == self) && !isRolledBack)
#define isSettled(s) (generation(s) == latestGeneration && (s == self || !isMember(s, latestGeneration) || memory[s].standing == voter))
#define hasRecorded(s) (s != self && isMember(s, latestGeneration) && recordOf(s, self) >= lastVote[self])
#define mayRollBack (mayLose && isMember(self, latestGeneration) && countOf(isSettled) == SERVERS \
  && (countOf(hasRecorded) > 0 || UNRECORDED_VOTE))
#define mayRestart (restarts > 0 && !isRolledBack)
#define mayHaveGaps (I.standing == voter || I.standing == starting)
#define hasCommitted(k) (k < ROUNDS - IS_LAST_PRUNED && k < max(I.committed, I.storedCommitted) && I.log[k] > 0)
#define mayDamage(k) (damages > 0 && DAMAGED >> self & 1 && !isRolledBack && mayHaveGaps && hasCommitted(k))
#define highestPromise max(max(memory[0].promised, memory[1].promised), memory[2 + latestGeneration].promised)
#define knowsAll(s) (hasRecorded(s) && memory[s].promised == highestPromise)
#define mayMissPeer (!(mustHearAll && lost == self) || SILENT_PEER)

inline newProcess() {
  when(lateTo == me,
    late?reply;
    if :: OUTLIVING -> reply.isForOtherProcess = true; late!reply :: else -> lateTo = NOBODY fi;
    dropReply());
  P.hasPredecessor = OUTLIVING;
  when(M.standing == voter, M.standing = starting);
  P.hasTicket = false; unsentVotes = 0;
  start()
}
/*
 * Builds the reply that server s gave to the Recover request of server t when t first started. The model assumes that the servers became
 * voters in the order of their numbers, so s was already a voter if s < t.
 */
inline firstReply(s, t) {
  reply.type = RecoverReply; reply.from = s; reply.to = t; reply.vector = firstVector(0); reply.known = 1;
  reply.standing = (s < t -> voter : starting); reply.isForOtherProcess = true
}
/*
 * Restarts from a journal that has all of the server's state, including hints, except for one committed round. When the server fetches that
 * round again, it may get the value with a lower ballot than the one that it lost.
 */
inline damage(round) {
  M.storedCommitted = max(M.committed, M.storedCommitted); M.log[round] = 0;
  when(round < M.committed, M.committed = round)
}
inline wipe() {
  M.standing = recovering; M.incarnation = 0; M.vector = 0; M.promised = 0; M.hasTicket = false;
  M.committed = 0; M.storedCommitted = 0;
  each(r, ROUNDS) { M.log[r] = 0 }
  each(p, SERVERS) { forgetVotes(p) }
}

/* ---- The steps of server `self`, whose memory is called I. To save states, the guards skip messages that would change nothing ---- */

/* `any8(x, may)` chooses any x below 8 for which may(x) holds. */
#if LAST_BALLOT > 7 || (LAST_BALLOT + 1) * ROUNDS > 16 || INCARNATIONS > 7 || ROUNDS > 4
#error the bounds exceed what any4, any8 and any16 choose from
#endif
#define four(x, may, k) :: may((k)) -> x = k :: may((k + 1)) -> x = k + 1 :: may((k + 2)) -> x = k + 2 :: may((k + 3)) -> x = k + 3
#define any4(x, may) if four(x, may, 0) fi
#define any8(x, may) if four(x, may, 0) four(x, may, 4) fi
#define any16(x, may) if four(x, may, 0) four(x, may, 4) four(x, may, 8) four(x, may, 12) fi
#define step(action) d_step { me = self; printf("%d ", me + 1); action; skip }

#define isOfGeneration(b) (b > 0 && b <= LAST_BALLOT && takesPart(self, generationOf(b)))
#define mayTake(b) ((prepares[b] == NOBODY || prepares[b] == self) && (b > 1 || FIRST_CANDIDATES >> self & 1))
#define mayStand(b) (isOfGeneration(b) && I.standing == voter && b > I.promised && mayTake(b))
#define mayPropose (process[self].role == leader && process[self].next < ROUNDS)
#define mayLearn(b) (I.committed < ROUNDS && !(IS_LAST_PRUNED && I.committed == ROUNDS - 1 && valueOf(b, I.committed) == chosen[I.committed]))
#define isPeerBallot(b) (isOfGeneration(b) && prepares[b] != NOBODY && prepares[b] != self)
#define raises(s, b, count) (isTracked(s) && (b > I.voteSummary.ballot[s] || count > I.voteSummary.votes[s]))
#define exceeds(u, w) (at(u, 0) > at(w, 0) || at(u, 1) > at(w, 1) || at(u, 2) > at(w, 2) || at(u, 3) > at(w, 3))
#define hasPrepare(b) (isPeerBallot(b) && (raises(prepares[b], b, 0) || I.standing == voter && b + isAwaited(b) > I.promised))
#define hasStalePrepare(b) (isPeerBallot(b) && isTracked(prepares[b]) && at(I.vector, prepares[b]) > 1 \
  && I.standing == voter && b + isAwaited(b) > I.promised)
#define mayVoteIn(b) (I.standing == voter && (b >= I.promised || ACCEPTS_BELOW_ITS_PROMISE))
#define hasAccept(k) (isPeerBallot(k / ROUNDS) && accepts[k] > 0 && !(voted[self] >> k & 1) && mayVoteIn(k / ROUNDS))
#define hasVote(v) (isOfGeneration(ballotOf(v)) && I.incarnation > 0)
#define isNews(v) (exceeds(vectorOf(v), I.vector) || raises(senderOf(v), ballotOf(v), votesOf(v)))
#define hasPeerVote(v) (FAULTY && hasVote(v) && senderOf(v) != self && isNews(v))
#define isSecondVote(v) (v > x && ballotOf(v) == ballotOf(x) && roundOf(v) == roundOf(x) && senderOf(v) != senderOf(x))
#define isFirstVote(v) (v < MAX_VOTES - 1 && ballotOf(v) == ballotOf(v + 1) && hasVote(v) \
  && roundOf(v) == I.committed && ballotOf(v) == I.log[I.committed] && mayLearn(ballotOf(v)))
#define hasHeartbeat (mayLearn(I.log[I.committed]) && isPeerBallot(I.log[I.committed]) && heartbeats[I.log[I.committed]] > I.committed)
#define hasValues(b) (I.committed < ROUNDS && values[I.committed] >> b & 1)
/* The conditions for a Recover request. Not only recovering servers send one: voters do too, on each new connection. */
#define knowsMore(s) (I.voteSummary.ballot[s] > memory[s].promised || I.voteSummary.votes[s] > memory[s].voteSummary.votes[s])
#define mayDiffer(s) (memory[s].standing != voter || I.vector != memory[s].vector || knowsMore(s))
#define mayAsk(s) (s < SERVERS && s != self && mayDiffer(s) && isMember(s, generation(self)) && isMember(self, generation(self)))
#define hasRecover(i) (i == 0 && requested(x) == 0 && generation(x) == generation(self) || recovers[x] >> 8 * generation(self) + i & 1)
#define hasFirstReply(s) (process[self].hasPredecessor && s != self && isMember(s, 0) && isMember(self, 0))
#define isRemembering(s) (process[self].reports[s].incarnation > 0 && process[self].reports[s].standing != recovering)
#define hasWaited (I.standing == starting && !process[self].becoming && countOf(isRemembering) > 0 && mayConclude(self))
#define hasAnswered(s) (process[self].reports[s].standing != 0)
#define hasFilledGaps (I.storedCommitted > 0 && !hasGaps(self) && I.standing == starting && countOf(hasAnswered) == 2)

proctype Replica() {
end:
  do
  :: atomic {
      if
      :: any8(x, mayStand); step(printf("stand %d", x); promise(x); P.role = candidate; prepares[x] = me)
      :: any8(x, hasPrepare); step(printf("Prepare %d", x); onPrepare(x, false))
      :: any8(x, hasStalePrepare); step(printf("stale-Prepare %d", x); onPrepare(x, true))
      :: mayPropose && (generation(self) > 0 || !ONLY_CHANGE); step(printf("propose %d", M.promised); proposeNext(M.promised))
      :: any16(x, hasAccept); step(y = x % ROUNDS; x = x / ROUNDS; printf("Accept %d %d", x, y); onAccept(x, y))
      :: any16(x, hasPeerVote); step(printf("Accepted"); onAccepted(x))
      :: any16(x, isFirstVote);   /* two votes for the value that it holds for its next round */
         if :: any16(y, isSecondVote) :: else -> x = 0; goto done fi;
         step(printf("Accepted"); onAccepted(x); onAccepted(y); when(counts(x) && counts(y), commitNext()))
      :: hasHeartbeat; step(printf("Heartbeat %d %d", M.log[M.committed], M.committed); commitNext())
      :: any8(x, hasValues); step(printf("Values %d %d", x, M.committed); onValues(x))
      :: any4(x, mayAsk);
         if :: any8(y, hasRecover) :: else -> x = 0; goto done fi;
         step(printf("Recover %d %d", x + 1, y); onRecover(x, y))
      :: hasWaited && mayMissPeer; step(printf("timeout"); trustDisk())
      :: hasFilledGaps; step(printf("tick"); conclude())
      :: lateTo == self; d_step { late?reply; lateTo = NOBODY; printf("%d late-reply", self + 1) }; goto arrives
      :: any4(x, hasFirstReply); d_step { firstReply(x, self); printf("%d first-reply %d", self + 1, x + 1); x = 0 }; goto arrives
      :: wipes > 0 && mayLose; step(printf("wipe"); wipes--; lost = me; voted[me] = 0; wipe(); newProcess())
      :: any4(x, mayDamage); step(printf("damage %d", x); damages--; voted[me] = 0; damage(x); newProcess())
#if RESTARTS
      :: restarts > 0; step(printf("saveHints"); mustWrite = true)
      :: mayRestart; step(printf("restart"); restarts--; disk[me]?<M>; newProcess())
#endif
#if ROLLBACKS
      :: saved == NOBODY && rollbacks > 0 && isFaulty(self); step(printf("save"); saved = me; backup!M; mustWrite = true)
      :: saved == self && mayRollBack;
         step(printf("rollback"); rollbacks--; lost = me; voted[me] = 0; isRolledBack = true;
              mustHearAll = (countOf(knowsAll) < 2); saved = NOBODY; backup?M; newProcess())
#endif
      :: NEW_BALLOTS && !isChangeProposed && isMember(self, 1) && !process[self].hasTicket;
         step(printf("issueTicket"); M.hasTicket = true; P.hasTicket = true; mustWrite = true)
      :: NEW_BALLOTS && mayPropose && process[self].next == 0;
         step(printf("propose %d", CHANGE); isChangeProposed = true; proposeNext(CHANGE))
      fi;
written:
#if RESTARTS
      /* A leader sends its Accept before it writes the value to its own disk, so it may crash between the two. */
      if
      :: unsentVotes && P.role == leader && mayRestart; d_step { printf(" unwritten"); restarts--; disk[me]?<M>; newProcess(); skip }
      :: true
      fi;
#else
      skip;
#endif
      d_step { finish() }
      if   /* If the step made a reply, that is lost, delayed or handled now. */
      :: reply.type == 0 -> goto done
      :: reply.type != 0 -> d_step { dropReply() }; goto done
      :: reply.type != 0 && LATE && lateTo == NOBODY && (reply.type == Promise || memory[reply.to].standing != voter) ->
         d_step { printf("%d delay-reply\n", reply.to + 1); late!reply; lateTo = reply.to; dropReply() }; goto done
      :: reply.type != 0 -> printf("%d reply", reply.to + 1)
      fi;
arrives:
      me = reply.to;
      d_step { onAnswer(); dropReply() }
      goto written;
done:
      skip
    }
  od
}

/*
 * A witness is a situation that a search must reach, to show that the model is not trivially safe. Its name is printed the first time that
 * it is reached with all faults used up. A configuration fails if one of the witnesses that it lists is never printed.
 */
#define witness(name, condition) :: d_step { restarts + wipes + rollbacks + damages == 0 && condition -> c_code { static int n; if (!n++) puts(name); } }
#define hasLed(s) (process[s].role == leader && memory[s].committed == ROUNDS && memory[s].log[ROUNDS - 1] == LAST_BALLOT)
#define hasRecovered(s) (hasLed(s) && memory[s].incarnation > 1)
#define hasKeptIncarnation(s) (hasLed(s) && isFaulty(s) && memory[s].incarnation == 1)
#define isOutdated(s) (memory[s].standing == outdated)
#define hasVotedAgain(s) (memory[s].storedCommitted > 0 && voted[s] > 0)

init {
  d_step {
    each(me, SERVERS) {
      wipe();
      when(isMember(me, 0), M.standing = voter; M.incarnation = 1; M.vector = firstVector(0));
      /*
       * Each future member starts with a ticket (its consent to the membership change). If a fault voids it, the server may issue another.
       */
      when(NEW_BALLOTS && isMember(me, 1), M.hasTicket = true; P.hasTicket = true);
      mustWrite = true; persist()
    }
    p = 0; r = 0
  }
  atomic { each(me, SERVERS) { run Replica() }; me = 0 }
#if WITNESSES
end:
  do
  witness("witness adopted", countOf(hasLed) > 0 && chosen[ROUNDS - 1] < LAST_BALLOT)
  witness("witness gap", chosen[0] == NOP)
  witness("witness recovered", countOf(hasRecovered) > 0)
  witness("witness outdated", countOf(isOutdated) > 0)
  witness("witness trusted", countOf(hasKeptIncarnation) > 0)
  witness("witness joined", SERVERS > 3 && hasLed(SERVERS - 1))
  witness("witness repaired", countOf(hasVotedAgain) > 0)
  witness("witness two-faulty", countOf(hasGaps) + (lost != NOBODY && !hasGaps(lost)) > 1)
  od
#endif
}
