/**
 * Asks the system for the addresses of a host name, as other programs do: /etc/hosts, DNS, search domains and all.
 *
 * Such a lookup blocks a thread and cannot be cancelled. In this process it would take one of the four threads that also write to
 * the disk, only two names could be looked up at a time, and the process could not exit meanwhile. So a helper process does it
 * (docs/adr/0030-names-are-looked-up-in-a-helper.md).
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { errorCode } from '../../lib/files';

/** A lookup that takes longer is reported as slow, milliseconds. */
const SLOW_MS = 1000;
/** The helper is ended if it was asked nothing for this long, or has owed an answer for this long. Milliseconds. */
const PATIENCE_MS = 60_000;
/** libuv uses half of its threads for lookups. A cluster has at most 21 names, during a change of members. */
const THREADS = 64;
/** Further addresses of a name are ignored. */
const MAX_ADDRESSES = 16;

/** What the helper runs. It kills itself when its parent is gone, because a normal exit would wait for the lookups. */
const HELPER = `// synod: looks up host names
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', (name) => {
  const tell = (news) => process.send({ name, ...news }, () => {});
  const slow = setTimeout(tell, ${SLOW_MS}, {});
  require('node:dns').lookup(name, { all: true }, (error, found) => {
    clearTimeout(slow);
    tell({ answer: error ? { error: error.code } : { addresses: found.map(({ address }) => address) } });
  });
});`;

/** IP addresses, the preferred one first; or the system's code, which is `ENOTFOUND` if there is no such name. */
export type LookupResult = { readonly addresses: readonly string[] } | { readonly error: string };

/** Neither promise rejects. */
export interface Lookup {
  readonly answer: Promise<LookupResult>;
  /** Resolves only if the answer takes long. */
  readonly slow: Promise<void>;
}

export type LookUp = (name: string) => Lookup;

interface Pending extends Lookup {
  /** Without an answer: it is slow. */
  readonly onNews: (answer?: LookupResult) => void;
}

let helper: Helper | undefined;

/** Looks a name up, or joins the lookup of it that is under way. Does not keep the process alive. */
export const lookUp: LookUp = (name) => {
  // RFC 6761 says so, whatever /etc/hosts has.
  if (name.toLowerCase() === 'localhost') return answered({ addresses: ['127.0.0.1', '::1'] });
  try {
    if (!helper || helper.hasEnded) helper = new Helper();
    return helper.lookUp(name);
  } catch (error) {
    return answered({ error: errorCode(error) });
  }
};

export function answered(answer: LookupResult): Lookup {
  return { answer: Promise.resolve(answer), slow: new Promise(() => {}) };
}

class Helper {
  hasEnded = false;
  private readonly child: ChildProcess;
  private readonly pending = new Map<string, Pending>();
  private readonly idle: NodeJS.Timeout;

  /** @throws if the system cannot start another process */
  constructor() {
    this.child = spawn(process.execPath, ['-e', HELPER], {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      // A program that uses the library may have a debugger in NODE_OPTIONS, or be Electron.
      env: { ...process.env, NODE_OPTIONS: '', ELECTRON_RUN_AS_NODE: '1', UV_THREADPOOL_SIZE: `${THREADS}` },
    });
    this.child.on('message', ({ name, answer }: { name: string; answer?: LookupResult }) => this.onNews(name, answer));
    this.child.on('error', (error) => this.end(errorCode(error)));
    this.child.on('exit', () => this.end('ECANCELED'));
    this.child.unref();
    this.child.channel?.unref();
    this.idle = setTimeout(() => this.end('ETIMEDOUT'), PATIENCE_MS).unref();
  }

  lookUp(name: string): Lookup {
    const underWay = this.pending.get(name);
    if (underWay) return underWay;
    const lookup = pendingLookup();
    this.pending.set(name, lookup);
    this.idle.refresh();
    const stuck = setTimeout(() => this.end('ETIMEDOUT'), PATIENCE_MS).unref();
    void lookup.answer.then(() => clearTimeout(stuck));
    // If it could not be started, its error is on the way.
    if (this.child.connected) this.child.send(name, () => {});
    return lookup;
  }

  private onNews(name: string, answer: LookupResult | undefined): void {
    const lookup = this.pending.get(name);
    if (answer) this.pending.delete(name);
    const isFound = answer && 'addresses' in answer;
    lookup?.onNews(isFound ? { addresses: [...new Set(answer.addresses)].slice(0, MAX_ADDRESSES) } : answer);
  }

  private end(error: string): void {
    this.hasEnded = true;
    clearTimeout(this.idle);
    if (this.child.pid !== undefined) this.child.kill('SIGKILL');
    for (const name of this.pending.keys()) this.onNews(name, { error });
  }
}

function pendingLookup(): Pending {
  let onAnswer: (answer: LookupResult) => void;
  let onSlow: () => void;
  return {
    answer: new Promise((resolve) => {
      onAnswer = resolve;
    }),
    slow: new Promise((resolve) => {
      onSlow = resolve;
    }),
    onNews: (answer) => (answer ? onAnswer(answer) : onSlow()),
  };
}
