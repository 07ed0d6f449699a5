/**
 * Checks editing and erasure under faults. An author replies, edits, deletes and sends files, while a reader watches the same room. Both
 * use the real client model. Every message carries a mark: a unique string that can be searched for on the disks.
 *
 * At the end, both screens must match a freshly loaded page of history, a search must find the remaining messages, and their files must be
 * intact. No disk may still hold a byte of a deleted or replaced text.
 */

import type { Command } from '../../../src/chat/api/commands';
import { Client } from '../../../src/client/session/client';
import type { ClientEvent, FoundEvent, MessageEvent } from '../../../src/client/session/events';
import { type Random, randomInt } from '../../../src/lib/prng';
import { andThen, passToSession, type Updated } from '../../../src/ui/effects';
import { fetchSingleMessages } from '../../../src/ui/message-changes';
import type { ChatModel } from '../../../src/ui/model';
import { onEvent } from '../../../src/ui/on-event';
import { isJoined } from '../../../src/ui/room';
import { opening } from '../../../src/ui/update';
import { person } from '../../support/people';
import type { VirtualCluster } from './cluster';
import { streamOf } from './plan';
import { Host, type VirtualProcess } from './process';
import { Violation } from './trace';

const ROOM = 'study';
const AUTHOR = 9200;
const READER = 9201;
const ACT_MS = 200;
/**
 * Matches the mark (unique string) of a message, such as `erasable-7!`. Edits keep the mark. An uploaded file consists of many copies of
 * its mark, of which the lookbehind skips all but the first in each stored chunk. The reason is that the last copy may be cut off, and
 * could then read as another message's mark together with the bytes that follow it on disk.
 */
const MARKS = /(?<!erasable-\d+!\xff\d+ )erasable-\d+!/g;
const EDITS = /erasable-\d+! at [\d.]+;/g;
const FORGED = 'forged';
/** How many messages the final search must return. `FILES` is how many uploaded files are downloaded and compared at the end. */
const FOUND = 15;
const FILES = 3;
const LAST_PAGE = 'last page';
/** Errors that are normal here: the message was just deleted or belongs to somebody else, or the author cancelled an upload. */
const EXPECTED_ERRORS = ['no-such-message', 'not-author', 'cancelled'];

/** The content of a test file, which repeats the message's mark. Its size varies, so that some uploads need several batches of chunks. */
function contentOf(mark: string): Buffer {
  const parts = 1 + ((187 * Number(mark.replace(/\D/g, ''))) % 230);
  return Buffer.from(Array.from({ length: parts }, (_, at) => `\xff${at} ${mark}`).join(''), 'latin1');
}

class Participant {
  readonly process: VirtualProcess;
  readonly client: Client;
  model: ChatModel;
  /** The marks of the messages that this participant has seen being deleted. */
  readonly deleted = new Set<string>();
  /** The texts of the edits that this participant has seen. */
  readonly edits = new Set<string>();
  private readonly marks = new Map<number, string>();
  lastPage: readonly MessageEvent[] | undefined;
  found: FoundEvent | undefined;
  /** The latest erasure report: its log position, and whether all servers have finished erasing. */
  report = { position: 0, isOnAll: false };
  lastDeletion = 0;

  constructor(
    cluster: VirtualCluster,
    private readonly nick: string,
    number: number,
  ) {
    const { balancers, cluster: name, limits } = cluster.config;
    const machine = cluster.process(new Host(nick));
    this.process = machine;
    this.client = new Client({
      ...{ endpoints: balancers.map(({ clients }) => clients), cluster: name, transport: cluster.transportOf(machine) },
      ...{ nick, signer: person(number), device: 'laptop', history: 10, limits: limits.client, machine },
      onEvent: (event) => this.onEvent(event),
    });
    const opened = opening({ nick, room: ROOM, greeting: [] }, 0);
    this.model = opened.model;
    this.take(opened);
  }

  get messages(): readonly MessageEvent[] {
    return [...this.model.current.entries].filter((entry) => entry.type === 'message');
  }

  private take({ model, effects }: Updated): void {
    this.model = model;
    for (const effect of effects) passToSession(this.client, effect, model);
  }

