/** When a gateway whose mail server refuses it offers to send mail again. */
import type { Command } from '../../../../src/chat/api/commands';
import type { ChatSession } from '../../../../src/client/session/chat-session';
import { Mailer } from '../../../../src/gateway/push/mailer';
import { Smtp } from '../../../../src/gateway/push/smtp';
import type { Logger } from '../../../../src/lib/log';
import { systemClock, systemTimers } from '../../../../src/lib/machine';
import type { DueMail, MailsAnswer } from '../../../../src/protocol/wire/pushes';
import { MailSink } from '../../../support/harness/mail-sink';
import { closeAll, closedLater } from '../../../support/harness/programs';
import { until } from '../../../support/harness/until';

afterEach(closeAll);

const LETTER: DueMail = {
  ...{ id: 1, kind: 'confirmation', to: 'bob@example.org', nick: 'bob' },
  ...{ time: 0, messages: [], ended: [], invitee: '', room: '' },
};

/** A gateway that has just been refused with this answer. Its checks run only when the test calls `check`. */
async function refusedWith(answer: string) {
  const sink = closedLater(await MailSink.start({ withoutTls: true }));
  const server = new Smtp({ ...sink.config, readPassword: () => '' });
  const checked = jest.spyOn(server, 'check');
  let onAlarm = () => {};
  const after = (_: number, act: () => void) => {
    onAlarm = act;
    return () => {};
  };
  const machine = { clock: systemClock, timers: { ...systemTimers, after } };
  const log = { info() {}, warn() {} } as unknown as Logger;
  const [baseLink, derive] = [() => 'https://chat.example.org/#', () => new Uint8Array(32)];
  const mailer = new Mailer({ server, machine, log, baseLink, derive }, () => {});
  const posted: Command[] = [];
  const session = { post: async (command: Command) => posted.push(command) && { type: 'ack' } };
  /** @returns what the gateway posts at once */
  const hear = (sender: MailsAnswer['sender'], problem: string, mails: readonly DueMail[] = []) => {
    posted.length = 0;
    mailer.onAnswer(session as unknown as ChatSession, { sender, problem, mails, hasMailer: true } as MailsAnswer);
    return [...posted];
  };
  const check = async () => {
    onAlarm();
    await checked.mock.results.at(-1)?.value;
  };
  [sink.refusal, sink.refusalText] = [554, answer];
  hear('you', '', [LETTER]);
  await until('the letter has failed', async () => mailer.busy.size === 0);
  return { hear, check };
}

const HOST_REJECTED = '5.7.1 <unknown[192.0.2.7]>: Client host rejected: Access denied';

test('a refused gateway that stays the sender reports the refusal, also after a check', async () => {
  const { hear, check } = await refusedWith(HOST_REJECTED);
  await check();
  expect(hear('you', '')).toEqual([{ type: 'send-mail', problem: expect.stringContaining('Client host rejected') }]);
});

test('a refused gateway takes over from a failing successor, but only after its next check', async () => {
  const { hear, check } = await refusedWith(HOST_REJECTED);
  expect(hear('another', 'no route')).toEqual([]);
  await check();
  expect([hear('another', ''), hear('another', 'no route')]).toEqual([[], [{ type: 'send-mail', problem: '' }]]);
});

test('a code that may not be relayed is no problem of the gateway, because a member can ask for one to any address', async () => {
  const { hear } = await refusedWith('5.7.1 <bob@example.org>: Relay access denied');
  expect(hear('you', '')).toEqual([]);
});
