/**
 * The guard is a watchdog process that stops the command run by `synod lock` before the lease expires, even if `synod lock`
 * itself is killed or suspended. It runs in its own Unix session, so that job-control signals do not reach it. It receives each
 * deadline in advance and enforces it on its own.
 *
 * The command stays in the terminal's job, so it has no process group of its own to signal. Its processes are identified as its
 * descendants, plus all processes that have inherited a marker environment variable.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { attempt } from '../../lib/attempt';
import { EXIT, ExitError } from '../../lib/exit';
import { systemClock } from '../../lib/machine';
import { allProcesses, hasVariable } from '../../lib/processes';
import { usageError } from '../common/errors';
import { synod } from '../common/supervise';

/** The longest time between SIGTERM and SIGKILL. */
const GRACE_MS = 10_000;
/** How often to check whether the command's processes have exited. */
const POLL_MS = 25;
const KILLING_MS = 1000;

/** When to send SIGTERM and SIGKILL. */
interface Deadline {
  readonly termMs: number;
  readonly killMs: number;
}

/**
 * An IPC message to the guard: a new deadline, or `dismiss` once the command has exited. If the IPC channel closes without
 * `dismiss`, the guard stops the command.
 */
type Order = (Deadline & { readonly pid: number | undefined }) | 'dismiss';

/** The host-wide monotonic clock, comparable between processes. `systemClock` is not, as it starts at zero in each process. */
function sharedNowMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

/** The handle with which `synod lock` starts and controls the guard process. */
export class Guard {
  /** Resolves when the guard process is ready to receive deadlines. */
  readonly ready: Promise<void>;
  /** Resolves when the guard has exited. `too-late`: it stopped the command at a deadline. `killed`: the guard itself died. */
  readonly ended: Promise<'done' | 'too-late' | 'killed'>;
  private readonly child: ChildProcess;
  private pid: number | undefined;
  private killMs = 0;

  /** @param mark the name of an environment variable that is set only for the command, to identify its processes */
  constructor(readonly mark: string) {
    const [program, ...args] = synod(['lock-guard', mark]);
    // The guard gets no standard streams, because writing to a terminal or a pipe could block it.
    this.child = spawn(program, args, { stdio: ['ignore', 'ignore', 'ignore', 'ipc'], detached: true });
    const exited = new Promise<number | null>((resolve) =>
      this.child.once('exit', resolve).on('error', () => resolve(null)),
    );
    this.ready = new Promise((resolve, reject) => {
      this.child.once('message', () => resolve());
      void exited.then(() => reject(new ExitError(EXIT.system, 'the watchdog process of synod lock did not start')));
    });
    this.ready.catch(() => {});
    this.ended = exited.then(async (status) => {
      if (status === EXIT.ok || status === EXIT.unconfirmed) return status === EXIT.ok ? 'done' : 'too-late';
      await new ProcessTree(mark, this.pid).stop(this.killMs);
      return 'killed';
    });
  }

  /**
   * Tells the guard when to stop the command, in `systemClock` time.
   * @param pid the command's process, once it has started
   */
  watch({ termMs, killMs }: Deadline, pid = this.pid): void {
    // Read the shared clock first, so that a pause between the two readings can only stop the command early, never late.
    const aheadMs = sharedNowMs() - systemClock.monotonicMs();
    this.pid = pid;
    this.killMs = killMs + aheadMs;
    this.send({ termMs: termMs + aheadMs, killMs: this.killMs, pid });
  }

  /** Makes the guard exit without stopping any processes that the command has left running. */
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

/** The main function of the guard process. @returns `EXIT.unconfirmed` if it stopped the command at a deadline */
export async function guard(mark: string): Promise<number> {
  if (!process.send) throw usageError('lock-guard: this is an internal command; use synod lock');
  // Ignore these signals: a service manager sends them to all processes, and the guard must outlive a command that exits slowly.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
  let processTree = new ProcessTree(mark, undefined);
  let killMs = 0;
  let timer: NodeJS.Timeout | undefined;
  const end = await new Promise<'dismiss' | 'disconnect' | 'deadline'>((resolve) => {
    process.on('message', (order: Order) => {
      if (order === 'dismiss') return resolve(order);
      if (processTree.isEmpty) processTree = new ProcessTree(mark, order.pid);
      killMs = order.killMs;
      clearTimeout(timer);
      timer = setTimeout(() => resolve('deadline'), Math.max(0, order.termMs - sharedNowMs()));
    });
    process.once('disconnect', () => resolve('disconnect'));
    process.send?.('ready', () => {});
    if (!process.connected) resolve('disconnect');
  });
  if (end !== 'dismiss') await processTree.stop(killMs);
  return end === 'deadline' ? EXIT.unconfirmed : EXIT.ok;
}

/** The command's process and all processes that it has started. */
class ProcessTree {
  /** Start time by pid of each process found so far, so that it is still recognized after its parent has exited. */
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

  /**
   * Sends SIGTERM, then SIGKILL after a grace period.
   * @param killMs the latest time for SIGKILL, in `sharedNowMs` time
   */
  async stop(killMs: number): Promise<void> {
    const graceEndMs = Math.min(killMs, sharedNowMs() + GRACE_MS);
    // SIGCONT is needed because a suspended process handles SIGTERM only after it is resumed.
    signalAll(this.find(), 'SIGTERM', 'SIGCONT');
    while (sharedNowMs() < graceEndMs && this.find().length > 0)
      await sleep(Math.max(0, Math.min(POLL_MS, graceEndMs - sharedNowMs())));
    const giveUpMs = sharedNowMs() + KILLING_MS;
    for (let left = this.find(); left.length > 0 && sharedNowMs() < giveUpMs; left = this.find()) {
      signalAll(left, 'SIGKILL');
      await sleep(POLL_MS);
    }
  }

  private find(): readonly number[] {
    const all = allProcesses();
    const isOurs = (pid: number, start: number) => this.known.get(pid) === start || hasVariable(pid, this.mark);
    const found = new Set(all.filter(({ pid, start }) => isOurs(pid, start)));
    // Iterating a Set also visits entries added during the loop, so this finds all descendants.
    for (const { pid, start } of found) {
      this.known.set(pid, start);
      for (const child of all) if (child.parent === pid) found.add(child);
    }
    return Array.from(found, ({ pid }) => pid);
  }
}

function signalAll(pids: readonly number[], ...signals: readonly NodeJS.Signals[]): void {
  // Signalling fails if the process has exited, or belongs to another user.
  for (const signal of signals) for (const pid of pids) attempt(() => process.kill(pid, signal));
}
