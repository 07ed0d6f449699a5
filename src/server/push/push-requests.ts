/**
 * Tells gateways which push notifications and mails to send, and records in the log when their recipients are active
 * (ADR 46). This file has no timers: a gateway is sent `pushes-due` when a round may have created work for it, and
 * then asks again.
 */

import { isPostedMessage } from '../../chat/api/event-kinds';
import { MailService, presentMailer, TransactionalMails } from '../../chat/features/notifications/mail-state';
import {
  ACTIVE_MS,
  type ContactMethod,
  isMailMethod,
  Pushes,
  type PushNotification,
  PushSender,
  presentSender,
  type Subscriber,
  touchedSubscribers,
} from '../../chat/features/notifications/push';
import type { Applied } from '../../chat/state/applied';
import type { Person } from '../../chat/state/people';
import { type EventRun, eventsOf, runOf } from '../../chat/values/events';
import type { PersonKey } from '../../chat/values/ids';
import { MAX_CONTACT_METHODS_OF_ONE, MINUTE_MS } from '../../chat/values/limits';
import { storedDetails } from '../../chat/values/notified';
import { DELETED_TEXT, EXPIRED_FIELDS, EXPIRED_TEXT } from '../../chat/values/retention';
import { clipped, Texts } from '../../chat/values/text';
import { addCount } from '../../lib/multimap';
import { TokenBucket } from '../../lib/rate';
import { encodeEntry } from '../../protocol/wire/batch';
import {
  type Busy,
  type DueMail,
  type DuePush,
  MAX_IN_FLIGHT,
  MAX_MAILS_IN_FLIGHT,
  type MailsAnswer,
  type MailsRequest,
  type PushesAnswer,
  type PushesRequest,
  unpackBusy,
} from '../../protocol/wire/pushes';
import { editedMessage, type Missed, readMissed } from '../../store/history/reading';
import { unlessDamaged, type Work } from '../../store/journal/file-tasks';
import type { AssignedClient } from '../state/assigned';
import type { ServerContext } from '../state/context';
import { presentViewOf } from '../state/delivery';
import { dueTransactionalMails, emptyMail, kindOf, mailedWith, mailOf } from './mails';
import { type Due, dueOf, endedNotification, escalationIn, isLost } from './next-push';
import { asPage } from './pages';
import { findNotifications, notifyingRanges } from './recipients';

/** The maximum number of pushes in one response. */
const MAX_PUSHES = 32;
/** A message's text is truncated to this many UTF-16 code units before it is handed to the gateway that sends push notifications. */
const MESSAGE_UNITS = 1000;
/** The text of a reminder's notification if its message is in a damaged file on this server. */
const UNREADABLE_TEXT = 'This message cannot be read right now.';
/** Rate limit on how often one client may record in the log that it became active or idle (`active` entries). */
const ACTIVE_PER_SECOND = 1;
const ACTIVE_AT_ONCE = 4;

type Filter = (runs: readonly EventRun[]) => readonly EventRun[];

interface Gateway {
  /** What the gateway learned from its last query: which gateway sends the pushes, and whether anybody is subscribed. */
  known: string;
  /** Whether the gateway has queried since it was last sent `pushes-due`. */
  isWaiting: boolean;
  /** The people who may have a push notification due; undefined unless this gateway is the one that sends notifications. */
  people: Set<PersonKey> | undefined;
  /** The people who may have a mail due; undefined unless this gateway is the one that sends mail. */
  mailPeople: Set<PersonKey> | undefined;
}

interface Chosen {
  readonly subscriber: Subscriber;
  readonly method: ContactMethod;
  readonly due: Exclude<Due, { readonly type: 'later' | 'paused' }>;
}

/** The data read from the store for one response to a gateway. */
export interface PushWork {
  readonly missed: Missed;
  readonly chosen: readonly Chosen[];
  readonly mails: readonly Chosen[];
  /** The messages of the chosen pushes and mails, by position. */
  readonly messages: ReadonlyMap<number, EventRun | undefined>;
  readonly againMs: number;
  readonly lookedAt: number;
}

