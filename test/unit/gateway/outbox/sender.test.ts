/** How the gateway that sends notifications advances through the log. */
import type { Command } from '../../../../src/chat/api/commands';
import type { Client } from '../../../../src/client/session/client';
import type { ClientEvent } from '../../../../src/client/session/events';
import { OutboxSender, type SenderOptions } from '../../../../src/gateway/outbox/sender';
import { createLogger } from '../../../../src/lib/log';
import { systemClock, systemTimers } from '../../../../src/lib/machine';
import type { OutboxAnswer, OutboxRequest } from '../../../../src/protocol/wire/outbox';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** The log has two messages that notify somebody, and ends with the second. */
const POSITIONS = [5, 7];

test('a notification that was not committed is proposed again, before the sender saves its log position', async () => {
  const committed: string[] = [];
  let hasRefused = false;
  let emit = (_: ClientEvent) => {};
  const client = {
    queryQuietly({ after }: OutboxRequest, onAnswer: (answer: OutboxAnswer) => void) {
      const message = { room: 'lobby', index: 1, time: 0, isDeleted: false, to: [1] };
      const notifications = POSITIONS.filter((one) => one > after).map((position) => ({ ...message, position }));
      onAnswer({
        type: 'outbox',
        id: 1,
        channels: [{ channel: 'web-push', sender: 'you', problem: '' }],
        isInUse: true,
        notifications,
        through: 7,
        saved: 0,
        due: [],
        obsolete: [],
        receipts: [],
      });
    },
    // The second notification is refused once, as when another gateway has briefly taken over.
    post({ type, position }: Extract<Command, { type: 'add-notification' | 'send-pushes' }>, id: string) {
      const isRefused = type === 'add-notification' && position === 7 && !hasRefused;
      if (isRefused) hasRefused = true;
      else committed.push(`${type} ${position}`);
      emit({ type: isRefused ? 'error' : 'ack', id } as ClientEvent);
    },
  };
  const connect: SenderOptions['connect'] = ({ onEvent }) => {
    emit = onEvent;
    return client as unknown as Client;
  };
  new OutboxSender({
    connect,
    vapid: '',
    channels: { 'web-push': { send: async () => ({ result: 'accepted', detail: '' }) } },
    derive: () => new Uint8Array(32),
    chatUrl: () => 'https://chat.example/',
    pageLinkOf: () => 'ack',
    machine: { clock: { ...systemClock, monotonicMs: () => jest.now() }, timers: systemTimers },
    log: createLogger('gateway', 'error', () => {}),
  });
  emit({ type: 'welcome' } as ClientEvent);
  await jest.advanceTimersByTimeAsync(1000);
  expect(committed).toEqual(['add-notification 5', 'add-notification 5', 'add-notification 7', 'send-pushes 7']);
});
