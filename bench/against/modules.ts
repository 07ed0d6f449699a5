/**
 * Loads the modules of a build under the names that they have today, so that a benchmark can drive a commit that is older than
 * the benchmark. Load only one build in a process, because each has its own native ZeroMQ.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Entry } from '../../src/chat/commands';
import type { ChatMachine } from '../../src/chat/machine';

/** Each module's path, and its path in 0.2.0 if that differs. */
const PATHS: readonly (readonly [string, string?])[] = [
  ['bench/history/fill'],
  ['bench/lib/cluster'],
  ['src/chat/attachments'],
  ['src/chat/commands'],
  ['src/chat/features/uploads', 'src/chat/state'],
  ['src/chat/machine', 'src/chat/state'],
  ['src/cli/folders'],
  ['src/client/session/chat-session'],
  ['src/protocol/wire/frames', 'src/wire/frames'],
  ['src/store/data-folder/snapshot-file', 'src/data-folder/snapshot-file'],
  ['src/store/history/history', 'src/history/history'],
  ['src/store/history/segment', 'src/history/volume'],
  ['src/store/journal/file-tasks', 'src/storage/work'],
  ['src/store/journal/server-storage', 'src/storage/server-storage'],
];

export type Modules = typeof import('../history/fill') &
  typeof import('../lib/cluster') &
  typeof import('../../src/chat/attachments') &
  typeof import('../../src/chat/commands') &
  typeof import('../../src/chat/features/uploads') &
  typeof import('../../src/chat/machine') &
  typeof import('../../src/cli/folders') &
  typeof import('../../src/client/session/chat-session') &
  typeof import('../../src/protocol/wire/frames') &
  typeof import('../../src/store/data-folder/snapshot-file') &
  Partial<typeof import('../../src/store/data-folder/snapshot-parts')> &
  typeof import('../../src/store/history/history') &
  typeof import('../../src/store/history/segment') &
  typeof import('../../src/store/journal/file-tasks') &
  typeof import('../../src/store/journal/server-storage');

export function modulesOf(root: string): Modules {
  const isLegacy = existsSync(path.join(root, 'src/history/volume.ts'));
  const all = Object.assign({}, ...PATHS.map(([now, then = now]) => require(path.join(root, isLegacy ? then : now))));
  const parts = path.join(root, 'src/store/data-folder/snapshot-parts.ts');
  if (!isLegacy) return { ...all, ...(existsSync(parts) && require(parts)) };
  return {
    ...all,
    writeSegment: all.writeVolume,
    snapshotChunks: (head: { segments: unknown }, walk: unknown) =>
      all.snapshotChunks({ ...head, volumes: head.segments }, walk),
    ChatMachine: class extends all.ChatState {
      apply(...[round, { time, monotonicTime, entries }]: Parameters<ChatMachine['apply']>) {
        return super.apply(round, { time, steady: monotonicTime, entries: entries.map(legacyEntry) });
      }
      /** Benchmarks need no other table than `Files`. */
      table() {
        return this.files;
      }
    },
    History: class extends all.History {
      takeSegment = this.takeVolume;
      get segments() {
        return this.volumes;
      }
    },
    ChatSession: class extends all.ChatSession {
      async sendQuery(query: unknown) {
        const answer = await this.ask(query);
        return { ...answer, messages: answer.lines };
      }
    },
  };
}

function legacyEntry(entry: Entry): object {
  if (entry.type === 'log-id') return { ...entry, type: 'birth' };
  if (entry.type === 'chunk') return { ...entry, type: 'piece' };
  return entry.type === 'open' ? { ...entry, guest: entry.anonymous, attachment: entry.assignment } : entry;
}