export class PushRequests {
  private readonly gateways = new Map<AssignedClient, Gateway>();
  private readonly activities = new WeakMap<AssignedClient, TokenBucket>();
  /**
   * The people whose notifications are held back by a pause or by quiet hours. At night that may be everybody, so they
   * are rechecked once a minute and not at each query.
   */
  private readonly paused = new Set<PersonKey>();
  private checkedMinute = 0;

  constructor(private readonly context: ServerContext) {}

  /**
   * Proposes a log entry which records that a client became active or idle. Pushes are held back while a person is
   * active, so the entry is proposed only if the person has push subscriptions and the change can affect what they are
   * sent.
   */
  onActive(client: AssignedClient, on: boolean): void {
    const { chat, logClock, propose } = this.context;
    const { active, subscriptions } = chat.table(Pushes).get(client.person) ?? {};
    if (!active || !subscriptions || subscriptions.every(isMailMethod)) return;
    const isHere = active.session === client.session && active.on;
    const isRecent = Math.abs(logClock.now.time - active.at) < ACTIVE_MS / 4;
    const wasNotified = subscriptions.some(({ notifications }) => (notifications.at(-1)?.time ?? 0) > active.at);
    if (on ? isHere && isRecent && !wasNotified : !isHere) return;
    const nowMs = this.context.nowMs();
    const bucket = this.activities.get(client) ?? new TokenBucket(ACTIVE_PER_SECOND, ACTIVE_AT_ONCE, nowMs);
    this.activities.set(client, bucket);
    if (bucket.take(1, nowMs)) propose([encodeEntry({ type: 'active', session: client.session, on })]);
  }

  onApplied({ runs }: Applied): void {
    const { chat, clients, sendTo } = this.context;
    const { size } = chat.table(Pushes);
    const touched = size > 0 ? touchedSubscribers(chat) : [];
    for (const [client, gateway] of this.gateways) {
      if (clients.get(client.assignment) !== client) {
        this.gateways.delete(client);
        continue;
      }
      for (const person of touched) {
        gateway.people?.add(person);
        gateway.mailPeople?.add(person);
      }
      const hasTransactionalMails =
        gateway.mailPeople !== undefined && chat.table(TransactionalMails).changes.length > 0;
      const hasWork =
        hasTransactionalMails || (gateway.people !== undefined && size > 0 && runs.length + touched.length > 0);
      if (!gateway.isWaiting || (!hasWork && gateway.known === this.situation())) continue;
      gateway.isWaiting = false;
      sendTo(client, { type: 'pushes-due' });
    }
  }

  onQuery(client: AssignedClient, { type }: PushesRequest | MailsRequest): void {
    const { chat } = this.context;
    const isSender = presentSender(chat) === client.session;
    const isMailer = type === 'mails' && presentMailer(chat) === client.session;
    const before = this.gateways.get(client);
    const everybody = () => new Set(chat.table(Pushes).byKey.keys());
    const people = isSender ? (before?.people ?? everybody()) : undefined;
    const mailPeople = isMailer ? (before?.mailPeople ?? everybody()) : undefined;
    this.gateways.set(client, { known: this.situation(), isWaiting: true, people, mailPeople });
  }

  *read(client: AssignedClient, request: PushesRequest | MailsRequest): Work<PushWork> {
    const { chat, history, logClock, options } = this.context;
    const { after, busy } = request;
    const { people, mailPeople } = this.gateways.get(client) ?? {};
    if (people) this.recheckPaused(people, mailPeople);
    const pushes = chat.table(Pushes);
    const from = Math.max(after, chat.table(PushSender).of().position);
    const { ranges = [], scanned = 0 } = people && pushes.size > 0 ? notifyingRanges(chat, from) : {};
    const lookedAt = (people?.size ?? 0) + (mailPeople?.size ?? 0) + scanned;
    const { chosen, againMs: pushMs } = this.choose(people ?? new Set(), unpackBusy(busy));
    const { mails, mailMs } = this.chooseMails(
      mailPeople ?? new Set(),
      request.type === 'mails' ? request.mailing : [],
    );
    const nextMinuteMs = Math.ceil(MINUTE_MS - (logClock.now.time % MINUTE_MS));
    const againMs = Math.min(pushMs, mailMs, this.paused.size > 0 ? nextMinuteMs : Number.POSITIVE_INFINITY);
    const { pageEvents: events, pageBytes: bytes } = options.limits.server;
    const missed = yield* readMissed(history, ranges, from, { events, bytes });
    const messages = new Map<number, EventRun | undefined>();
    for (const { position, room, index } of [...chosen, ...mails].flatMap((one) => this.notificationsOf(one))) {
      if (messages.has(position)) continue;
      messages.set(position, yield* unlessDamaged(editedMessage(history, room, index)));
    }
    return { missed, chosen, mails, messages, againMs: missed.through < chat.position ? 0 : againMs, lookedAt };
  }

