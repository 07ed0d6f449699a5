/** Tests when a gateway makes, gives up and reports its attempts, against a server that the test scripts. */
import type { Command } from '../../../../src/chat/api/commands';
import { hashOfCode } from '../../../../src/chat/values/codes';
import { runOf } from '../../../../src/chat/values/events';
import type { Client } from '../../../../src/client/session/client';
import type { ClientEvent } from '../../../../src/client/session/events';
import type { Channel, Notification, Outcome } from '../../../../src/gateway/channels/channel';
import { OutboxSender } from '../../../../src/gateway/outbox/sender';
import { createLogger } from '../../../../src/lib/log';
import { systemTimers } from '../../../../src/lib/machine';
import type { DueNotification, OutboxAnswer, OutboxRequest } from '../../../../src/protocol/wire/outbox';
import { ALICE } from '../../chat/world';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const REFERENCE = { method: 7, room: 1, index: 3, revision: 0 };
const MESSAGE = {
  kind: 'message',
  position: 40,
  round: 1,
  time: 5,
  index: 3,
  session: ALICE,
  author: 7,
  seq: 1,
} as const;
const PAGE: DueNotification = {
  ...{ channel: 'pushover', id: 7, kind: 'page', address: 'key', person: 2, nick: 'bob' },
  messages: [runOf({ ...MESSAGE, room: 'ops', nick: 'ann', text: 'wake up' })],
  sent: [{ position: 40, time: 5 }],
  ended: [],
  page: { ...REFERENCE, log: '', isTrusted: true, isTest: false, needsCode: false, reason: '', since: '', others: '' },
};
const ACCEPTED: Outcome = { result: 'accepted', detail: '' };
const pass = (ms: number) => jest.advanceTimersByTimeAsync(ms);

/** A gateway whose channels all hang until the test ends their attempts, or until they are aborted. */
class Gateway {
  readonly commands: Command[] = [];
  readonly attempts: { notification: Notification; signal: AbortSignal; end(outcome: Outcome): void }[] = [];
  readonly isAcknowledged = jest.fn(async (_: string) => false);
  /** The poll that the server has not answered yet. */
  poll: { request: OutboxRequest; reply(answer: object): void } | undefined;
  /** By how much the clocks have run ahead of the timers, as they do while a process is frozen. */
  frozenMs = 0;
  isLowOnQuota = false;
  onPushesDue = (_isPage: boolean) => {};

  constructor() {
    const channel: Channel = {
      isAcknowledged: this.isAcknowledged,
      isLowOnQuota: () => this.isLowOnQuota,
      send: (notification, signal) =>
        new Promise((end) => {
          this.attempts.push({ notification, signal, end });
          signal.addEventListener('abort', () => end({ result: 'unavailable', detail: 'aborted' }));
        }),
    };
    const now = () => jest.now() + this.frozenMs;
    new OutboxSender({
      connect: ({ onEvent, onPushesDue }) => {
        this.onPushesDue = onPushesDue;
        const queryQuietly = (request: OutboxRequest, reply: () => void) => {
          this.poll = { request, reply };
        };
        const post = (command: Command, id: string) => {
          this.commands.push(command);
          onEvent({ type: 'ack', id } as ClientEvent);
        };
        return { queryQuietly, post } as unknown as Client;
      },
      vapid: '',
      channels: { 'web-push': channel, mail: channel, pushover: channel },
      derive: () => new Uint8Array(32),
      chatUrl: () => 'https://chat.example.org/team/',
      pageLinkOf: () => 'ack/TOKEN',
      machine: { clock: { monotonicMs: now, wallMs: now }, timers: systemTimers },
      log: createLogger('gateway', 'error', () => {}),
    });
  }

  /** Makes the gateway poll. @returns its request */
  async polls(): Promise<OutboxRequest | undefined> {
    this.onPushesDue(false);
    await pass(100);
    return this.poll?.request;
  }

  async replies(answer: object): Promise<void> {
    const { poll } = this;
    this.poll = undefined;
    poll?.reply(answer);
    await pass(0);
  }

  async isTold(more: Partial<OutboxAnswer>): Promise<void> {
    await this.polls();
    await this.replies(answerWith(more));
  }
}

function answerWith(more: Partial<OutboxAnswer>): OutboxAnswer {
  const names = ['web-push', 'mail', 'pushover'] as const;
  const channels = names.map((channel) => ({ channel, sender: 'you', problem: '', offered: '' }) as const);
  const scan = { isInUse: true, notifications: [], through: 0, saved: 0 };
  return { type: 'outbox', id: 1, channels, ...scan, due: [], obsolete: [], receipts: [], ...more };
}

test('right after a poll, the next one waits for more events to gather, unless a page is due', async () => {
  const gateway = new Gateway();
  await gateway.isTold({});
  const pollsAtOnce = async (isPage: boolean) => {
    gateway.onPushesDue(isPage);
    await pass(1);
    const hasPolled = gateway.poll !== undefined;
    await gateway.replies(answerWith({}));
    return hasPolled;
  };
  expect([await pollsAtOnce(false), await pollsAtOnce(false), await pollsAtOnce(true)]).toEqual([true, false, true]);
});

