/**
 * Checks that erased messages leave no words in a server's search index. It queries the index's tables directly, because a normal search
 * takes its results from the message history, and so would hide such leftovers.
 */
import type { Database } from 'node-sqlite3-wasm';
import type { IndexDatabase } from '../../../src/store/search/database';
import type { IndexResult, IndexTask } from '../../../src/store/search/tasks';
import { Violation } from './trace';

/** Checks that an indexing task has not failed, and that an `erase` task has left nothing of its messages. @throws Violation */
export function checkIndex(id: number, database: IndexDatabase, task: IndexTask, { failure }: IndexResult): void {
  // The simulator never damages the index, so any failure is a bug. Report it here, as the server would just rebuild the index.
  if (failure !== undefined) throw new Violation('no errors', `the index of server ${id} failed: ${failure}`);
  if (task.type !== 'erase') return;
  const { db } = (database as unknown as { readonly opened: { readonly db: Database } }).opened;
  for (const { position } of task.erasure.messages) {
    if (db.get('SELECT 1 FROM messages WHERE position = ?', position))
      throw new Violation('erased', `the index of server ${id} still has the message at ${position}`);
  }
  for (const { first } of db.all('SELECT first FROM parts')) {
    // Every message is also indexed under the token `!`. Searching for it lists all indexed messages, none of which may be a deleted one.
    const left = db.get(`SELECT rowid FROM words_${first}('"!"') WHERE rowid NOT IN (SELECT position FROM messages)`);
    if (left)
      throw new Violation('erased', `the index of server ${id} still has words of the message at ${left.rowid}`);
  }
}
