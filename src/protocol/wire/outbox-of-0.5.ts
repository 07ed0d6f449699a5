/**
 * The polls, answers and reports with which 0.5.0 sends pushes and mails, and their translation from and to those of
 * outbox.ts. A server needs them for a gateway of 0.5.0, and a gateway needs them until all servers are upgraded. Delete this
 * file when 0.5.0 is no longer supported (ADR 26).
 */

import type { Command, CommandOf } from '../../chat/api/commands';
import { Address, MAX_NOTIFICATIONS } from '../../chat/features/outbox/contact-methods';
import { storedDetails } from '../../chat/values/notified';
import { CHANNELS, type NotificationKind, PUSH_KEYS } from '../../chat/values/outbox';
import { bytes, count, flag, listOf, type Of, oneOf, optional, record, text, typed } from '../../lib/schema';
import { WireRuns } from './events';
import {
  type ChannelStatus,
  type DueNotification,
  EndedNotification,
  type InFlight,
  type OutboxAnswer,
  type OutboxRequest,
  SCAN,
  Sender,
  statusOf,
} from './outbox';

/** `busy` holds two numbers for each push in flight: that of its contact method, and that of its person. */
const POLL = { id: count, after: count, busy: bytes };
const NUMBER_BYTES = 8;

export const PushesRequest = typed('pushes', POLL);
export type PushesRequest = Of<typeof PushesRequest>;

/** The poll of a gateway that has a mail server. `mailing` has the IDs of its mails in flight. */
export const MailsRequest = typed('mails', { ...POLL, mailing: listOf(count, CHANNELS.mail.maxInFlight) });
export type MailsRequest = Of<typeof MailsRequest>;

const DuePush = record({
  subscription: count,
  endpoint: Address,
  ...PUSH_KEYS,
  person: count,
  nick: text,
  message: WireRuns,
  ended: listOf(EndedNotification, MAX_NOTIFICATIONS),
  isReminder: optional(flag),
});
type DuePush = Of<typeof DuePush>;

/** `time` is that of a page's step. `ended` has the positions of the queued notifications that the mail includes. */
const DueMail = record({
  id: count,
  kind: oneOf(['call', 'unread', 'test', 'confirmation', 'invitation']),
  to: text,
  nick: text,
  time: count,
  messages: WireRuns,
  ended: listOf(count, MAX_NOTIFICATIONS),
  invitee: text,
  room: text,
});
type DueMail = Of<typeof DueMail>;

const ANSWER = { id: count, sender: Sender, ...SCAN, pushes: listOf(DuePush), againMs: optional(count) };
export const PushesAnswer = typed('pushes', ANSWER);
export type PushesAnswer = Of<typeof PushesAnswer>;

export const MailsAnswer = typed('mails', { ...ANSWER, hasMailer: flag, problem: text, mails: listOf(DueMail) });
export type MailsAnswer = Of<typeof MailsAnswer>;

const MAIL_KINDS = {
  call: 'page',
  unread: 'message',
  test: 'test',
  confirmation: 'code',
  invitation: 'invitation',
} as const;

// ---- For a server -------------------------------------------------------------------------------------------------

export function upgradeRequest(request: PushesRequest | MailsRequest): OutboxRequest {
  const { id, after, busy } = request;
  const view = new DataView(busy.buffer, busy.byteOffset, busy.length);
  const numberAt = (at: number) => view.getFloat64(NUMBER_BYTES * at);
  const length = Math.min(CHANNELS['web-push'].maxInFlight, Math.floor(busy.length / (2 * NUMBER_BYTES)));
  const pushes = Array.from(
    { length },
    (_, at): InFlight => ({ channel: 'web-push', id: numberAt(2 * at), person: numberAt(2 * at + 1) }),
  );
  if (request.type === 'pushes') return { type: 'outbox', id, after, channels: ['web-push'], inFlight: pushes };
  const mails = request.mailing.map((one): InFlight => ({ channel: 'mail', id: one, person: 0 }));
  return { type: 'outbox', id, after, channels: ['web-push', 'mail'], inFlight: [...pushes, ...mails] };
}

export function downgradeAnswer(answer: OutboxAnswer, type: 'pushes' | 'mails'): PushesAnswer | MailsAnswer {
  const { channels, due, obsolete, receipts, ...scan } = answer;
  const pushes = due.flatMap(({ id, kind, address, keys, person, nick, messages, ended }): DuePush[] => {
    const isReminder = kind === 'reminder' || undefined;
    return keys
      ? [{ subscription: id, endpoint: address, ...keys, person, nick, message: messages, ended, isReminder }]
      : [];
  });
  const common = { ...scan, sender: statusOf(answer, 'web-push').sender, pushes };
  if (type === 'pushes') return { ...common, type };
  const { sender, problem } = statusOf(answer, 'mail');
  const mails = due.filter(({ channel }) => channel === 'mail').map(downgradeMail);
  return { ...common, type, hasMailer: sender !== 'nobody', problem, mails };
}