test("a page is sent with its link below the chat's URL, and its receipt is reported", async () => {
  const gateway = new Gateway();
  await gateway.isTold({ due: [PAGE] });
  expect(gateway.attempts[0]?.notification.page?.acknowledgeUrl).toBe('https://chat.example.org/team/ack/TOKEN');
  gateway.attempts[0]?.end({ ...ACCEPTED, receipt: 'r1' });
  await pass(0);
  expect(gateway.commands).toMatchObject([
    { type: 'report-attempt', sent: PAGE.sent, receipt: { ...REFERENCE, receipt: 'r1' } },
  ]);
});

test('an attempt whose page was acknowledged meanwhile is aborted, and does not count as a failure of the service', async () => {
  const gateway = new Gateway();
  await gateway.isTold({ due: [PAGE] });
  expect((await gateway.polls())?.inFlight).toMatchObject([{ id: 7, page: 40 }]);
  await gateway.isTold({ obsolete: [7] });
  expect([gateway.attempts[0]?.signal.aborted, gateway.commands]).toMatchObject([
    true,
    [{ result: 'skipped', sent: [], aborted: { position: 40 } }],
  ]);
  expect(await gateway.polls()).toMatchObject({ inFlight: [], channels: expect.arrayContaining(['pushover']) });
});

test('a gateway that was frozen sends nothing from the answer that has waited for it, and polls again', async () => {
  const gateway = new Gateway();
  await gateway.polls();
  gateway.frozenMs = 20_000;
  await gateway.replies(answerWith({ due: [PAGE] }));
  await pass(100);
  expect([gateway.attempts, gateway.poll?.request.type]).toEqual([[], 'outbox']);
});

test('a gateway sends what is due even if the server has taken long to answer', async () => {
  const gateway = new Gateway();
  await gateway.polls();
  await pass(20_000);
  await gateway.replies(answerWith({ due: [PAGE] }));
  expect(gateway.attempts).toHaveLength(1);
});

test('a gateway that was frozen aborts the page that it was sending, but waits for a service that is only slow', async () => {
  const gateway = new Gateway();
  await gateway.isTold({ due: [PAGE] });
  await pass(9000);
  expect(gateway.attempts[0]?.signal.aborted).toBe(false);
  gateway.frozenMs = 20_000;
  await pass(500);
  expect(gateway.attempts[0]?.signal.aborted).toBe(true);
});

test('a channel whose service is unavailable pauses for five seconds and reports its problem, while the others go on', async () => {
  const gateway = new Gateway();
  await gateway.isTold({ due: [PAGE] });
  gateway.attempts[0]?.end({ result: 'unavailable', detail: 'answers 429' });
  expect((await gateway.polls())?.channels).toEqual(['web-push', 'mail']);
  await gateway.replies(answerWith({}));
  expect(gateway.commands.at(-1)).toEqual({ type: 'offer-channel', channel: 'pushover', problem: 'answers 429' });
  await pass(100);
  await gateway.replies(answerWith({}));
  await pass(5000);
  expect(gateway.poll?.request.channels).toContain('pushover');
});

test("a pager's failed test does not make the gateway give up the channel, because any member can cause one", async () => {
  const gateway = new Gateway();
  await gateway.isTold({ due: [{ ...PAGE, kind: 'test' }] });
  gateway.attempts[0]?.end({ result: 'unavailable', detail: 'answers 500' });
  await gateway.isTold({});
  expect(gateway.commands).not.toContainEqual({ type: 'offer-channel', channel: 'pushover', problem: 'answers 500' });
});

test("a receipt is asked about every five seconds, and an acknowledgement in the service's app is submitted once", async () => {
  const gateway = new Gateway();
  await gateway.isTold({ receipts: [{ channel: 'pushover', ...REFERENCE, receipt: 'r1' }] });
  await pass(14_000);
  expect([gateway.isAcknowledged.mock.calls, gateway.commands]).toEqual([[['r1'], ['r1']], []]);
  gateway.isAcknowledged.mockResolvedValue(true);
  await pass(60_000);
  expect([gateway.isAcknowledged.mock.calls.length, gateway.commands]).toEqual([
    3,
    [{ type: 'acknowledge-page', ...REFERENCE, inApp: true }],
  ]);
});

test("the rest of a service's quota goes only to the pages of trusted webhooks", async () => {
  const gateway = new Gateway();
  gateway.isLowOnQuota = true;
  await gateway.isTold({ due: [PAGE, { ...PAGE, id: 8, page: { ...PAGE.page!, isTrusted: false } }] });
  expect(gateway.attempts.map(({ notification }) => notification.id)).toEqual([7]);
  expect(gateway.commands).toMatchObject([{ id: 8, result: 'skipped', detail: expect.stringContaining('quota') }]);
});

test("a new pager's test page has a code of nine digits, of which the log gets only the hash, before the page is sent", async () => {
  const gateway = new Gateway();
  await gateway.isTold({ due: [{ ...PAGE, kind: 'test', page: { ...PAGE.page!, isTest: true, needsCode: true } }] });
  const { code = '', page } = gateway.attempts[0]?.notification ?? {};
  expect([code, page?.title]).toEqual([
    expect.stringMatching(/^\d{3} \d{3} \d{3}$/),
    `Test page for bob, code ${code}`,
  ]);
  expect(gateway.commands).toContainEqual({ type: 'pager-code', id: PAGE.id, hash: hashOfCode(code) });
});
