/** A minimal IRC client for tests, which sends and records raw lines. */
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { PATIENCE_MS } from './constants';

export class IrcClient {
  /** All received lines, except PING. */
  readonly lines: string[] = [];
  onLine: (line: string) => void = () => {};
  private socket: Socket | undefined;
  private waiting: (() => void)[] = [];

  /** The client sends the lines in `setup` first on each connection. */
  constructor(
    readonly nick: string,
    private readonly setup: readonly string[] = [],
  ) {}

  /** Connects, retrying as needed, and waits until the registration is complete. */
  async enter(port: number): Promise<this> {
    const from = this.lines.length;
    this.socket = await this.dial(port);
    this.send(...this.setup, `NICK ${this.nick}`, `USER ${this.nick} 0 * :${this.nick}`);
    await this.until(/^(?::\S+ (?:376|4\d\d|904) |\*closed)/, from);
    return this;
  }

  private async dial(port: number): Promise<Socket> {
    for (;;) {
      const socket = connect(port, '127.0.0.1');
      const isUp = await new Promise<boolean>((resolve) => {
        socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
      });
      if (isUp) {
        socket.on('error', () => {}).on('close', () => this.take('*closed'));
        // readline re-emits the socket's errors, such as the connection reset when a gateway is killed, and throws unless it has an error
        // listener.
        createInterface({ input: socket })
          .on('line', (line) => this.take(line))
          .on('error', () => {});
        return socket;
      }
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }

  private take(line: string): void {
    const [, token] = /^:\S+ PING (.*)$/.exec(line) ?? [];
    if (token !== undefined) return this.send(`PONG ${token}`);
    this.lines.push(line);
    this.onLine(line);
    for (const wake of this.waiting.splice(0)) wake();
  }

  send(...lines: readonly string[]): void {
    if (this.socket?.writable) this.socket.write(lines.map((line) => `${line}\r\n`).join(''));
  }

  /** Waits for a matching line, ignoring the received lines before the index `from`. */
  async until(wanted: RegExp, from = 0): Promise<string> {
    const deadline = Date.now() + PATIENCE_MS;
    for (;;) {
      const found = this.lines.slice(from).find((line) => wanted.test(line));
      if (found !== undefined) return found;
      if (Date.now() > deadline)
        throw new Error(`${this.nick} never got ${wanted}:\n${this.lines.slice(-20).join('\n')}`);
      await new Promise<void>((resolve) => {
        this.waiting.push(resolve);
        setTimeout(resolve, 1000);
      });
    }
  }

  /** Sends commands, and waits until the server has processed them. @returns the lines received meanwhile */
  async does(...lines: readonly string[]): Promise<readonly string[]> {
    const from = this.lines.length;
    const token = `t${from}-${lines.length}`;
    this.send(...lines, `PING ${token}`);
    await this.until(new RegExp(` PONG \\S+ ${token}$`), from);
    return this.lines.slice(from).filter((line) => !line.includes(` ${token}`));
  }

  /** Waits until `count` messages of a room have been received. */
  async untilHeard(room: string, count: number): Promise<void> {
    while (this.heard(room).length < count) await this.until(/ PRIVMSG /, this.lines.length);
  }

  /** The texts of a room, in the order in which they came. */
  heard(room: string): readonly string[] {
    return this.lines.flatMap((line) => {
      const [, where, text] = /^(?:@\S+ )?:\S+ PRIVMSG (\S+) :(.*)$/.exec(line) ?? [];
      return where === room && text !== undefined ? [text] : [];
    });
  }

  close(): void {
    this.socket?.destroy();
  }
}
