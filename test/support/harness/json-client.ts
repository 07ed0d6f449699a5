/** Drives `synod chat --json` from a test: writes posts to it, and collects its events. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { BIN, PATIENCE_MS } from './constants';

export interface ClientEvent {
  readonly type: string;
  readonly [field: string]: unknown;
}

export interface MessageEvent extends ClientEvent {
  readonly type: 'message';
  readonly position: number;
  readonly room: string;
  readonly index: number;
  readonly text: string;
  readonly nick: string;
  readonly session: string;
  readonly seq: number;
}

interface Waiter {
  readonly wanted: (event: ClientEvent) => boolean;
  readonly resolve: (event: ClientEvent) => void;
}

export class JsonClient {
  readonly events: ClientEvent[] = [];
  /** The ids of posts that were acknowledged, in that order. */
  readonly acked: string[] = [];
  /** The IDs of all posts that were written to the client. */
  readonly posted: string[] = [];
  /** The lines on standard output that are not JSON objects. A correct client prints none. */
  readonly garbage: string[] = [];
  readonly exited: Promise<number | NodeJS.Signals>;
  stderr = '';
  onEvent: (event: ClientEvent) => void = () => {};
  private readonly child: ChildProcess;
  private waiters: Waiter[] = [];
  private commands = 0;

  constructor(
    config: string,
    readonly nick: string,
    flags: readonly string[] = [],
    bin = BIN,
    env: NodeJS.ProcessEnv = {},
  ) {
    const args = [bin, 'chat', '--json', '--config', config, '--nick', nick, ...flags];
    this.child = spawn(process.execPath, args, { stdio: 'pipe', env: { ...process.env, ...env } });
    this.exited = new Promise((resolve) => {
      this.child.once('close', (code, signal) => resolve(signal ?? code ?? 0));
    });
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.stderr += text;
    });
    this.child.stdin?.on('error', () => {}); // Writes fail once the process was killed, which is expected.
    if (this.child.stdout) createInterface({ input: this.child.stdout }).on('line', (line) => this.onLine(line));
  }

  get pid(): number {
    return this.child.pid ?? 0;
  }

  get ended(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null;
  }

  /** The messages of a room, in the order in which they came. */
  transcript(room = 'lobby'): MessageEvent[] {
    return this.events.filter((event): event is MessageEvent => event.type === 'message' && event.room === room);
  }

  /** Resolves with the first matching event, which may have arrived already. */
  until(wanted: (event: ClientEvent) => boolean, what: string): Promise<ClientEvent> {
    const past = this.events.find(wanted);
    return past ? Promise.resolve(past) : this.next(wanted, what);
  }

  /** Resolves with the next matching event from now on. */
  next(wanted: (event: ClientEvent) => boolean, what: string): Promise<ClientEvent> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(
        () =>
          reject(
            new Error(
              `${this.nick} never saw: ${what}; its last: ${this.lastEvents()}; standard error: ${this.stderr.slice(-2000)}`,
            ),
          ),
        PATIENCE_MS,
      );
      const found = (event: ClientEvent) => {
        clearTimeout(timer);
        resolve(event);
      };
      this.waiters.push({ wanted, resolve: found });
    });
  }

  /** The last five events, for an error message. Each is truncated separately, so that a long one does not hide the others. */
  private lastEvents(): string {
    return this.events
      .slice(-5)
      .map((event) => JSON.stringify(event).slice(0, 400))
      .join('\n');
  }

  online(): Promise<ClientEvent> {
    return this.until((event) => event.type === 'status' && event.state === 'online', 'online');
  }

  /** Waits until the client has joined the room and read its history. */
  joined(room = 'lobby'): Promise<ClientEvent> {
    return this.until(
      (event) =>
        event.type === 'room-event' && event.event === 'join' && event.room === room && event.nick === this.nick,
      `joined ${room}`,
    );
  }

  post(id: string, text: string, room = 'lobby'): void {
    this.posted.push(id);
    this.write(JSON.stringify({ type: 'post', id, room, text }));
  }

  write(line: string): void {
    this.child.stdin?.write(`${line}\n`);
  }

  /** Sends a slash command, as if it were typed. @returns the first event that answers it */
  command(text: string, room = 'lobby'): Promise<ClientEvent> {
    this.commands += 1;
    const id = `command ${this.commands}`;
    this.write(JSON.stringify({ type: 'command', id, room, text }));
    return this.next((event) => event.id === id && event.type !== 'sent', `an answer to ${text}`);
  }

  /** Adds a bot or a webhook to a room that this client is in. @returns the token of a bot, or the address of a webhook */
  async add(role: 'bot' | 'webhook', nick: string, room = 'lobby'): Promise<string> {
    const answer = await this.command(`/${role} add ${nick}`, room);
    if (answer.type !== 'invited') throw new Error(`no ${role} ${nick}: ${JSON.stringify(answer)}`);
    return String(answer.token ?? answer.link);
  }

  /** Waits until all posts so far are acknowledged. */
  async allAcked(): Promise<void> {
    const acked = new Set(this.acked);
    const wanted = new Set(this.posted.filter((id) => !acked.has(id)));
    if (wanted.size === 0) return;
    await this.next((event) => {
      if (event.type === 'ack') wanted.delete(String(event.id));
      return wanted.size === 0;
    }, `acknowledgements of ${wanted.size} posts`);
  }

  /** Waits until the room's transcript has all of these texts. */
  async sees(texts: readonly string[], room = 'lobby'): Promise<void> {
    const missing = new Set(texts);
    for (const { text } of this.transcript(room)) missing.delete(text);
    if (missing.size === 0) return;
    await this.next((event) => {
      if (event.type === 'message' && event.room === room) missing.delete(String(event.text));
      return missing.size === 0;
    }, `${missing.size} messages in ${room}`);
  }

  /** Ends standard input: the client leaves once everything is confirmed. */
  end(): Promise<number | NodeJS.Signals> {
    this.child.stdin?.end();
    return this.exited;
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal);
  }

  async kill(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.exited;
  }

  private onLine(line: string): void {
    let event: ClientEvent;
    try {
      event = JSON.parse(line) as ClientEvent;
    } catch {
      this.garbage.push(line);
      return;
    }
    this.events.push(event);
    this.onEvent(event);
    if (event.type === 'ack') this.acked.push(String(event.id));
    const waiting = this.waiters;
    this.waiters = [];
    for (const waiter of waiting) {
      if (waiter.wanted(event)) waiter.resolve(event);
      else this.waiters.push(waiter);
    }
  }
}
