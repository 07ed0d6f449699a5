/** Reads every event on a stopped server's disk: first those in its history, and then the later ones in its log. */

import { ChatMachine } from '../../src/chat/machine';
import { type ChatEvent, eventsOf } from '../../src/chat/values/events';
import { openFolderOf } from '../../src/cli/common/folders';
import type { ClusterConfig, ServerConfig } from '../../src/config/schema';
import { decodeBatch } from '../../src/protocol/wire/batch';
import { loadStored, type StoredServer } from '../../src/store/data-folder/load';
import { runsOf } from '../../src/store/history/block';
import { readSegment } from '../../src/store/history/segment';
import { finish } from '../../src/store/journal/file-tasks';

/** Yields each event once, in batches; the history comes room by room. @throws StorageError, HistoryError */
export async function* storedEvents(
  config: ClusterConfig,
  server: ServerConfig,
): AsyncGenerator<readonly ChatEvent[], void> {
  const storage = await openFolderOf(config, server);
  try {
    const stored = await loadStored(storage);
    for (const segment of stored.snapshot?.segments ?? []) {
      for (const block of await finish(readSegment(segment), storage)) yield eventsOf(runsOf(block));
    }
    yield inLog(stored);
  } finally {
    await storage.close();
  }
}

/** Gets the events of the log by replaying its rounds. */
function inLog({ log, snapshot }: StoredServer): readonly ChatEvent[] {
  const events: ChatEvent[] = [];
  const chat = snapshot?.chat ?? new ChatMachine();
  let next = snapshot?.round ?? 0;
  for (const { round, value } of log?.accepted ?? []) {
    if (round < next) continue;
    if (round > next) break;
    next += 1;
    // Skip the rounds that hold no batch of commands. A leader election can leave such rounds in the log.
    const batch = decodeBatch(value);
    if (!('bad' in batch)) events.push(...eventsOf(chat.apply(round, batch).runs));
  }
  return events;
}
