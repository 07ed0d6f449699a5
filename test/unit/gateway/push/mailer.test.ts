/** What a gateway reports after its mail server has refused it, and when it offers to send mail again. */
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

/** A gateway whose checks pass, and whose first mail is refused. */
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
  /** @returns what the gateway posts for this answer, which it gets after some minutes */
  return async (minutes: number, sender: MailsAnswer['sender'], problem: string, ...mails: readonly DueMail[]) => {
    await jest.advanceTimersByTimeAsync(minutes * MINUTE_MS);
    const posted: Command[] = [];
    const session = { post: async (command: Command) => posted.push(command) && { type: 'ack' } };
    mailer.onAnswer(session as unknown as ChatSession, { sender, problem, mails, hasMailer: true } as MailsAnswer);
    await jest.advanceTimersByTimeAsync(0);
    return posted;
  };
}

test('a refused sender reports the refusal although its checks pass, until a mail is accepted', async () => {
  const hear = gateway();
  const mailed = { type: 'mailed', id: 1, ended: [], result: 'unreachable', problem: REFUSAL };
  expect(await hear(0, 'you', '', LETTER)).toEqual(
    expect.arrayContaining([mailed, { ...mailed, id: 0, result: 'refused' }]),
  );
  expect(await hear(1.5, 'you', '')).toEqual([{ type: 'send-mail', problem: REFUSAL }]);
  await hear(0, 'you', REFUSAL, LETTER);
  expect(await hear(0.6, 'you', REFUSAL)).toEqual([{ type: 'send-mail', problem: '' }]);
});

test('a refused gateway takes over from a failing successor, but not in the first two minutes', async () => {
  const hear = gateway();
  await hear(0, 'you', '', LETTER);
  expect(await hear(1.9, 'another', REFUSAL)).toEqual([]);
  expect(await hear(0.2, 'another', '')).toEqual([]);
  expect(await hear(0, 'another', REFUSAL)).toEqual([{ type: 'send-mail', problem: '' }]);
});
