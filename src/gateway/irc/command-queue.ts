/** Validates the lines of one IRC client, and runs their commands in order. The handlers are in `commands/`. */

import { findCommand } from './commands/table';
import type { Connection } from './connection';
import { type IrcMessage, LINE_BYTES, parseMessage, TAG_BYTES } from './message';
import { ERR } from './numerics';
import { Reply } from './reply';

/** The maximum number of posts in flight per client. */
const MAX_POSTS = 64;
/** Matches the IRC lines with which a login begins. */
const LOGIN_LINE = /^(?:@\S* +)?(?:PASS|CAP +(?:LS|REQ))\b/i;

export class CommandQueue {
  /** The number of queued and running jobs. */
  length = 0;
  /** How many queued lines start a login (`LOGIN_LINE`). */
  queuedLogins = 0;
  /** Resolves when the last queued job has finished. Jobs run one at a time. */
  private tail: Promise<void> = Promise.resolve();
  /** The posts that the servers have neither committed nor refused yet, keyed by the reply to their command. */
  private readonly posts = new Map<Reply, Promise<void>>();

  constructor(private readonly connection: Connection) {}

  get hasUnfinished(): boolean {
    return this.length + this.posts.size > 0;
  }

  /**
   * Queues a line that the client has sent.
   * @param line decoded as Latin-1 (one character per byte)
   */
  add(line: string): void {
    const { output, isRegistered } = this.connection;
    const logins = !isRegistered && LOGIN_LINE.test(line) ? 1 : 0;
    this.queuedLogins += logins;
    this.enqueue(async () => {
      this.queuedLogins -= logins;
      // Backpressure: do not run more commands while the client is not reading its replies.
      if (output.isFull) await output.drained();
      await this.handle(Buffer.from(line, 'latin1')).finally(() => output.onLineDone());
    });
  }

  enqueue(job: () => Promise<void>): void {
    const { connection } = this;
    const { log, machine } = connection.gateway;
    this.length += 1;
    this.tail = this.tail.then(async () => {
      try {
        if (!connection.isGone) await job();
      } catch (error) {
        log.error(`internal error in an IRC command: ${error instanceof Error ? error.stack : error}`);
        connection.unlabeled.numeric(ERR.UNKNOWNERROR, '*', 'Internal error: the command was not carried out');
      }
      if (connection.closedMs !== undefined) connection.closedMs = machine.clock.monotonicMs();
      this.length -= 1;
    });
  }

  /** Tracks the posts of one command, and ends its reply when each is committed or refused. */
  onPosted(reply: Reply, outcomes: readonly Promise<void>[]): void {
    const ended = Promise.all(outcomes).then(() => {
      this.posts.delete(reply);
      reply.end();
    });
    this.posts.set(reply, ended);
  }

  async postsSettled(): Promise<void> {
    await Promise.all(this.posts.values());
  }

  drained(): Promise<void> {
    return this.tail.then(() => this.postsSettled());
  }

  private async handle(line: Buffer): Promise<void> {
    const { connection } = this;
    const text = line.toString();
    const isUtf8 = Buffer.from(text).equals(line);
    const message = parseMessage(text);
    const reply = new Reply(connection, (connection.capabilities.has('labeled-response') && message?.tags.label) || '');
    if (isTooLong(line)) reply.numeric(ERR.INPUTTOOLONG, 'The line is too long for IRC, and was ignored');
    // Reject NUL and CR, because other clients would treat them as the end of a line.
    else if (/[\0\r]/.test(text)) reply.numeric(ERR.UNKNOWNERROR, '*', 'The line contains NUL or CR, and was ignored');
    else if (!message) return;
    // USER need not be UTF-8: old clients send the real name in their local encoding, and must still be able to register.
    else if (isUtf8 || message.command === 'USER') await this.dispatch(message, reply);
    else reply.fail(message.command, 'INVALID_UTF8', 'The line is not valid UTF-8, and was ignored');
    // End the reply now, unless the command posted a message or opened a BATCH. Those replies wait for the servers' answer.
    if (!this.posts.has(reply) && connection.openBatch?.reply !== reply) reply.end();
  }

  private async dispatch({ command, params, tags }: IrcMessage, reply: Reply): Promise<void> {
    const { connection } = this;
    const entry = findCommand(command);
    if (!connection.isRegistered) {
      // Any website can make a browser send HTTP to this port, so disconnect on an HTTP request line. Also check for the `Host:`
      // header, because an overlong request line is discarded before it gets here.
      const isHttp = !entry && (command === 'HOST:' || params.at(-1)?.startsWith('HTTP/'));
      if (isHttp) return connection.end('this port is for IRC, not HTTP');
      if (command === 'JOIN' && params[0] === '') connection.isIrssi = true;
      if (entry && !entry.early) return reply.numeric(ERR.NOTREGISTERED, 'You have not registered: send NICK and USER');
    }
    if (!entry) return reply.numeric(ERR.UNKNOWNCOMMAND, command, 'Unknown command');
    if (params.length < (entry.min ?? 0)) return reply.numeric(ERR.NEEDMOREPARAMS, command, 'Not enough parameters');
    // Only posts are pipelined. Any other command waits until all earlier posts have an outcome.
    if (!entry.posts || this.posts.size >= MAX_POSTS) await this.postsSettled();
    if (!connection.isGone) await entry.run(connection, { params, tags, reply });
  }
}

function isTooLong(line: Uint8Array): boolean {
  const tagBytes = line[0] === 0x40 ? line.indexOf(0x20) + 1 : 0;
  return tagBytes > TAG_BYTES || line.length - tagBytes > LINE_BYTES - 2;
}