  /**
   * Builds the response to a gateway that asks for notifications to send.
   * @param shown filters out deleted content
   * @returns the response, and the number of items scanned for it, which counts against the query budget
   */
  answer(
    client: AssignedClient,
    request: PushesRequest | MailsRequest,
    work: PushWork,
    shown: Filter,
  ): { readonly answer: PushesAnswer | MailsAnswer; readonly lookedAt: number } {
    const { chat } = this.context;
    const present = presentSender(chat);
    const isSender = present === client.session && this.gateways.get(client)?.people !== undefined;
    const events = isSender ? eventsOf(shown(work.missed.events.map(runOf))) : [];
    const { notifications, through, lookedAt } = findNotifications(chat, { events, through: work.missed.through });
    const chosen = isSender ? work.chosen.filter((one) => this.stillHolds(one)) : [];
    const againMs = through < work.missed.through ? 0 : work.againMs;
    const answer: PushesAnswer = {
      type: 'pushes',
      id: request.id,
      sender: isSender ? 'you' : present === '' ? 'nobody' : 'another',
      isInUse: chat.table(Pushes).size > 0,
      notifications,
      through,
      saved: chat.table(PushSender).of().position,
      pushes: chosen.map((one) => this.pushOf(one, work.messages, shown)),
      againMs: isSender && Number.isFinite(againMs) ? againMs : undefined,
    };
    const whole = request.type === 'mails' ? { ...answer, ...this.mailsFor(client, request, work, shown) } : answer;
    return { answer: whole, lookedAt: lookedAt + work.lookedAt };
  }

  /**
   * The additional fields of the response to a gateway that can send mail. Notifications come first, and transactional
   * mails fill whatever is left of `MAX_MAILS_IN_FLIGHT`.
   */
  private mailsFor(client: AssignedClient, { type, mailing }: MailsRequest, work: PushWork, shown: Filter) {
    const { chat, logClock } = this.context;
    const mailer = presentMailer(chat);
    const service = { type, hasMailer: mailer !== '', problem: chat.table(MailService).of().problem };
    if (mailer !== client.session) return { ...service, mails: [] };
    const mails = work.mails.flatMap((one) => this.mailOf(one, work.messages, shown) ?? []);
    const free = MAX_MAILS_IN_FLIGHT - mailing.length - mails.length;
    return { ...service, mails: [...mails, ...dueTransactionalMails(chat, logClock.now.monotonicTime, mailing, free)] };
  }

  private recheckPaused(people: Set<PersonKey>, mailPeople: Set<PersonKey> | undefined): void {
    const minute = Math.floor(this.context.logClock.now.time / MINUTE_MS);
    if (minute === this.checkedMinute) return;
    this.checkedMinute = minute;
    for (const person of this.paused) {
      people.add(person);
      mailPeople?.add(person);
    }
    this.paused.clear();
  }

  private situation(): string {
    const { chat } = this.context;
    const { session, problem } = chat.table(MailService).of();
    return `${presentSender(chat)} ${chat.table(Pushes).size > 0} ${chat.cluster.version} ${session} ${problem}`;
  }

