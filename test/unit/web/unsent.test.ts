/** What a tab keeps of its failed posts for the tab that takes over from it. */

import { draftsOf } from '../../../src/ui/drafts';
import type { ChatModel } from '../../../src/ui/model';
import type { FailedEntry } from '../../../src/ui/room-model';
import { changeCurrent } from '../../../src/ui/rooms';
import type { Chat } from '../../../src/web/core/chat';
import type { TabOutbox } from '../../../src/web/core/storage';
import { restoreUnsent, saveUnsent } from '../../../src/web/core/unsent';
import { TestClient } from '../ui/driver';

const mockStored = new Map<string, unknown>();
jest.mock('../../../src/web/core/storage', () => ({
  load: (key: string) => mockStored.get(key),
  save: (key: string, value: unknown) => mockStored.set(key, value),
}));

function tab(posts: readonly Partial<FailedEntry>[] = []) {
  const failed = posts as readonly FailedEntry[];
  const chat = {
    model: changeCurrent(TestClient.online().chat, (room) => ({ ...room, failed })),
    attachments: { unsent: [] },
    act: (change: (model: ChatModel) => ChatModel) => Object.assign(chat, { model: change(chat.model) }),
    drafts: { save() {} },
    toasts: { add: jest.fn() },
  };
  return chat as unknown as Chat;
}

beforeEach(() => mockStored.clear());

test('a failed urgent reply returns to its thread, and the notice does not claim that it was never posted', () => {
  const outbox = { unsentKey: 'unsent' } as TabOutbox;
  saveUnsent(tab([{ text: 'help', target: 2, urgent: true }]), outbox);
  const next = tab();
  restoreUnsent(next, outbox);
  expect(draftsOf(next.model)).toMatchObject([{ text: 'help', thread: { root: 2 } }]);
  expect(jest.mocked(next.toasts.add).mock.calls[0]?.[0]).toContain('An urgent message may not have been sent');
});

test('a tab does not save its failed posts again after another tab has signed out and deleted them', () => {
  const [chat, outbox] = [tab([{ text: 'secret' }]), { unsentKey: 'unsent' } as TabOutbox];
  saveUnsent(chat, outbox);
  expect(JSON.stringify(mockStored.get('unsent'))).toContain('secret');
  mockStored.clear();
  saveUnsent(chat, outbox);
  expect(mockStored.size).toBe(0);
});
