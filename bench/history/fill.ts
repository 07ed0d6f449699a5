/** Fills the data folders of a cluster that does not run: by the real state machine and history, without the sockets. */

import { existsSync, linkSync, readdirSync, rmSync } from 'node:fs';
import type { Command } from '../../src/chat/commands';
import { identityOf } from '../../src/cli/folders';
import type { ClusterConfig } from '../../src/config/schema';
import { type Random, randomInt, seededRandom } from '../../src/lib/prng';
import { KINDS } from '../../src/store/journal/files';
import { openStorage } from '../../src/store/journal/server-storage';
import { ROOT } from '../against/build';
import { modulesOf } from '../against/modules';
import { Filling } from './filling';

const SPEAKERS = 10;
const BATCH = 500;
/** Messages are parts of one text of this many bytes. */
const TEXT_BYTES = 1024 * 1024;

/** The first message of the first room. The first speaker says it. */
export const SECRET = 'the password is tulip-4711';

export interface Fill {
  readonly messages: number;
  /** Bytes per message. */
  readonly size: number;
  readonly rooms: number;
  /** Where the files are made, on the same disk as the data folders. Files that are there from before are taken. */
  readonly folder: string;
  readonly progress: (text: string) => void;
  /** The key of the first speaker, if a measurement logs in as them. */
  readonly firstKey?: string;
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
  const filling = await Filling.begin(modulesOf(ROOT), config, folder);
  const names = Array.from({ length: rooms }, (_, room) => roomName(room));
  for (let speaker = 0; speaker < SPEAKERS; speaker += 1)
    filling.addPerson(speaker, names, speaker === 0 ? firstKey : undefined);
  const random = seededRandom(1);
  const text = textOf(random);
  for (let said = 0; said < messages; ) {
    const texts = Array.from({ length: Math.min(BATCH, messages - said) }, () => {
      const at = randomInt(random, 0, TEXT_BYTES - size);
      return text.slice(at, at + size);
    });
    if (said === 0) texts[0] = SECRET;
    const batch = said / BATCH;
    const room = roomName(batch % rooms);
    filling.post(batch % SPEAKERS, ...texts.map((one): Command => ({ type: 'say', room, text: one, kind: 'message' })));
    said += texts.length;
    if (filling.isSegmentDue) {
      await filling.writeSegment();
      progress(`filling: ${said} of ${messages}`);
    }
  }
  return filling.end();
}

/** Random words, which compress badly. */
function textOf(random: Random): string {
  let text = '';
  while (text.length < TEXT_BYTES) text += `${randomInt(random, 0, 2 ** 31).toString(36)} `;
  return text.slice(0, TEXT_BYTES);
}

function roomName(room: number): string {
  return `room-${room}`;
}