  /**
   * Rechecks a chosen notification: during the disk read, its recipient may have lost access to the room, or removed
   * the contact method.
   */
  private stillHolds({ subscriber: { person }, method, due }: Chosen): boolean {
    const { chat } = this.context;
    const subscriber = chat.table(Pushes).get(person);
    const isThere = subscriber?.subscriptions.some(({ number }) => number === method.number);
    return (
      isThere === true && !(due.type === 'message' && isLost(chat, { person, device: method.device }, due.notification))
    );
  }

  /**
   * Chooses the next pushes, round-robin among people. The number of pushes in flight per person is limited, including
   * those to push subscriptions that were since cancelled. Otherwise one person could take up the sending gateway's
   * whole capacity by subscribing again and again.
   */
  private choose(people: Set<PersonKey>, busy: Busy): { chosen: readonly Chosen[]; againMs: number } {
    const { chat, logClock } = this.context;
    const { time } = logClock.now;
    const max = Math.min(MAX_PUSHES, MAX_IN_FLIGHT - busy.size);
    const chosen: Chosen[] = [];
    const inFlight = new Map<number | undefined, number>();
    for (const person of busy.values()) addCount(inFlight, person, 1);
    let againMs = Number.POSITIVE_INFINITY;
    for (const person of [...people]) {
      // A gateway with no room for more pushes need not be told to retry at once: it queries again when a push completes.
      if (chosen.length >= max) return { chosen: chosen.slice(0, max), againMs: max > 0 ? 0 : againMs };
      const subscriber = chat.table(Pushes).get(person);
      let free = MAX_CONTACT_METHODS_OF_ONE - (inFlight.get(chat.people.get(person)?.number) ?? 0);
      let isIdle = true;
      let isChosen = false;
      for (const method of subscriber?.subscriptions ?? []) {
        const due = isMailMethod(method) ? undefined : dueOf(chat, subscriber as Subscriber, method, time);
        if (due?.type === 'paused') this.paused.add(person);
        if (!due || due.type === 'paused') continue;
        isIdle = false;
        if (busy.has(method.number)) continue;
        if (due.type === 'later') againMs = Math.min(againMs, due.afterMs);
        else if (free > 0) {
          chosen.push({ subscriber: subscriber as Subscriber, method, due });
          free -= 1;
          isChosen = true;
        }
      }
      if (isIdle || isChosen) people.delete(person);
      if (isChosen) people.add(person);
    }
    return { chosen: chosen.slice(0, max), againMs: chosen.length > max ? 0 : againMs };
  }

  /**
   * Chooses the next mails for the gateway to send. Pages (urgent notifications) and test mails come before mails
   * about unread messages. The gateway asks again whenever it finishes a mail.
   */
  private chooseMails(people: Set<PersonKey>, busy: readonly number[]): { mails: readonly Chosen[]; mailMs: number } {
    const { chat, logClock } = this.context;
    const { time } = logClock.now;
    const first: Chosen[] = [];
    const others: Chosen[] = [];
    let mailMs = Number.POSITIVE_INFINITY;
    for (const person of busy.length < MAX_MAILS_IN_FLIGHT ? people : []) {
      const subscriber = chat.table(Pushes).get(person) as Subscriber;
      const method = subscriber?.subscriptions.find(isMailMethod);
      const due = method && dueOf(chat, subscriber, method, time);
      if (due?.type === 'paused') this.paused.add(person);
      if (!method || !due || due.type === 'paused') people.delete(person);
      else if (due.type === 'later') mailMs = Math.min(mailMs, due.afterMs);
      else if (!busy.includes(method.number)) {
        const mayWait = due.type === 'message' && kindOf(chat, person, due.notification) === 'unread';
        (mayWait ? others : first).push({ subscriber, method, due });
      }
    }
    return { mails: [...first, ...others].slice(0, MAX_MAILS_IN_FLIGHT - busy.length), mailMs };
  }

  private notificationsOf({ subscriber, method, due }: Chosen): readonly PushNotification[] {
    if (due.type === 'ended') return [];
    return isMailMethod(method)
      ? mailedWith(this.context.chat, subscriber.person, method, due.notification)
      : [due.notification];
  }