  private onEvent(event: ClientEvent): void {
    const messages = 'messages' in event ? event.messages : 'text' in event ? [event] : [];
    for (const mark of messages.flatMap(({ text }) => text.match(MARKS) ?? [])) {
      // A deleted message may legitimately appear in a page of history that was sent before the deletion and arrived after it. So of all
      // pages, only the one that is requested at the end of the run must be free of deleted messages.
      if (this.deleted.has(mark) && (event.type !== 'history' || event.id === LAST_PAGE))
        throw new Violation('erased', `${this.nick} got ${mark} after it was deleted`);
    }
    if (messages.some(({ text }) => text === FORGED))
      throw new Violation('authors', "an edit of somebody else's message counts");
    if (event.type === 'message') this.marks.set(event.index, event.text.match(MARKS)?.[0] ?? '');
    if (event.type === 'room-event' && event.event === 'delete') {
      this.deleted.add(this.marks.get(event.target ?? 0) ?? '');
      this.lastDeletion = event.position;
    }
    if (event.type === 'room-event' && event.event === 'edit') this.edits.add(event.text);
    if (event.type === 'found') this.found = event;
    if (event.type === 'erased') this.report = { position: event.position, isOnAll: event.erased === event.servers };
    if (event.type === 'error' && !EXPECTED_ERRORS.includes(event.code))
      throw new Violation('no errors', `${this.nick} was told ${event.code}: ${event.message}`);
    if (event.type === 'history' && event.id === LAST_PAGE)
      this.lastPage = event.messages.filter((message) => message.type === 'message');
    else this.take(andThen(onEvent(this.model, event), fetchSingleMessages));
  }
}

export class Author {
  private readonly author: Participant;
  private readonly reader: Participant;
  private readonly random: Random;
  private made = 0;
  private isFinishing = false;
  /** The most recent uploads as the reader downloaded them, by their message's mark; undefined until all downloads have finished. */
  private downloads: ReadonlyMap<string, Buffer | Error> | undefined;

  constructor(
    private readonly cluster: VirtualCluster,
    seed: number,
  ) {
    this.random = streamOf(seed, 36);
    this.author = new Participant(cluster, 'author', AUTHOR);
    this.reader = new Participant(cluster, 'reader', READER);
    this.author.process.timers.every(ACT_MS, () => this.act());
  }

  /**
   * Starts the final phase, in which the author posts and deletes one more message, and the data for `verify` is fetched.
   * @returns a function to poll, which advances the phase and returns true once all servers have erased the message and the data is there
   */
  finish(): () => boolean {
    const { author, reader, cluster } = this;
    let step: 'post' | 'delete' | 'erase' | 'read' = 'post';
    this.isFinishing = true;
    const isSettled = () =>
      this.isReady &&
      author.client.state.unanswered + reader.client.state.unanswered + author.client.transfers.size === 0;
    const next = (act: () => void, then: typeof step) => {
      step = then;
      author.process.guard(act)();
      return false;
    };
    return () => {
      const last = author.messages.at(-1);
      if (!isSettled()) return false;
      if (step === 'post') return next(() => this.say(), 'delete');
      if (step === 'delete') {
        const isLast = last?.text.includes(this.mark) === true;
        return isLast && next(() => this.post({ type: 'delete', room: ROOM, index: last.index }), 'erase');
      }
      if (step === 'read') {
        if (reader.found?.indexed !== undefined) return next(() => this.search(), 'read');
        return author.lastPage !== undefined && reader.found !== undefined && this.downloads !== undefined;
      }
      const isTold = author.deleted.has(this.mark) && author.report.position === author.lastDeletion;
      if (!isTold || reader.lastDeletion !== author.lastDeletion) return false;
      if (author.report.isOnAll) cluster.checks.paths.take('an author told that all servers have erased');
      const isErased = cluster.running.every(({ id, core }) => {
        return core.figures().servers.some((one) => one.id === id && one.erased >= author.lastDeletion);
      });
      const query = { type: 'history', room: ROOM, before: 0, limit: 20 } as const;
      const read = () => {
        author.client.sendQuery(query, { id: LAST_PAGE, line: 0 });
        this.search();
        void this.download();
      };
      return isErased && next(read, 'read');
    };
  }

