/**
 * Loads the modules of another build, so that a benchmark can drive a commit that is older than the benchmark.
 * Load only one build in a process, because each has its own native ZeroMQ.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';

/** For each module, the paths that it has had in different commits, newest first. */
const PATHS = [
  ['bench/history/fill'],
  ['bench/lib/cluster'],
  ['src/chat/api/commands', 'src/chat/commands'],
  ['src/chat/features/files/uploads', 'src/chat/features/uploads'],
  ['src/chat/machine'],
  ['src/chat/values/attachments', 'src/chat/messages/attachments', 'src/chat/attachments'],
  ['src/cli/common/folders', 'src/cli/folders'],
  ['src/client/session/chat-session'],
  ['src/protocol/wire/frames'],
  ['src/store/data-folder/snapshot-file'],
  ['src/store/data-folder/snapshot-parts'],
  ['src/store/history/history'],
  ['src/store/history/segment'],
  ['src/store/journal/file-tasks'],
  ['src/store/journal/server-storage'],
];

export type Modules = typeof import('../history/fill') &
  typeof import('../lib/cluster') &
  typeof import('../../src/chat/values/attachments') &
  typeof import('../../src/chat/api/commands') &
  typeof import('../../src/chat/features/files/uploads') &
  typeof import('../../src/chat/machine') &
  typeof import('../../src/cli/common/folders') &
  typeof import('../../src/client/session/chat-session') &
  typeof import('../../src/protocol/wire/frames') &
  typeof import('../../src/store/data-folder/snapshot-file') &
  typeof import('../../src/store/data-folder/snapshot-parts') &
  typeof import('../../src/store/history/history') &
  typeof import('../../src/store/history/segment') &
  typeof import('../../src/store/journal/file-tasks') &
  typeof import('../../src/store/journal/server-storage');

export function modulesOf(root: string): Modules {
  const files = PATHS.flatMap((paths) => paths.map((one) => path.join(root, `${one}.ts`)).find(existsSync) ?? []);
  return Object.assign({}, ...files.map((file) => require(file)));
}
