/**
 * Resolves host names for connecting sockets. ZeroMQ is only ever given IP addresses: it would resolve a name in its single I/O
 * thread, and block all sockets of the process.
 */
import { connect, isIP, isIPv6, type Socket } from 'node:net';
import type { LookUp, LookupResult } from './lookup';
import type { LookupFailure } from './security';

/** How long the result of a lookup is cached before the name is looked up again. */
const FRESH_MS = 1000;
/** How often a disconnected socket checks for a better address. */
const SEARCH_MS = 250;
/** The delay before also trying a host's next IP address while an earlier attempt is pending (Happy Eyeballs, RFC 8305). */
const HEAD_START_MS = 250;
/** The total time allowed for finding an IP address of the host that accepts a connection. */
const PROBE_MS = 5000;

export interface HostAndPort {
  /** A name or an IP address, without brackets. */
  readonly host: string;
  readonly port: number;
}

/** @returns undefined if this is not a TCP address */
export function partsOf(address: string): HostAndPort | undefined {
  const [, inBrackets, plain, port] = /^tcp:\/\/(?:\[(.+)\]|(.+)):(\d+)$/.exec(address) ?? [];
  const host = inBrackets ?? plain;
  return host === undefined ? undefined : { host, port: Number(port) };
}

export function addressOf({ host, port }: HostAndPort): string {
  return `tcp://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

export function isName(host: string): boolean {
  return isIP(host) === 0;
}

/** The resolution state of a host name. */
export interface NameState {
  readonly name: string;
  /** The addresses from the last successful lookup. */
  readonly addresses: readonly string[];
  readonly trouble?: LookupFailure;
  /** The system error code, if the last lookup failed. */
  readonly error?: string;
}

/** Called when a lookup problem begins, changes or ends, and when the name moves to different addresses. */
export type OnName = (state: NameState) => void;

export function troubleOf(error: string): LookupFailure {
  return error === 'ENOTFOUND' ? 'unknown name' : 'slow name';
}

/** A host name and its last known addresses. All sockets of a transport share it. */
export class Name {
  state: NameState;
  private lookup: Promise<void> | undefined;
  private answeredMs = Number.NEGATIVE_INFINITY;

  constructor(
    name: string,
    private readonly lookUp: LookUp,
    private readonly onName: OnName,
  ) {
    this.state = { name, addresses: [] };
  }

  /** Looks the name up again, unless the cached result is fresh. Resolves when the lookup ends or turns out to be slow. */
  refresh(): Promise<void> {
    if (!this.lookup && performance.now() - this.answeredMs >= FRESH_MS) {
      const { answer, slow } = this.lookUp(this.state.name);
      let isSlow = false;
      this.lookup = Promise.race([
        answer.then((found) => this.onAnswer(found, isSlow)),
        slow.then(() => {
          isSlow = true;
          if (!this.state.trouble) this.setState({ ...this.state, trouble: 'slow name' });
        }),
      ]);
    }
    return this.lookup ?? Promise.resolve();
  }

  private onAnswer(answer: LookupResult, wasSlow: boolean): void {
    this.lookup = undefined;
    this.answeredMs = performance.now();
    const { name, addresses } = this.state;
    if ('error' in answer) this.setState({ name, addresses, trouble: troubleOf(answer.error), error: answer.error });
    else this.setState({ name, addresses: answer.addresses, ...(wasSlow && { trouble: 'slow name' }) });
  }

  private setState(next: NameState): void {
    const { addresses, trouble, error } = this.state;
    this.state = next;
    const hasMoved = addresses.length > 0 && !next.addresses.some((address) => addresses.includes(address));
    if (hasMoved || next.trouble !== trouble || next.error !== error) this.onName(next);
  }
}

/** The callbacks from an `AddressSearch` to its socket. */
export interface SearchHandlers {
  /** The socket should connect to this address instead of the previous one. Its host is an IP address. */
  onAddress(address: string): void;
  /** The host name has no address to try. */
  onLookupFailed(trouble: LookupFailure): void;
}

/**
 * Searches for a working address of a host name while a socket is disconnected. ZeroMQ keeps retrying the last address meanwhile.
 * A working connection is never interrupted, even if the name resolves differently.
 */
export class AddressSearch {
  /** The IP address last given to the socket, or '' before the first. */
  private host = '';
  /** Whether the handshake at `host` failed, so something other than the expected peer is listening there. */
  private hasHandshakeFailed = false;
  private reportedFailure: LookupFailure | undefined;
  private search: AbortController | undefined;

  constructor(
    private readonly name: Name,
    private readonly port: number,
    private readonly handlers: SearchHandlers,
  ) {}

  /** Starts the search, unless it is already running. */
  start(): void {
    if (this.search) return;
    this.search = new AbortController();
    void this.poll(this.search.signal);
  }

  stop(): void {
    this.search?.abort();
    this.search = undefined;
    this.hasHandshakeFailed = false;
  }

  /** Makes the search prefer the other addresses of the name to the current one. */
  onHandshakeFailed(): void {
    this.hasHandshakeFailed = true;
  }

  private async poll(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const refreshed = this.name.refresh();
    if (this.name.state.addresses.length === 0) await refreshed;
    const { addresses, trouble } = this.name.state;
    const host = addresses.length > 1 ? await this.choose(addresses, signal) : addresses[0];
    if (signal.aborted) return;
    setTimeout(() => this.poll(signal), SEARCH_MS).unref();
    if (host !== undefined && host !== this.host) {
      this.host = host;
      this.hasHandshakeFailed = false;
      this.handlers.onAddress(addressOf({ host, port: this.port }));
    } else if (addresses.length === 0 && trouble && trouble !== this.reportedFailure) {
      this.reportedFailure = trouble;
      this.handlers.onLookupFailed(trouble);
    }
  }

  /**
   * Picks a reachable IP address. The current address is preferred, so as not to interrupt a handshake in progress,
   * unless a handshake has already failed there.
   */
  private async choose(addresses: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    const first = Math.max(0, addresses.indexOf(this.host) + (this.hasHandshakeFailed ? 1 : 0));
    const reached = await firstToAccept([...addresses.slice(first), ...addresses.slice(0, first)], this.port, signal);
    return 'host' in reached ? reached.host : undefined;
  }
}

/** The IP address that accepted a connection, or the error codes of the attempts that failed. */
export type Reached = { readonly host: string } | { readonly errors: readonly string[] };

/**
 * Probes IP addresses with plain TCP and returns the first that accepts. Attempts are staggered, so that an unresponsive address
 * does not delay the others. Leaves no connection open. Never rejects.
 */
export function firstToAccept(hosts: readonly string[], port: number, signal: AbortSignal): Promise<Reached> {
  return new Promise((resolve) => {
    const sockets: Socket[] = [];
    const errors: string[] = [];
    let isDone = false;
    let headStart: NodeJS.Timeout | undefined;
    const done = (reached: Reached) => {
      isDone = true;
      clearTimeout(headStart);
      clearTimeout(timeoutTimer);
      signal.removeEventListener('abort', giveUp);
      for (const socket of sockets) socket.destroy();
      resolve(reached);
    };
    const giveUp = () => done({ errors });
    const tryNext = () => {
      clearTimeout(headStart);
      const host = hosts[sockets.length];
      if (errors.length === hosts.length) giveUp();
      if (host === undefined) return;
      const socket = connect({ host, port }, () => done({ host }));
      sockets.push(socket);
      socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
        errors.push(code);
        if (!isDone) tryNext();
      });
      headStart = setTimeout(tryNext, HEAD_START_MS);
    };
    const timeoutTimer = setTimeout(giveUp, PROBE_MS);
    signal.addEventListener('abort', giveUp);
    if (signal.aborted) giveUp();
    else tryNext();
  });
}
