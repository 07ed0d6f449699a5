/** Looks into a server's search index. A search would not show erased words, because its results are read from the history. */
import type { Database } from 'node-sqlite3-wasm';
import type { IndexDatabase } from '../../../src/store/search/database';
import type { IndexResult, IndexTask } from '../../../src/store/search/tasks';
import { Violation } from './trace';

/** Checks the index after a task. @throws Violation */
export function checkIndex(id: number, database: IndexDatabase, task: IndexTask, { failure }: IndexResult): void {
  // An index in memory is never damaged, and rebuilding it would hide the bug.
  if (failure !== undefined) throw new Violation('no errors', `the index of server ${id} failed: ${failure}`);
  if (task.type !== 'erase') return;
  const { db } = (database as unknown as { readonly opened: { readonly db: Database } }).opened;
  for (const { position } of task.erasure.messages) {
    if (db.get('SELECT 1 FROM messages WHERE position = ?', position))
      throw new Violation('erased', `the index of server ${id} still has the message at ${position}`);
  }
  for (const { first } of db.all('SELECT first FROM parts')) {
    // Every message has the token `!`.
    const left = db.get(`SELECT rowid FROM words_${first}('"!"') WHERE rowid NOT IN (SELECT position FROM messages)`);
    if (left)
      throw new Violation('erased', `the index of server ${id} still has words of the message at ${left.rowid}`);
  }
}
