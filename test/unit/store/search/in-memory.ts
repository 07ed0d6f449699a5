/** Creates the real search index in memory and in this thread. Its parts are small, so that a few messages fill several. */

import { ANYTHING } from '../../../../src/chat/values/search-query';
import type { ClientRequest } from '../../../../src/protocol/wire/client';
import { IndexDatabase } from '../../../../src/store/search/database';
import type { SearchIndex } from '../../../../src/store/search/tasks';

export function memoryDatabase(): IndexDatabase {
  return new IndexDatabase({ folder: undefined, partSize: 32 * 1024, nowMs: () => 0 });
}

export function memoryIndex(): SearchIndex {
  const database = memoryDatabase();
  return { run: async (task) => database.run(task), close: async () => database.close() };
}

export function searchRequest(text: string, more: Partial<SearchRequest> = {}): SearchRequest {
  return { type: 'search', id: 1, ...ANYTHING, text, before: 0, limit: 100, ...more };
}

type SearchRequest = Extract<ClientRequest, { readonly type: 'search' }>;
