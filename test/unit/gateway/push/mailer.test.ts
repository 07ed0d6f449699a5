/** Tests what a gateway reports after the mail server has rejected the gateway itself, and when it offers to send mail again. */
import type { Command } from '../../../../src/chat/api/commands';
import { MINUTE_MS } from '../../../../src/chat/values/limits';
import type { ChatSession } from '../../../../src/client/session/chat-session';
import { Mailer, type MailServer } from '../../../../src/gateway/push/mailer';
import type { Logger } from '../../../../src/lib/log';
import { systemClock, systemTimers } from '../../../../src/lib/machine';
import type { DueMail, MailsAnswer } from '../../../../src/protocol/wire/pushes';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const REFUSAL = 'answers 554 Client host rejected';
const LETTER: DueMail = {
  ...{ id: 1, kind: 'confirmation', to: 'bob@example.org', nick: 'bob' },
  ...{ time: 0, messages: [], ended: [], invitee: '', room: '' },
};

/** Creates a gateway whose connection checks pass, but whose first mail is rejected by the mail server. */
function gateway() {
  const send = jest.fn<ReturnType<MailServer['send']>, []>();
  send.mockResolvedValue({ result: 'accepted', problem: '' });
  send.mockResolvedValueOnce({ result: 'unreachable', problem: REFUSAL, isGatewayRefused: true });
  const options = {
    server: { check: async () => '', send },
    machine: { clock: { ...systemClock, monotonicMs: () => jest.now() }, timers: systemTimers },
    log: { info() {}, warn() {} } as unknown as Logger,
    baseLink: () => 'https://chat.example.org/#',
    derive: () => new Uint8Array(32),
  };
  const mailer = new Mailer(options, () => {});
  /** Advances the clock by `minutes`, and gives the gateway a poll response. @returns the commands that the gateway submits */
  return async (minutes: number, sender: MailsAnswer['sender'], problem: string, ...mails: readonly DueMail[]) => {
    await jest.advanceTimersByTimeAsync(minutes * MINUTE_MS);
    const posted: Command[] = [];
    const session = { post: async (command: Command) => posted.push(command) && { type: 'ack' } };
    mailer.onAnswer(session as unknown as ChatSession, { sender, problem, mails, hasMailer: true } as MailsAnswer);
    await jest.advanceTimersByTimeAsync(0);
    return posted;
  };
}

test('after the mail server has rejected a gateway, the gateway reports the problem until a mail is accepted, even if its connection checks pass', async () => {
  const hear = gateway();
  const mailed = { type: 'mailed', id: 1, ended: [], result: 'unreachable', problem: REFUSAL };
  expect(await hear(0, 'you', '', LETTER)).toEqual(
    expect.arrayContaining([mailed, { ...mailed, id: 0, result: 'refused' }]),
  );
  expect(await hear(1.5, 'you', '')).toEqual([{ type: 'send-mail', problem: REFUSAL }]);
  await hear(0, 'you', REFUSAL, LETTER);
  expect(await hear(0.6, 'you', REFUSAL)).toEqual([{ type: 'send-mail', problem: '' }]);
});

test('a gateway that the mail server has rejected offers to send mail again if the gateway that took over fails too, but only after two minutes', async () => {
  const hear = gateway();
  await hear(0, 'you', '', LETTER);
  expect(await hear(1.9, 'another', REFUSAL)).toEqual([]);
  expect(await hear(0.2, 'another', '')).toEqual([]);
  expect(await hear(0, 'another', REFUSAL)).toEqual([{ type: 'send-mail', problem: '' }]);
});
