/** Fills the data folders of a cluster that does not run: by the real state machine and history, without the sockets. */

import { existsSync, linkSync, readdirSync, rmSync } from 'node:fs';
import { type Command, type Entry, toGroupCommands } from '../../src/chat/commands';
import { ChatMachine } from '../../src/chat/machine';
import { identityOf } from '../../src/cli/folders';
import type { ClusterConfig } from '../../src/config/schema';
import { type Random, randomInt, seededRandom } from '../../src/lib/prng';
import { snapshotChunks } from '../../src/store/data-folder/snapshot-file';
import { History } from '../../src/store/history/history';
import { writeSegment } from '../../src/store/history/segment';
import { finish } from '../../src/store/journal/file-tasks';
import { KINDS } from '../../src/store/journal/files';
import { openStorage } from '../../src/store/journal/server-storage';
import type { Storage } from '../../src/store/journal/storage';

const SPEAKERS = 10;
const BATCH = 500;
const TIME = 1_700_000_000_000;
/** Messages are parts of one text of this many bytes. */
const TEXT_BYTES = 1024 * 1024;

/** The first message of the first room. The first speaker says it. */
export const SECRET = 'the password is tulip-4711';

export interface Fill {
  readonly messages: number;
  /** Bytes of each. */
  readonly size: number;
  readonly rooms: number;
  /** Where the files are made, on the same disk as the data folders. Files that are there from before are taken. */
  readonly folder: string;
  readonly progress: (text: string) => void;
  /** The key of the first speaker, for a measurement that goes on as them. */
  readonly firstKey?: string;
  /** Gets all that is said. */
  readonly onTexts?: (texts: readonly string[]) => void;
}

export async function fill(config: ClusterConfig, settings: Fill): Promise<void> {
  const { folder } = settings;
  const round = roundIn(folder) ?? (await write(config, settings));
  const vector = new Array<number>(config.servers.length).fill(1);
  const promised = { counter: 1, server: 1 };
  const state = { promised, committed: round, incarnation: 1, standing: 'voter', vector, voteSummary: [] } as const;
  for (const server of config.servers) {
    const storage = await openStorage(server.dataDir, identityOf(config, server));
    await storage.load();
    // All servers have the same files, which never change.
    for (const kind of KINDS) {
      for (const name of readdirSync(`${folder}/${kind}`)) {
        linkSync(`${folder}/${kind}/${name}`, `${server.dataDir}/${kind}/${name}`);
      }
    }
    await storage.write([{ state, cut: round }]);
    await storage.close();
  }
}

/** The round of the snapshot in a folder, which is written last. */
function roundIn(folder: string): number | undefined {
  const [snapshot] = existsSync(folder) ? readdirSync(`${folder}/snapshots`) : [];
  return snapshot?.includes('-') ? Number(snapshot.split('-')[0]) : undefined;
}

/** @returns the round of the snapshot */
async function write(config: ClusterConfig, settings: Fill): Promise<number> {
  const { messages, size, rooms, folder, progress, firstKey } = settings;
  rmSync(folder, { recursive: true, force: true });
  const storage = await openStorage(folder, identityOf(config, { id: 1 }));
  await storage.load();
  const filling = new Filling(config, storage);
  filling.open(rooms, firstKey);
  const random = seededRandom(1);
  const text = textOf(random);
  for (let said = 0; said < messages; ) {
    const texts = Array.from({ length: Math.min(BATCH, messages - said) }, () => {
      const at = randomInt(random, 0, TEXT_BYTES - size);
      return text.slice(at, at + size);
    });
    if (said === 0) texts[0] = SECRET;
    settings.onTexts?.(texts);
    filling.say(said / BATCH, rooms, texts);
    said += texts.length;
    if (filling.isSegmentDue) {
      await filling.writeSegment();
      progress(`filling: ${said} of ${messages}`);
    }
  }
  const round = await filling.end();
  await storage.close();
  return round;
}

class Filling {
  private readonly chat: ChatMachine;
  private readonly history = new History([], 0);
  private readonly seqs = new Map<string, number>();
  private round = 0;
  /** Bytes of the texts since the last segment. */
  private bytes = 0;

  constructor(
    private readonly config: ClusterConfig,
    private readonly storage: Storage,
  ) {
    this.chat = new ChatMachine();
  }

  open(rooms: number, firstKey: string | undefined): void {
    this.apply({ type: 'log-id', id: '00000000000000ff' });
    this.apply({ type: 'limits', limits: this.config.limits.chat });
    for (let speaker = 0; speaker < SPEAKERS; speaker += 1) {
      const session = sessionOf(speaker);
      this.apply({
        type: 'open',
        session,
        key: (speaker === 0 && firstKey) || Buffer.alloc(32, speaker + 1).toString('base64url'),
        device: 'bench',
        code: '',
        named: false,
        anonymous: false,
        nick: `filler-${speaker}`,
        server: 1,
        assignment: '',
        resume: false,
        position: 0,
        epoch: '',
        settled: 0,
      });
      this.group(
        session,
        Array.from({ length: rooms }, (_, room) => ({ type: 'join', room: roomName(room) }) as const),
      );
    }
  }

  say(batch: number, rooms: number, texts: readonly string[]): void {
    const room = roomName(Math.floor(batch) % rooms);
    const commands = texts.map((text): Command => ({ type: 'say', room, text, kind: 'message' }));
    this.group(sessionOf(Math.floor(batch) % SPEAKERS), commands);
  }

  get isSegmentDue(): boolean {
    return this.bytes >= this.config.limits.server.snapshotBytes;
  }

  async writeSegment(): Promise<void> {
    const events = this.history.takeSegment();
    this.bytes = 0;
    if (!events) return;
    this.history.onKept(await finish(writeSegment(events), this.storage));
  }

  /** Writes a snapshot of it all. @returns its round */
  async end(): Promise<number> {
    await this.writeSegment();
    const { segments } = this.history;
    const { round } = this;
    const head = { round, position: this.chat.position, size: 0, segments };
    await this.storage.keep('snapshots', round, snapshotChunks(head, this.chat.beginSnapshot()));
    return round;
  }

  private group(session: string, commands: readonly Command[]): void {
    const firstSeq = (this.seqs.get(session) ?? 0) + 1;
    this.seqs.set(session, firstSeq + commands.length - 1);
    this.apply({ type: 'group', session, firstSeq, settled: firstSeq - 1, commands: toGroupCommands(commands) });
  }

  private apply(entry: Entry): void {
    const time = TIME + this.round;
    const { runs } = this.chat.apply(this.round, { time, monotonicTime: time, entries: [entry] });
    this.history.append(runs);
    for (const { texts } of runs) this.bytes += texts.bytes.length;
    this.round += 1;
  }
}

/** Words of letters at random: nothing that could be packed well. */
function textOf(random: Random): string {
  let text = '';
  while (text.length < TEXT_BYTES) text += `${randomInt(random, 0, 2 ** 31).toString(36)} `;
  return text.slice(0, TEXT_BYTES);
}

function sessionOf(speaker: number): string {
  return (speaker + 1).toString(16).padStart(16, '0');
}

function roomName(room: number): string {
  return `room-${room}`;
}
