/**
 * Checks that a server keeps the commands that it has queued until they are in the log. A client resends dropped commands after some
 * seconds, so nothing is lost, and no other check would notice that its posts and pages were late.
 */
import type { Applied } from '../../../src/chat/state/applied';
import type { ChatState } from '../../../src/chat/state/state';
import type { SessionId } from '../../../src/chat/values/ids';
import type { ServerCore } from '../../../src/server/core';
import type { CoreInternals, Watched } from './checks';
import { Violation } from './trace';

/** The private field of `Pending` that has each session's queue. */
interface PendingInternals {
  readonly sessions: ReadonlyMap<SessionId, { readonly groups: readonly { readonly lastSeq: number }[] }>;
}

/** A server's queues after an event. `lastSeqs` has the sequence number of each session's newest queued command. */
interface Queues {
  readonly chat: ChatState;
  readonly applied: number;
  readonly lastSeqs: ReadonlyMap<SessionId, number>;
}

export class QueuedCommands {
  private readonly queues = new WeakMap<ServerCore, Queues>();
  /** By round, the sessions that it has opened or ended, or whose commands must be looked up again. Their queues may be dropped. */
  private readonly excused = new Map<number, readonly SessionId[]>();

  onChosen({ round, opened, closed, stale }: Applied): void {
    this.excused.set(round, [...[...opened, ...closed].map(({ session }) => session), ...stale]);
  }

  /** Compares a server's queues with those after its previous event. @returns how many queues it has checked @throws Violation */
  after({ id, core }: Watched): number {
    const { context, applier } = core as unknown as CoreInternals;
    const { chat } = context;
    const { sessions } = context.pending as unknown as PendingInternals;
    const lastSeqs = new Map(Array.from(sessions, ([session, { groups }]) => [session, groups.at(-1)?.lastSeq ?? 0]));
    const before = this.queues.get(core);
    this.queues.set(core, { chat, applied: applier.applied, lastSeqs });
    // A server that installs a peer's snapshot disconnects its clients, which then resend at once.
    if (before?.chat !== chat) return 0;
    for (const [session, lastSeq] of before.lastSeqs) {
      const logged = chat.sessions.get(session)?.lastSeq ?? Number.POSITIVE_INFINITY;
      const kept = Math.max(logged, lastSeqs.get(session) ?? 0);
      if (kept >= lastSeq || this.isExcused(session, before.applied, applier.applied)) continue;
      const commands = `the commands ${kept + 1} to ${lastSeq} of session ${session}`;
      throw new Violation('keeps commands', `server ${id} drops ${commands}, so its client has to resend them`);
    }
    return before.lastSeqs.size;
  }

  private isExcused(session: SessionId, firstRound: number, endRound: number): boolean {
    for (let round = firstRound; round < endRound; round += 1)
      if (this.excused.get(round)?.includes(session)) return true;
    return false;
  }
}