function downgradeMail({ id, kind, address, nick, messages, sent, ended, invitation }: DueNotification): DueMail {
  const words = Object.keys(MAIL_KINDS) as readonly DueMail['kind'][];
  return {
    id,
    kind: words.find((word) => MAIL_KINDS[word] === kind) ?? 'unread',
    to: address,
    nick,
    time: sent[0]?.time ?? 0,
    messages,
    ended: [...new Set([...sent, ...ended].map(({ position }) => position))],
    invitee: invitation?.nick ?? '',
    room: invitation?.room ?? '',
  };
}

// ---- For a gateway ------------------------------------------------------------------------------------------------

export function downgradeRequest({ after, channels, inFlight }: Omit<OutboxRequest, 'id'>) {
  const pushes = inFlight.filter(({ channel }) => channel === 'web-push');
  const view = new DataView(new ArrayBuffer(2 * NUMBER_BYTES * pushes.length));
  const numbers = pushes.flatMap(({ id, person }) => [id, person]);
  for (const [at, number] of numbers.entries()) view.setFloat64(NUMBER_BYTES * at, number);
  const poll = { type: 'pushes', after, busy: new Uint8Array(view.buffer) } as const;
  const mailing = inFlight.filter(({ channel }) => channel === 'mail').map(({ id }) => id);
  return channels.includes('mail') ? ({ ...poll, type: 'mails', mailing } as const) : poll;
}

export function upgradeAnswer(answer: PushesAnswer | MailsAnswer): OutboxAnswer {
  const { id, sender, isInUse, notifications, through, saved, againMs } = answer;
  const scan = {
    type: 'outbox',
    id,
    isInUse,
    notifications,
    through,
    saved,
    againMs,
    obsolete: [],
    receipts: [],
  } as const;
  const ofPushes = { channel: 'web-push', sender, problem: '' } as const;
  const pushes = answer.pushes.map(upgradePush);
  if (answer.type === 'pushes') return { ...scan, channels: [ofPushes], due: pushes };
  const ofMail = { channel: 'mail', sender: answer.hasMailer ? sender : 'nobody', problem: answer.problem } as const;
  return { ...scan, channels: [ofPushes, ofMail], due: [...pushes, ...answer.mails.map(upgradeMail)] };
}

/**
 * Whether a gateway should send `send-mail`: because nobody sends mail, because its own problem as the sender has changed, or
 * to take over from a gateway whose mail server fails.
 * @param own why this gateway cannot use its mail server, or ''
 */
export function shouldSendMail({ sender, problem }: ChannelStatus, own: string): boolean {
  return sender === 'nobody' || (own !== problem && (sender === 'you' || own === ''));
}

function upgradePush(push: DuePush): DueNotification {
  const { subscription: id, endpoint: address, p256dh, auth, form, person, nick, message: messages, ended } = push;
  const [run] = messages;
  const ofMessage: NotificationKind = run && storedDetails(run).urgent ? 'page' : 'message';
  const kind = !run ? 'dismissal' : push.isReminder ? 'reminder' : ofMessage;
  const sent = messages.map(({ position, time }) => ({ position, time }));
  return { channel: 'web-push', id, kind, address, keys: { p256dh, auth, form }, person, nick, messages, sent, ended };
}

function upgradeMail({ id, kind, to: address, nick, time, messages, ended, invitee, room }: DueMail): DueNotification {
  const sent = ended.map((position) => ({ position, time }));
  const invitation = kind === 'invitation' ? { nick: invitee, room } : undefined;
  return {
    channel: 'mail',
    id,
    kind: MAIL_KINDS[kind],
    address,
    person: 0,
    nick,
    messages,
    sent,
    ended: [],
    invitation,
  };
}

const MAIL_RESULTS = {
  accepted: 'accepted',
  skipped: 'skipped',
  rejected: 'refused',
  ended: 'refused',
  retry: 'deferred',
  unavailable: 'unreachable',
} as const;

/** @param kind that of the notification whose attempt is reported */
export function downgradeReport(report: CommandOf<'report-attempt'>, kind: NotificationKind): Command {
  const { channel, id, result, detail, sent } = report;
  const time = kind === 'page' ? sent[0]?.time : undefined;
  const ended = report.ended.map(({ position }) => position);
  const all = [...new Set([...sent.map(({ position }) => position), ...ended])];
  if (channel === 'mail') {
    const problem = result === 'accepted' ? '' : detail;
    return { type: 'mailed', id, result: MAIL_RESULTS[result], problem, ended: all, time };
  }
  const outcomes = {
    accepted: { result: 'done', shown: sent[0]?.position ?? 0, ended },
    skipped: { result: 'done', shown: 0, ended: all },
    rejected: { result: 'done', shown: 0, ended: all },
    ended: { result: 'gone', shown: 0, ended: [] },
    retry: { result: 'failed', shown: 0, ended: [] },
    unavailable: { result: 'failed', shown: 0, ended: [] },
  } as const;
  const pushed = { subscription: id, ...outcomes[result] };
  return time === undefined ? { type: 'pushed', ...pushed } : { type: 'pushed-call', ...pushed, time };
}
