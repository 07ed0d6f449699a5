/**
 * Loads the modules of another build, so that a benchmark can drive a commit that is older than the benchmark.
 * Load only one build in a process, because each has its own native ZeroMQ.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';

const PATHS = [
  'bench/history/fill',
  'bench/lib/cluster',
  'src/chat/commands',
  'src/chat/features/uploads',
  'src/chat/machine',
  'src/cli/folders',
  'src/client/session/chat-session',
  'src/protocol/wire/frames',
  'src/store/data-folder/snapshot-file',
  'src/store/data-folder/snapshot-parts',
  'src/store/history/history',
  'src/store/history/segment',
  'src/store/journal/file-tasks',
  'src/store/journal/server-storage',
];

export type Modules = typeof import('../history/fill') &
  typeof import('../lib/cluster') &
  typeof import('../../src/chat/messages/attachments') &
  typeof import('../../src/chat/commands') &
  typeof import('../../src/chat/features/uploads') &
  typeof import('../../src/chat/machine') &
  typeof import('../../src/cli/folders') &
  typeof import('../../src/client/session/chat-session') &
  typeof import('../../src/protocol/wire/frames') &
  typeof import('../../src/store/data-folder/snapshot-file') &
  typeof import('../../src/store/data-folder/snapshot-parts') &
  typeof import('../../src/store/history/history') &
  typeof import('../../src/store/history/segment') &
  typeof import('../../src/store/journal/file-tasks') &
  typeof import('../../src/store/journal/server-storage');

export function modulesOf(root: string): Modules {
  // 0.3.0 has no folder chat/messages.
  const attachments = ['src/chat/messages/attachments.ts', 'src/chat/attachments.ts'].filter((file) =>
    existsSync(path.join(root, file)),
  );
  return Object.assign({}, ...[...PATHS, ...attachments].map((module) => require(path.join(root, module))));
}
