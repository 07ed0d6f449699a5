/**
 * Resolves host names with the system resolver, so that /etc/hosts, DNS and search domains apply as in other programs.
 *
 * Such a lookup blocks a thread and cannot be cancelled. In this process it would take one of the four threads that also write to
 * the disk, only two lookups could run at once, and the process could not exit meanwhile. Lookups therefore run in a helper
 * process (docs/adr/0030-names-are-looked-up-in-a-helper.md).
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { attempt } from '../../lib/attempt';
import { errorCode } from '../../lib/files';

/** A lookup that takes longer than this is reported as slow. */
const SLOW_MS = 1000;
/** The helper process is killed after being idle for this long, or when a lookup has been pending for this long. */
const HELPER_TIMEOUT_MS = 60_000;
/** The thread pool size of the DNS helper process. libuv uses half for lookups: enough for all (up to 21) hosts at once. */
const THREADS = 64;
/** The maximum number of addresses kept per name. Any others are ignored. */
const MAX_ADDRESSES = 16;

/** The helper process's source. It kills itself when its parent exits, because a normal exit would wait for lookups. */
const HELPER = `// synod: looks up host names
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', (name) => {
  const report = (update) => process.send({ name, ...update }, () => {});
  const slow = setTimeout(report, ${SLOW_MS}, {});
  require('node:dns').lookup(name, { all: true }, (error, found) => {
    clearTimeout(slow);
    report({ answer: error ? { error: error.code } : { addresses: found.map(({ address }) => address) } });
  });
});`;

/** IP addresses, the preferred one first, or a system error code (`ENOTFOUND` if the name does not exist). */
export type LookupResult = { readonly addresses: readonly string[] } | { readonly error: string };

/** A lookup in progress. Neither promise rejects. */
export interface Lookup {
  readonly answer: Promise<LookupResult>;
  /** Resolves if the lookup takes longer than `SLOW_MS`, and otherwise never. */
  readonly slow: Promise<void>;
}

export type LookUp = (name: string) => Lookup;

let helper: Helper | undefined;

/** Looks a name up. Concurrent lookups of the same name are shared. Does not keep the process alive. */
export const lookUp: LookUp = (name) => {
  // RFC 6761 requires `localhost` to resolve to loopback, regardless of /etc/hosts.
  if (name.toLowerCase() === 'localhost') return answered({ addresses: ['127.0.0.1', '::1'] });
  try {
    if (!helper || helper.hasEnded) helper = new Helper();
    return helper.lookUp(name);
  } catch (error) {
    return answered({ error: errorCode(error) });
  }
};

/** Starts the helper process before the first lookup needs it, because its startup would noticeably delay the first connection. */
export function prepareLookups(): void {
  helper ??= attempt(() => new Helper());
}

export function answered(answer: LookupResult): Lookup {
  return { answer: Promise.resolve(answer), slow: new Promise(() => {}) };
}

class Helper {
  hasEnded = false;
  private readonly child: ChildProcess;
  private readonly pending = new Map<string, Lookup & { onAnswer(answer: LookupResult): void; onSlow(): void }>();
  private readonly idle: NodeJS.Timeout;

  /** @throws if the system cannot start another process */
  constructor() {
    this.child = spawn(process.execPath, ['-e', HELPER], {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      // Clear NODE_OPTIONS, so that the helper inherits no debugger flags. Also clear the extra CA certificates, which
      // are slow to load. If the executable is Electron, run it as plain Node.
      env: {
        ...process.env,
        NODE_OPTIONS: '',
        NODE_EXTRA_CA_CERTS: undefined,
        ELECTRON_RUN_AS_NODE: '1',
        UV_THREADPOOL_SIZE: `${THREADS}`,
      },
    });
    this.child.on('message', ({ name, answer }: { name: string; answer?: LookupResult }) =>
      this.onUpdate(name, answer),
    );
    this.child.on('error', (error) => this.end(errorCode(error)));
    this.child.on('exit', () => this.end('ECANCELED'));
    this.child.unref();
    this.child.channel?.unref();
    this.idle = setTimeout(() => this.end('ETIMEDOUT'), HELPER_TIMEOUT_MS).unref();
  }

  lookUp(name: string): Lookup {
    const inFlight = this.pending.get(name);
    if (inFlight) return inFlight;
    const answer = Promise.withResolvers<LookupResult>();
    const slow = Promise.withResolvers<void>();
    const lookup = { answer: answer.promise, slow: slow.promise, onAnswer: answer.resolve, onSlow: slow.resolve };
    this.pending.set(name, lookup);
    this.idle.refresh();
    const stuck = setTimeout(() => this.end('ETIMEDOUT'), HELPER_TIMEOUT_MS).unref();
    void lookup.answer.then(() => clearTimeout(stuck));
    // If the helper failed to start, its `error` event will fail this lookup.
    if (this.child.connected) this.child.send(name, () => {});
    return lookup;
  }

  private onUpdate(name: string, answer: LookupResult | undefined): void {
    const lookup = this.pending.get(name);
    if (!answer) return lookup?.onSlow();
    this.pending.delete(name);
    lookup?.onAnswer(
      'error' in answer ? answer : { addresses: [...new Set(answer.addresses)].slice(0, MAX_ADDRESSES) },
    );
  }

  private end(error: string): void {
    this.hasEnded = true;
    clearTimeout(this.idle);
    if (this.child.pid !== undefined) this.child.kill('SIGKILL');
    for (const name of this.pending.keys()) this.onUpdate(name, { error });
  }
}
