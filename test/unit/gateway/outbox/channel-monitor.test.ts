/** Tests what a gateway reports after the mail server has rejected the gateway itself, and when it offers to send mail again. */

import { MINUTE_MS } from '../../../../src/chat/values/limits';
import type { Notification } from '../../../../src/gateway/channels/channel';
import { type MailServer, mailChannel } from '../../../../src/gateway/channels/mail/mail';
import { ChannelMonitor } from '../../../../src/gateway/outbox/channel-monitor';
import { createLogger } from '../../../../src/lib/log';
import { systemClock, systemTimers } from '../../../../src/lib/machine';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const REFUSAL = 'answers 554 Client host rejected';
const CODE: Notification = {
  ...{ channel: 'mail', id: 1, kind: 'code', address: 'bob@example.org', person: 2, nick: 'bob' },
  ...{ messages: [], sent: [], ended: [], pageId: '', stepId: '' },
};

/** Creates a gateway whose connection checks pass, but whose first mail is rejected by the mail server. */
function gateway() {
  const send = jest.fn<ReturnType<MailServer['send']>, []>();
  send.mockResolvedValue({ result: 'accepted', detail: '' });
  send.mockResolvedValueOnce({ result: 'unavailable', detail: REFUSAL, isGatewayRefused: true });
  const machine = { clock: { ...systemClock, monotonicMs: () => jest.now() }, timers: systemTimers };
  const channel = mailChannel({ check: async () => '', send }, () => 'https://chat.example.org/#', machine.clock);
  const monitor = new ChannelMonitor('mail', channel, { machine, log: createLogger('', 'error', () => {}) }, () => {});
  return {
    mail: async () => monitor.onOutcome(await channel.send(CODE, new AbortController().signal)),
    /** Advances the clock by `minutes`. @returns the problem with which the gateway then offers to send mail */
    async problemAfter(minutes: number) {
      await jest.advanceTimersByTimeAsync(minutes * MINUTE_MS);
      return monitor.problem;
    },
  };
}

test('after the mail server has rejected a gateway, the gateway reports the problem until a mail is accepted, even if its connection checks pass', async () => {
  const { mail, problemAfter } = gateway();
  expect(await problemAfter(0)).toBe('');
  await mail();
  expect(await problemAfter(1.5)).toBe(REFUSAL);
  await mail();
  expect(await problemAfter(0.6)).toBe('');
});

test('a gateway that the mail server has rejected offers to send mail again, but only after two minutes', async () => {
  const { mail, problemAfter } = gateway();
  await problemAfter(0);
  await mail();
  expect([await problemAfter(1.9), await problemAfter(0.2)]).toEqual([REFUSAL, '']);
});
