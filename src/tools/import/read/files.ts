/** Reads the files of an import, and sorts more lines than fit in memory. */
import { closeSync, openSync, readSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { lowest } from '../../../lib/binary-search';
import { makeFolder } from '../../../lib/directories';
import { errorCode } from '../../../lib/files';
import { decodeText } from '../../../lib/user-text';
import { inFolder } from '../../backup/folder';
import { badInput } from '../../export/records';

const READ_BYTES = 64 * 1024;
/** The maximum length of an input line. It fits the record of a room with as many people as a cluster can have. */
const MAX_LINE_BYTES = 16 * 1024 * 1024;
const LINE_BREAK = 0x0a;

/** Runs a file system read and converts its errors. @throws ExitError */
export function reading<Result>(file: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw badInput(file, `cannot be read (${errorCode(error)}); check its name and permissions`);
  }
}

/** The lines of a file or a pipe. @throws ExitError */
export function* linesOf(file: string, maxBytes = MAX_LINE_BYTES): Generator<string, void> {
  const decode = (bytes: Buffer) => {
    const line = decodeText(bytes);
    if (line === undefined) throw badInput(file, 'is not UTF-8 text; unpack or convert it first');
    return line.replace(/\r$/, '');
  };
  const descriptor = reading(file, () => openSync(file, 'r'));
  try {
    let rest = Buffer.alloc(0);
    for (;;) {
      const next = Buffer.allocUnsafe(Math.max(READ_BYTES, rest.length));
      const length = reading(file, () => readSync(descriptor, next));
      if (length === 0) break;
      rest = Buffer.concat([rest, next.subarray(0, length)]);
      for (let end = rest.indexOf(LINE_BREAK); end >= 0 && end <= maxBytes; end = rest.indexOf(LINE_BREAK)) {
        yield decode(rest.subarray(0, end));
        rest = rest.subarray(end + 1);
      }
      if (rest.length > maxBytes) throw badInput(file, `has a line of more than ${maxBytes} bytes; leave it out`);
    }
    if (rest.length > 0) yield decode(rest);
  } finally {
    closeSync(descriptor);
  }
}

/** The next item of a sorted file. */
interface Head<Item> {
  readonly key: number;
  readonly item: Item;
  readonly file: number;
}

/** An external merge sort. Items with the same key keep their order. */
export class Sorter<Item> {
  /** How many items were added. */
  count = 0;
  private readonly files: string[] = [];
  private waiting: { readonly key: number; readonly json: string }[] = [];
  private size = 0;

  /**
   * @param folder the folder for temporary files, which the caller removes
   * @param fileSize about how many bytes are sorted in memory before they are written to a file
   */
  constructor(
    private readonly folder: string,
    private readonly fileSize: number,
  ) {}

  add(key: number, item: Item): void {
    const json = JSON.stringify([key, item]);
    this.waiting.push({ key, json });
    this.count += 1;
    this.size += json.length;
    if (this.size >= this.fileSize) this.write();
  }

  *sorted(): Iterable<{ readonly key: number; readonly item: Item }> {
    this.write();
    const readers = this.files.map((file) => this.read(file));
    /** The next item of each file, sorted in descending order, so that `pop` returns the lowest. */
    const heads: Head<Item>[] = [];
    const advance = (file: number) => {
      const next = readers[file]?.next().value;
      if (!next) return;
      const [key, item] = next;
      const isLower = (head: Head<Item>) => (head.key - key || head.file - file) < 0;
      const place = lowest(heads.length, (at) => isLower(heads[at] as Head<Item>));
      heads.splice(place, 0, { key, item, file });
    };
    try {
      for (const file of readers.keys()) advance(file);
      for (let head = heads.pop(); head; head = heads.pop()) {
        yield head;
        advance(head.file);
      }
    } finally {
      for (const reader of readers) reader.return();
    }
  }

  private *read(file: string): Generator<[number, Item], void> {
    for (const line of linesOf(file, Number.POSITIVE_INFINITY)) yield* JSON.parse(`[${line}]`);
  }

  private write(): void {
    const file = path.join(this.folder, String(this.files.length));
    // Write several small items on one line of the temporary file, because parsing each one separately is slow.
    const lines = this.waiting
      .sort((a, b) => a.key - b.key)
      .map(({ json }, at) => (at % 32 === 0 || json.length > 1024 ? '\n' : ',') + json);
    inFolder(this.folder, 'cannot be written', () => {
      makeFolder(this.folder);
      writeFileSync(file, lines.join(''));
    });
    this.files.push(file);
    this.waiting = [];
    this.size = 0;
  }
}
