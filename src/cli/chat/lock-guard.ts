/**
 * Stops the command of `synod lock` in time, even if that is killed or stopped itself. The guard is a process in a session of its own, so
 * that no signal for the terminal's job reaches it. It is told each deadline before it counts on it, and needs nobody to keep one.
 *
 * The command stays in the job of the terminal, so it has no process group to be stopped by. Its processes are those that descend from it,
 * and those that have inherited a variable that marks them.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { EXIT, ExitError } from '../../lib/exit';
import { systemClock } from '../../lib/machine';
import { allProcesses, hasVariable } from '../../lib/processes';
import { synod } from '../run/supervise';

/** The longest time between SIGTERM and SIGKILL. */
const GRACE_MS = 10_000;
/** How often it looks whether they have ended, and for how long it repeats SIGKILL. */
const LOOK_MS = 25;
const KILLING_MS = 1000;

/** When to send SIGTERM and SIGKILL. */
interface Deadline {
  readonly termMs: number;
  readonly killMs: number;
}

/** Its times are on the shared clock. `dismiss`: the command has ended by itself. When the channel closes without that, it is stopped. */
type Order = (Deadline & { readonly pid: number | undefined }) | 'dismiss';

/** The monotonic clock of the host. That of `systemClock` begins with each process. */
function sharedNowMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

/** The guard, as `synod lock` sees it. */
export class Guard {
  /** Resolves when it takes orders. */
  readonly ready: Promise<void>;
  /** Resolves when it has ended: with whether a deadline has made it stop the command, or it was killed. */
  readonly ended: Promise<'done' | 'too-late' | 'killed'>;
  private readonly child: ChildProcess;
  private pid: number | undefined;
  private killMs = 0;

  /** @param mark the name of a variable that the command gets, and no other process */
  constructor(readonly mark: string) {
    const [program, ...args] = synod(['lock-guard', mark]);
    // A terminal or a pipe could hold it up.
    this.child = spawn(program, args, { stdio: ['ignore', 'ignore', 'ignore', 'ipc'], detached: true });
    const exited = new Promise<number | null>((resolve) =>
      this.child.once('exit', resolve).on('error', () => resolve(null)),
    );
    this.ready = new Promise((resolve, reject) => {
      this.child.once('message', () => resolve());
      void exited.then(() => reject(new ExitError(EXIT.system, 'the process that guards the command did not start')));
    });
    this.ready.catch(() => {});
    this.ended = exited.then(async (status) => {
      if (status === EXIT.ok || status === EXIT.unconfirmed) return status === EXIT.ok ? 'done' : 'too-late';
      await new Family(mark, this.pid).stop(this.killMs);
      return 'killed';
    });
  }

  /** @param deadline on `systemClock` @param pid of the command, once it is started */
  watch({ termMs, killMs }: Deadline, pid = this.pid): void {
    // In this order a pause between the two readings makes the deadline earlier.
    const aheadMs = sharedNowMs() - systemClock.monotonicMs();
    this.pid = pid;
    this.killMs = killMs + aheadMs;
    this.send({ termMs: termMs + aheadMs, killMs: this.killMs, pid });
  }

  /** Leaves alone what the command has left running. */
  dismiss(): void {
    this.send('dismiss');
  }

  stopCommand(): void {
    if (this.child.connected) this.child.disconnect();
  }

  private send(order: Order): void {
    if (this.child.connected) this.child.send(order, () => {});
  }
}

/** The guard's process. @returns `EXIT.unconfirmed` if a deadline has passed */
export async function guard(mark: string): Promise<number> {
  if (!process.send) throw new ExitError(EXIT.usage, 'lock-guard: only synod lock starts this');
  // A service manager sends these to all processes, and the command may take its time.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
  let family = new Family(mark, undefined);
  let killMs = 0;
  let timer: NodeJS.Timeout | undefined;
  const end = await new Promise<'dismiss' | 'disconnect' | 'deadline'>((resolve) => {
    process.on('message', (order: Order) => {
      if (order === 'dismiss') return resolve(order);
      if (family.isEmpty) family = new Family(mark, order.pid);
      killMs = order.killMs;
      clearTimeout(timer);
      timer = setTimeout(() => resolve('deadline'), Math.max(0, order.termMs - sharedNowMs()));
    });
    process.once('disconnect', () => resolve('disconnect'));
    process.send?.('ready', () => {});
    if (!process.connected) resolve('disconnect');
  });
  if (end !== 'dismiss') await family.stop(killMs);
  return end === 'deadline' ? EXIT.unconfirmed : EXIT.ok;
}

/** A command and all that it has started. */
class Family {
  /** When each has started. They stay known when their parent has ended. */
  private readonly known = new Map<number, number>();

  constructor(
    private readonly mark: string,
    first: number | undefined,
  ) {
    const found = first === undefined ? undefined : allProcesses().find(({ pid }) => pid === first);
    if (found) this.known.set(found.pid, found.start);
  }

  get isEmpty(): boolean {
    return this.known.size === 0;
  }

  /** @param killMs the latest time for SIGKILL, on the shared clock */
  async stop(killMs: number): Promise<void> {
    const graceEndMs = Math.min(killMs, sharedNowMs() + GRACE_MS);
    // One that is stopped gets its SIGTERM only when it goes on.
    signalAll(this.find(), 'SIGTERM', 'SIGCONT');
    while (sharedNowMs() < graceEndMs && this.find().length > 0)
      await sleep(Math.max(0, Math.min(LOOK_MS, graceEndMs - sharedNowMs())));
    const giveUpMs = sharedNowMs() + KILLING_MS;
    for (let left = this.find(); left.length > 0 && sharedNowMs() < giveUpMs; left = this.find()) {
      signalAll(left, 'SIGKILL');
      await sleep(LOOK_MS);
    }
  }

  private find(): readonly number[] {
    const all = allProcesses();
    const isOurs = (pid: number, start: number) => this.known.get(pid) === start || hasVariable(pid, this.mark);
    const found = new Set(all.filter(({ pid, start }) => isOurs(pid, start)));
    // The loop also comes to those that it adds.
    for (const { pid, start } of found) {
      this.known.set(pid, start);
      for (const child of all) if (child.parent === pid) found.add(child);
    }
    return Array.from(found, ({ pid }) => pid);
  }
}

function signalAll(pids: readonly number[], ...signals: readonly NodeJS.Signals[]): void {
  for (const signal of signals) {
    for (const pid of pids) {
      try {
        process.kill(pid, signal);
      } catch {} // It has ended, or belongs to another user.
    }
  }
}