  /** Compares the screens, search results, files and disks at the end of a run. @throws Violation */
  verify(): void {
    const { author, reader, cluster } = this;
    const drawn = (messages: readonly MessageEvent[]) =>
      messages.map(({ index, text, target, edited, deleted, replies, thread }) =>
        JSON.stringify([index, text, target, edited, deleted, replies, thread]),
      );
    const screen = drawn(author.messages);
    for (const [what, messages] of [
      ['the reader', reader.messages],
      ['a fresh page', author.lastPage ?? []],
    ] as const) {
      const other = drawn(messages);
      for (const [at, line] of other.entries()) {
        const own = screen.at(at - other.length);
        if (line !== own) throw new Violation('equal screens', `${what} has ${line}, and the author ${own}`);
      }
    }
    const left = author.messages.filter(({ deleted }) => !deleted).slice(-FOUND);
    const [wanted, found] = [left, (reader.found?.messages ?? []).toReversed()].map((messages) =>
      messages.map(({ text }) => text).join(),
    );
    if (wanted !== found) throw new Violation('found', `a search finds ${found}, and not ${wanted}`);
    for (const [mark, got] of this.downloads ?? []) {
      if (got instanceof Error || !got.equals(contentOf(mark)))
        throw new Violation('whole files', `the file of ${mark} is ${got}`);
      cluster.checks.paths.take('a file read back');
    }
    const present = new Set(author.messages.map(({ text }) => text));
    for (const { id, disk } of cluster.running) {
      for (const path of disk?.files.paths() ?? []) {
        const file = disk?.files.get(path);
        const content = file?.read(0, file.size).toString('latin1') ?? '';
        const left =
          content.match(MARKS)?.find((mark) => author.deleted.has(mark)) ??
          content.match(EDITS)?.find((text) => author.edits.has(text) && !present.has(text));
        if (left) throw new Violation('erased', `server ${id} has ${left} in ${path}`);
      }
    }
  }

  stop(): void {
    this.author.process.kill();
    this.reader.process.kill();
  }

  private get isReady(): boolean {
    return [this.author, this.reader].every(
      ({ client, model }) => client.state.unconfirmed === 0 && isJoined(model.current),
    );
  }

  private get mark(): string {
    return `erasable-${this.made}!`;
  }

  private act(): void {
    if (this.isFinishing || !this.isReady) return;
    const kept = this.author.messages.filter(({ deleted }) => !deleted);
    const message = kept[randomInt(this.random, 0, Math.max(1, kept.length))];
    const dice = this.random.next();
    if (this.made === 0 || (dice > 0.42 && dice < 0.5)) return this.upload();
    if (!message || dice < 0.5) return this.say(dice < 0.2 ? message?.index : undefined);
    const { index } = message;
    const edit: Command = {
      type: 'edit',
      room: ROOM,
      index,
      text: `${message.text.match(MARKS)?.[0]} at ${this.cluster.nowMs};`,
    };
    if (dice < 0.7) this.post(edit);
    else if (dice < 0.85) this.post({ type: 'delete', room: ROOM, index });
    // Send an edit and a deletion of the same message together, so that they are usually committed in the same round.
    else if (dice < 0.9) this.post(edit, { type: 'delete', room: ROOM, index });
    else if (dice < 0.95) this.post({ type: 'delete', room: ROOM, index }, edit);
    else this.reader.process.guard(() => this.reader.client.post({ ...edit, text: FORGED }))();
  }

  private say(target?: number): void {
    this.made += 1;
    this.post({ type: 'say', room: ROOM, text: this.mark, kind: 'message', target });
  }

  private upload(): void {
    const { transfers } = this.author.client;
    if (transfers.size > 1) return;
    this.made += 1;
    const text = this.mark;
    const content = contentOf(this.mark);
    const read = async (offset: number, length: number) => content.subarray(offset, offset + length);
    transfers.upload({ room: ROOM, name: 'file', text, bytes: content.length, read }, text);
    if (this.random.next() < 0.2)
      this.author.process.timers.after(20 * this.random.next(), () => transfers.cancel(text));
  }

  private search(): void {
    this.reader.found = undefined;
    this.reader.client.sendQuery({ type: 'search', room: '', text: 'ERAS from:author', before: 0, limit: FOUND });
  }

  private async download(): Promise<void> {
    const got = new Map<string, Buffer | Error>();
    for (const { file, text } of this.reader.messages.filter((message) => message.file).slice(-FILES)) {
      const [mark = ''] = text.match(MARKS) ?? [];
      const parts: Uint8Array[] = [];
      try {
        for await (const part of this.reader.client.transfers.download(file?.id ?? '', 0, file?.bytes ?? 0))
          parts.push(part);
        got.set(mark, Buffer.concat(parts));
      } catch (error) {
        got.set(mark, error as Error);
      }
    }
    this.downloads = got;
  }

  private post(...commands: readonly Command[]): void {
    for (const command of commands) this.author.client.post(command);
  }
}
