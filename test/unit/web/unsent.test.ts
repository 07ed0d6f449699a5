/** Tests how a tab saves its failed posts, so that the next tab can restore them. */

import { draftsOf } from '../../../src/ui/drafts';
import type { ChatModel } from '../../../src/ui/model';
import type { FailedEntry } from '../../../src/ui/room-model';
import { changeCurrent } from '../../../src/ui/rooms';
import { TestClient } from '../ui/driver';

const mockStored = new Map<string, unknown>();
jest.mock('../../../src/web/core/storage', () => ({
  load: (key: string) => mockStored.get(key),
  save: (key: string, value: unknown) => mockStored.set(key, value),
}));

// Uses `require`, because an import would need the browser's types, which the tests are not compiled with.
const { restoreUnsent, saveUnsent } = require('../../../src/web/core/unsent');

function tab(posts: readonly Partial<FailedEntry>[] = []) {
  const failed = posts as readonly FailedEntry[];
  const chat = {
    model: changeCurrent(TestClient.online().chat, (room) => ({ ...room, failed })),
    attachments: { unsent: [] },
    act(change: (model: ChatModel) => ChatModel): void {
      this.model = change(this.model);
    },
    drafts: { save() {} },
    toasts: { add: jest.fn() },
  };
  return chat;
}

beforeEach(() => mockStored.clear());

test('a failed urgent reply returns to its thread, and the notice does not claim that it was never posted', () => {
  const outbox = { unsentKey: 'unsent' };
  saveUnsent(tab([{ text: 'help', target: 2, urgent: true }]), outbox);
  const next = tab();
  restoreUnsent(next, outbox);
  expect(draftsOf(next.model)).toMatchObject([{ text: 'help', isUrgent: true, thread: { root: 2 } }]);
  expect(next.toasts.add.mock.calls[0]?.[0]).toContain('An urgent message may not have been sent');
});

test('a tab does not save its failed posts again after another tab has signed out and deleted them', () => {
  const chat = tab([{ text: 'secret' }]);
  const outbox = { unsentKey: 'unsent' };
  saveUnsent(chat, outbox);
  expect(JSON.stringify(mockStored.get('unsent'))).toContain('secret');
  mockStored.clear();
  saveUnsent(chat, outbox);
  expect(mockStored.size).toBe(0);
});
