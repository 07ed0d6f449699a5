/** Fetches a copy of one person's profile, messages and files, as the entries of a zip file (ADR 91). */

import { type Attachment, safeName } from '../../chat/values/attachments';
import { eventsOf } from '../../chat/values/events';
import { isConversation } from '../../chat/values/names';
import { counted, toDate } from '../../lib/format';
import type { MessageEvent } from '../session/events';
import { eventOf } from '../session/log-events';
import { TransferError, type Transfers } from '../session/transfers';
import { clockOf, dateOf } from './dates';

/** A room continues in another entry after this many messages, which bounds the memory. */
const ENTRY_MESSAGES = 5000;
/** Below 4 GB, the zip library writes the number of entries in 16 bits. */
const MAX_ENTRIES = 65_535;

type Entries = AsyncGenerator<{ readonly name: string; readonly input: string | AsyncIterable<Uint8Array> }>;

export class PersonExport {
  /** Why the copy is incomplete; empty if it is complete. */
  readonly problems = new Set<string>();
  private readonly paths = new Set<string>();
  private messages = 0;
  private files = 0;

  /** @param grant the position of the command `export-person` @param wait awaits each response, and may add a timeout */
  constructor(
    private readonly transfers: Pick<Transfers, 'sendQuery' | 'download'>,
    private readonly grant: number,
    private readonly wait = <Result>(response: Promise<Result>) => response,
  ) {}

  /** What has been fetched so far. */
  get summary(): string {
    return `${counted(this.messages, 'message')} and ${counted(this.files, 'file')}`;
  }

  /** Each entry must be read to its end before the next is requested. @throws TransferError */
  async *entries(): Entries {
    let batch: MessageEvent[] = [];
    for (let from: { room: number; index: number } | undefined = { room: 0, index: 0 }; from; ) {
      const page = await this.pageAt(from);
      if (page.profile) yield { name: 'profile.txt', input: page.profile };
      if (page.photo) yield { name: page.photo.name, input: this.contentOf(page.photo, page.photo.name) };
      if (page.hasLoss) this.problems.add('a damaged disk has lost messages of this chat, whose authors are unknown');
      for (const message of eventsOf(page.runs).map(eventOf) as MessageEvent[]) {
        if (batch.length === ENTRY_MESSAGES || batch[0]?.roomId !== message.roomId) {
          yield* this.entriesOf(batch);
          batch = [];
        }
        batch.push(message);
      }
      from = page.next;
    }
    yield* this.entriesOf(batch);
    if (this.paths.size + 3 > MAX_ENTRIES) this.problems.add(`some programs unpack only ${MAX_ENTRIES} of its files`);
    const lines = [
      `This copy has a profile, ${this.summary}. Deleted and expired messages are not in it.`,
      `The folder messages has a text for each room, with times in ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`,
      'The folder json has the same messages for programs, one per line.',
      ...Array.from(this.problems, (problem) => `INCOMPLETE: ${problem}.`),
    ];
    yield { name: 'README.txt', input: `${lines.join('\n')}\n` };
  }

  private pageAt(from: { room: number; index: number }) {
    return this.wait(this.transfers.sendQuery<'export'>({ type: 'export', grant: this.grant, from }));
  }

  /** The entries for consecutive messages of one room, and for their files. */
  private async *entriesOf(messages: readonly MessageEvent[]): Entries {
    const last = messages.at(-1);
    if (!last) return;
    const title = safeName(last.room);
    const rows = messages.map(({ room, index, time, text, target, edited, action, file }) => {
      const path = file && this.newPath(`files/${title}/${index}-`, safeName(file.name));
      return { room, index, time, text, replyTo: target, edited, action, file: path };
    });
    const texts = rows.map(({ room, index, time, text, replyTo, edited, action, file }) => {
      const place = isConversation(room) ? `to ${room}` : `in #${room}`;
      const facts = [`${dateOf(time)} ${clockOf(time)} ${place}`, `message ${index}`, replyTo && `reply to ${replyTo}`];
      const heading = [...facts, edited && 'edited', file && `with ${file}`].filter(Boolean).join(', ');
      return `${heading}\n${action ? '/me ' : ''}${text}\n\n`;
    });
    const lines = rows.map((row) => `${JSON.stringify({ ...row, time: toDate(row.time).toISOString() })}\n`);
    yield { name: this.newPath(`messages/${title}`, '.txt'), input: texts.join('') };
    yield { name: this.newPath(`json/${title}`, '.jsonl'), input: lines.join('') };
    this.messages += messages.length;
    for (const [at, { file }] of messages.entries()) {
      const name = rows[at]?.file;
      if (file && name) yield { name, input: this.contentOf(file, name) };
    }
  }

  /** Numbers a path that is taken. Rooms can have had the same name, and some file systems ignore case. */
  private newPath(start: string, end: string): string {
    let path = start + end;
    for (let copy = 2; this.paths.has(path.toLowerCase()); copy += 1) path = `${start} (${copy})${end}`;
    this.paths.add(path.toLowerCase());
    return path;
  }

  /** A file that is damaged, or was deleted meanwhile, must not keep a person from getting all the rest. */
  private async *contentOf(file: Attachment, path: string): AsyncGenerator<Uint8Array> {
    const parts = this.transfers.download(file.id, 0, file.bytes);
    try {
      for (let part = await this.wait(parts.next()); !part.done; part = await this.wait(parts.next())) yield part.value;
      this.files += 1;
    } catch (error) {
      if (!(error instanceof TransferError) || !['damaged', 'no-such-file'].includes(error.code)) throw error;
      this.problems.add(`${path} is cut short: ${error.message}`);
    }
  }
}
