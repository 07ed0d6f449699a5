/** `synod lock`: runs a command while it holds a lock. `lock-guard.ts` stops the command if the lock may be lost. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { DEFAULT_ROOM, isConversation } from '../../chat/values/names';
import { withReason } from '../../chat/values/text';
import { bareRoom } from '../../client/commands/actions';
import type { ErrorEvent } from '../../client/session/events';
import { DEFAULT_LEASE_MS, LEASE_OVER, Lease } from '../../client/session/lease';
import { sanitizeLine } from '../../client/text/sanitize';
import { EXIT, ExitError } from '../../lib/exit';
import { settledWithin, thisMachine } from '../../lib/machine';
import { groupOf } from '../../lib/processes';
import { tell } from '../common/context';
import { usageError } from '../common/errors';
import { hasTerminal, onEndingSignal, signalStatus } from '../common/lifetime';
import { Guard } from './lock-guard';
import { chatTargetOf } from './target';
import { type SessionFlags, type UserSession, withUserSession } from './user-session';

export interface LockFlags extends SessionFlags {
  readonly room?: string;
  readonly why?: string;
  /** How long the lock stays held without a renewal, in seconds. */
  readonly lease?: number;
  readonly wait: boolean;
}

/** If the lease is not renewed, the command gets SIGKILL with this fraction of the lease left, as a safety margin. */
const KILL_SHARE = 1 / 6;
/** How long to wait for the release to be confirmed. If it is not, the lock is freed when its lease expires. */
const RELEASE_MS = 5000;
/** The exit status for a command that exists but cannot be executed, as in a shell. */
const CANNOT_RUN = 126;
const NOT_FOUND = 127;
/** Signals that are forwarded to the command, in addition to SIGINT, SIGTERM and SIGHUP. */
const OTHER_SIGNALS = ['SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const;

/** Acquires the lock, runs the command, and releases the lock. @returns the exit status */
export async function lock(name: string, command: readonly string[], flags: LockFlags): Promise<number> {
  const target = chatTargetOf(flags);
  if (command[0] === '') throw usageError('the command is empty; give it after --');
  const guard = new Guard(`SYNOD_LOCK_${randomBytes(8).toString('hex')}`);
  try {
    return await withUserSession(target, flags, 'chat', async (user) => {
      const room = await roomFor(user, flags);
      await guard.ready;
      return new LockedRun(user, guard, name, { ...flags, room }).run(command);
    });
  } finally {
    guard.stopCommand();
  }
}

/** Picks and joins the room in which the lock is displayed. @returns '' to let the servers pick one of the user's rooms */
async function roomFor({ session, done }: UserSession, { room: named }: LockFlags): Promise<string> {
  const { rooms } = await done(session.opened);
  if (named === undefined && !rooms.every(isConversation)) return '';
  const room = bareRoom(named ?? DEFAULT_ROOM);
  await done(session.post({ type: 'join', room }));
  return room;
}

class LockedRun {
  private readonly lease: Lease;
  private readonly leaseMs: number;
  /** Resolves when the servers report that somebody else holds the lock and this request is queued. */
  private readonly waiting = Promise.withResolvers<void>();
  private child: ChildProcess | undefined;
  private lost: ErrorEvent | undefined;
  /** The last termination signal that this process has received. */
  private ending: NodeJS.Signals | undefined;

  constructor(
    private readonly user: UserSession,
    private readonly guard: Guard,
    private readonly name: string,
    { room, why = '', lease: seconds, wait }: LockFlags & { readonly room: string },
  ) {
    this.leaseMs = seconds === undefined ? DEFAULT_LEASE_MS : 1000 * seconds;
    this.lease = new Lease(user.session, thisMachine, {
      ...{ name, room, why, wait, leaseMs: this.leaseMs },
      onWait: (holder) => {
        tell(sanitizeLine(withReason(`waiting for the lock ${name}, which ${holder.nick} holds`, holder.why)));
        this.waiting.resolve();
      },
      onRenewed: () => this.watch(),
      onLost: (error) => {
        this.lost = error;
        guard.stopCommand();
      },
    });
    user.listen((event) => this.lease.onEvent(event));
    void user.session.ended.then((error) => this.lease.stop(error));
  }

  async run(command: readonly string[]): Promise<number> {
    // The signal handlers are never removed, so that a late signal cannot kill this process before it releases the lock.
    onEndingSignal((signal) => this.onSignal(signal));
    for (const signal of OTHER_SIGNALS) process.on(signal, () => this.onSignal(signal));
    try {
      await this.user.inTime(Promise.race([this.waiting.promise, this.lease.granted]));
      const fence = await this.lease.granted;
      if (this.ending) return signalStatus(this.ending);
      if (typeof fence !== 'number') throw new ExitError(EXIT.failure, sanitizeLine(fence.message));
      return await this.runCommand(command, fence);
    } finally {
      await settledWithin(RELEASE_MS, this.lease.release());
    }
  }

  private async runCommand([program = '', ...args]: readonly string[], fence: number): Promise<number> {
    const { guard, name } = this;
    const env = { ...process.env, SYNOD_FENCE: String(fence), [guard.mark]: name };
    this.watch();
    const child = spawn(program, args, { stdio: 'inherit', env });
    this.child = child;
    this.watch();
    // If the watchdog process (lock-guard.ts) exits, kill the command here, because the watchdog may have died before it could do so.
    void guard.ended.then(() => child.kill('SIGKILL'));
    const end = await new Promise<number | NodeJS.Signals | NodeJS.ErrnoException>((resolve) => {
      child.once('exit', (status, signal) => resolve(signal ?? status ?? 0));
      child.on('error', (error) => child.pid === undefined && resolve(error));
    });
    const { lost } = this;
    // Stop leftover child processes only if the command was interrupted. Otherwise they may be daemons started on purpose.
    if (this.ending || typeof end === 'string') guard.stopCommand();
    else guard.dismiss();
    const guarded = await guard.ended;
    const stopped = (status: number, why: string) => new ExitError(status, `${why}, so the command was stopped`);
    if (guarded === 'too-late' || lost?.code === LEASE_OVER)
      throw stopped(EXIT.unconfirmed, `the lease of the lock ${name} was not renewed in time`);
    if (lost) throw stopped(EXIT.failure, sanitizeLine(lost.message));
    if (guarded === 'killed') throw stopped(EXIT.failure, 'the watchdog process of synod lock was killed');
    if (typeof end !== 'object') return typeof end === 'number' ? end : signalStatus(end);
    if (end.code === 'ENOENT')
      throw new ExitError(NOT_FOUND, `${program}: there is no such command; check its spelling and PATH`);
    throw new ExitError(CANNOT_RUN, `${program}: cannot be run (${end.code})`);
  }

  private watch(): void {
    const { stopMs, endMs } = this.lease;
    this.guard.watch({ termMs: stopMs, killMs: endMs - KILL_SHARE * this.leaseMs }, this.child?.pid);
  }

  private onSignal(signal: NodeJS.Signals): void {
    const isEnding = !signal.startsWith('SIGUSR');
    if (isEnding) this.ending = signal;
    if (!this.child) {
      if (isEnding) this.lease.stop({ type: 'error', code: 'aborted', message: signal });
      return;
    }
    // Do not forward Ctrl-C: the terminal has sent it to the command too, and many programs treat a second one as a forced exit.
    const isFromKeys =
      (signal === 'SIGINT' || signal === 'SIGQUIT') && hasTerminal() && !groupOf(process.pid).isInBackground;
    if (!isFromKeys) this.child.kill(signal);
  }
}
