/**
 * Finds the IP address for a socket that connects to a host name. ZeroMQ never gets a name: it would look it up in its only I/O
 * thread, and all sockets of the process would wait.
 */
import { connect, isIP, isIPv6, type Socket } from 'node:net';
import type { LookupResult, LookUp } from './lookup';
import type { NameTrouble } from './security';

/** The least time from an answer to the next lookup of the same name, milliseconds. */
const FRESH_MS = 1000;
/** How often a socket without a connection looks for a better address, milliseconds. */
const SEARCH_MS = 250;
/** The head start of each address over the next one (RFC 8305), and how long all of them may take. Milliseconds. */
const HEAD_START_MS = 250;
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

/** What is known of a name. */
export interface NameState {
  readonly name: string;
  /** From the last lookup that worked. */
  readonly addresses: readonly string[];
  readonly trouble?: NameTrouble;
  /** The system's code, if the last lookup failed. */
  readonly error?: string;
}

/** Called when trouble with a name begins, changes or ends, and when the name gets other addresses. */
export type OnName = (state: NameState) => void;

export function troubleOf(error: string): NameTrouble {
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

  /** Looks the name up again, unless that was just done. Resolves when there is an answer, or when the lookup is slow. */
  refresh(): Promise<void> {
    if (!this.lookup && performance.now() - this.answeredMs >= FRESH_MS) {
      const { answer, slow } = this.lookUp(this.state.name);
      let isSlow = false;
      this.lookup = Promise.race([
        answer.then((found) => this.onAnswer(found, isSlow)),
        slow.then(() => {
          isSlow = true;
          if (!this.state.trouble) this.become({ ...this.state, trouble: 'slow name' });
        }),
      ]);
    }
    return this.lookup ?? Promise.resolve();
  }

  private onAnswer(answer: LookupResult, wasSlow: boolean): void {
    this.lookup = undefined;
    this.answeredMs = performance.now();
    const { name, addresses } = this.state;
    if ('error' in answer) this.become({ name, addresses, trouble: troubleOf(answer.error), error: answer.error });
    else this.become({ name, addresses: answer.addresses, ...(wasSlow && { trouble: 'slow name' }) });
  }

  private become(next: NameState): void {
    const { addresses, trouble, error } = this.state;
    this.state = next;
    const hasMoved = addresses.length > 0 && !next.addresses.some((address) => addresses.includes(address));
    if (hasMoved || next.trouble !== trouble || next.error !== error) this.onName(next);
  }
}

/** What a search tells its socket. */
export interface Searcher {
  /** Connect to this address instead of the one before. It has an IP address. */
  onAddress(address: string): void;
  /** There is no address to try. */
  onTrouble(trouble: NameTrouble): void;
}

/**
 * Looks for the right address while one socket has no connection. ZeroMQ keeps trying the last one meanwhile. A connection that
 * works is left alone, whatever becomes of the name.
 */
export class AddressSearch {
  /** The IP address that the socket has; '' before the first. */
  private host = '';
  /** Whether something answered there, but not whom we want. */
  private isWrong = false;
  private told: NameTrouble | undefined;
  private search: AbortController | undefined;

  constructor(
    private readonly name: Name,
    private readonly port: number,
    private readonly searcher: Searcher,
  ) {}

  /** Does nothing if the search is under way. */
  start(): void {
    if (this.search) return;
    this.search = new AbortController();
    void this.look(this.search.signal);
  }

  stop(): void {
    this.search?.abort();
    this.search = undefined;
    this.isWrong = false;
  }

  /** Gives the other addresses of the name their turn. */
  onHandshakeFailed(): void {
    this.isWrong = true;
  }

  private async look(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const refreshed = this.name.refresh();
    if (this.name.state.addresses.length === 0) await refreshed;
    const { addresses, trouble } = this.name.state;
    const host = addresses.length > 1 ? await this.choose(addresses, signal) : addresses[0];
    if (signal.aborted) return;
    setTimeout(() => this.look(signal), SEARCH_MS).unref();
    if (host !== undefined && host !== this.host) {
      this.host = host;
      this.isWrong = false;
      this.searcher.onAddress(addressOf({ host, port: this.port }));
    } else if (addresses.length === 0 && trouble && trouble !== this.told) {
      this.told = trouble;
      this.searcher.onTrouble(trouble);
    }
  }

  /** The present address goes first, so that a handshake under way is not cut. If it is wrong it goes last. */
  private async choose(addresses: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    const first = Math.max(0, addresses.indexOf(this.host) + (this.isWrong ? 1 : 0));
    const reached = await firstToAccept([...addresses.slice(first), ...addresses.slice(0, first)], this.port, signal);
    return 'host' in reached ? reached.host : undefined;
  }
}

/** The address that accepted, or the codes of the errors so far. */
export type Reached = { readonly host: string } | { readonly errors: readonly string[] };

/**
 * Tries these IP addresses with plain TCP, each a little after the one before, so that a silent one holds up no other. Leaves no
 * connection open. Never rejects.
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
      clearTimeout(patience);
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
    const patience = setTimeout(giveUp, PROBE_MS);
    signal.addEventListener('abort', giveUp);
    if (signal.aborted) giveUp();
    else tryNext();
  });
}
