/** Inspects a server's search index directly. A search would not reveal leftover words, as its results are read from the history. */
import type { Database } from 'node-sqlite3-wasm';
import type { IndexDatabase } from '../../../src/store/search/database';
import type { IndexResult, IndexTask } from '../../../src/store/search/tasks';
import { Violation } from './trace';

/** Checks the index after a task. @throws Violation */
export function checkIndex(id: number, database: IndexDatabase, task: IndexTask, { failure }: IndexResult): void {
  // An in-memory index is never damaged, so a failure is a bug, which the server's automatic rebuild would hide.
  if (failure !== undefined) throw new Violation('no errors', `the index of server ${id} failed: ${failure}`);
  if (task.type !== 'erase') return;
  const { db } = (database as unknown as { readonly opened: { readonly db: Database } }).opened;
  for (const { position } of task.erasure.messages) {
    if (db.get('SELECT 1 FROM messages WHERE position = ?', position))
      throw new Violation('erased', `the index of server ${id} still has the message at ${position}`);
  }
  for (const { first } of db.all('SELECT first FROM parts')) {
    // Every message is indexed under the token `!`, so this finds the words of any message that was removed.
    const left = db.get(`SELECT rowid FROM words_${first}('"!"') WHERE rowid NOT IN (SELECT position FROM messages)`);
    if (left)
      throw new Violation('erased', `the index of server ${id} still has words of the message at ${left.rowid}`);
  }
}