  private mailOf(chosen: Chosen, messages: PushWork['messages'], shown: Filter): DueMail | undefined {
    const { chat } = this.context;
    const { subscriber, method, due } = chosen;
    if (!this.stillHolds(chosen)) return undefined;
    if (due.type === 'ended')
      return emptyMail(
        chat,
        subscriber.person,
        method,
        due.notifications.map(({ position }) => position),
      );
    return mailOf(chat, subscriber.person, method, this.notificationsOf(chosen), (one) =>
      messageOf(chat, one, messages, shown),
    );
  }

  private pushOf({ subscriber, method, due }: Chosen, messages: PushWork['messages'], shown: Filter): DuePush {
    const { chat } = this.context;
    const { number, endpoint, p256dh, auth, form } = method as ContactMethod & Pick<DuePush, 'form'>;
    const { person } = subscriber;
    const { number: owner, nick } = chat.people.get(person) as Person;
    const push = { subscription: number, endpoint, p256dh, auth, form, person: owner, nick };
    if (due.type === 'ended') return { ...push, message: [], ended: due.notifications };
    const standIn = () => reminderStandIn(chat, due.notification, messages, shown);
    const run = messageOf(chat, due.notification, messages, shown) ?? standIn();
    const ended = [endedNotification(chat, subscriber, due.notification, 'quietly')];
    if (!run) return { ...push, message: [], ended };
    const { isReminder, time } = due.notification;
    // Give pages and reminders the notification's own time. The time is part of the notification's ID, and a browser
    // shows each ID only once, so a repeated page would otherwise not appear.
    const isUrgentPage = escalationIn(chat, person, due.notification) !== undefined;
    const timed = { ...withUrgency(run, isUrgentPage), ...((isReminder || isUrgentPage) && { time }) };
    // The gateway reports a push as shown by giving the position of its message. A notification caused by an edit has
    // the edit's later position, so that report would never match it. Mark such a notification as ended with this push
    // instead.
    return {
      ...push,
      ...(isReminder && { isReminder }),
      message: [presentViewOf(timed, person, chat)],
      ended: run.position < due.notification.position ? ended : [],
    };
  }
}

/** The message of a notification, with its text truncated; undefined if it is gone or unreadable. */
function messageOf(
  chat: ServerContext['chat'],
  { position }: PushNotification,
  messages: PushWork['messages'],
  shown: Filter,
): EventRun | undefined {
  const stored = messages.get(position);
  const run = stored && shown([stored])[0];
  if (!run || run.position > position || !isPostedMessage(run) || run.kind === 'deleted') return undefined;
  const page = asPage(chat, run);
  return { ...page, texts: Texts.of([clipped(page.texts.at(0), MESSAGE_UNITS)]) };
}

/**
 * A placeholder for a reminder's message that has expired, was deleted or cannot be read. The reminder is still pushed,
 * with a text that says why the message is missing.
 */
function reminderStandIn(
  chat: ServerContext['chat'],
  notification: PushNotification,
  messages: PushWork['messages'],
  shown: Filter,
): EventRun | undefined {
  const { room, index, position, isReminder } = notification;
  if (!isReminder) return undefined;
  const stored = messages.get(position);
  const isDeleted = stored && shown([stored])[0]?.kind === 'deleted';
  const text = !chat.keeps(notification) ? EXPIRED_TEXT : isDeleted ? DELETED_TEXT : UNREADABLE_TEXT;
  return { ...EXPIRED_FIELDS, kind: 'message', room, index, position, texts: Texts.of([text]) };
}

/**
 * Sets the `urgent` flag of a pushed message if the message pages this recipient, and clears it otherwise, because the
 * flag makes the device ring. The flag stored with the message is not enough: an alert may page somebody long after it
 * was posted.
 */
function withUrgency(run: EventRun, isUrgentPage: boolean): EventRun {
  const { urgent = false, ...others } = storedDetails(run);
  return urgent === isUrgentPage
    ? run
    : { ...run, details: JSON.stringify({ ...others, urgent: isUrgentPage || undefined }) };
}
