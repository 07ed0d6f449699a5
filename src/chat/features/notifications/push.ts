/**
 * Contact methods and their queues of notifications (ADR 46). A contact method is a device's Web Push subscription, or
 * an e-mail address (ADR 82). One gateway at a time, the sender, delivers the notifications and reports the results.
 *
 * The replicated state holds the contact methods, their pending notifications, each person's last activity, and which
 * gateway is the sender, so that another gateway can take over. It holds no message text. Which messages notify whom is
 * computed outside the state machine (server/push).
 */

import { backoff } from '../../../lib/backoff';
import { count, flag, listOf, type Of, oneOf, record, text, textTo, typed, type ValuesOf } from '../../../lib/schema';
import type { Application, Request } from '../../rules/application';
import { escalationOf, UrgentMessages } from '../../rules/escalations';
import { command, feature, gatewayCommand, isGatewaySession, query, type Result } from '../../rules/feature';
import { isTest, recordTest } from '../../rules/notification-tests';
import { trustedGroupOf } from '../../rules/paging-rights';
import { isSecurityNoticeOn, SecurityNotices, securityNoticesOn } from '../../rules/security-notices';
import { PagingCards } from '../../state/paging';
import { isBot, People } from '../../state/people';
import { conversationKey } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { type MessageId, singleRow, table } from '../../state/table';
import { VERSION_0_5 } from '../../values/cluster';
import { NOTICE_SENDER, PersonKey, SessionId } from '../../values/ids';
import { MAX_CONTACT_METHODS_OF_ONE } from '../../values/limits';
import { refuse } from '../../values/refusals';
import { Settings } from '../settings/settings';

/** The maximum length of a push service's endpoint URL. */
const MAX_ENDPOINT_UNITS = 1024;
/**
 * How many notifications one contact method keeps that are waiting to be sent, or to be dismissed from the device's
 * screen.
 */
export const MAX_NOTIFICATIONS = 32;
/** The maximum number of contact methods that one command may add a notification to. This bounds the command's work. */
export const MAX_NOTIFIED = 256;

/** A Web Push subscription's endpoint, encryption keys and payload format. */
export const DESTINATION = {
  endpoint: textTo(MAX_ENDPOINT_UNITS),
  /** The keys of RFC 8291, in base64url. */
  p256dh: textTo(87),
  auth: textTo(22),
  /** The payload format: for the web app, for an IRC client, or for an IRC client that supports message deletion (REDACT). */
  form: oneOf(['web', 'irc', 'irc-redact']),
};

/** Identifies a message that notifies somebody. `room`: the room's key. */
export const NOTIFIED_MESSAGE = { room: textTo(1024), index: count, position: count, time: count };
type NotifiedMessage = ValuesOf<typeof NOTIFIED_MESSAGE>;
/**
 * A notification to add, or with `isDeleted` to withdraw because its message was deleted. `to` has the numbers of the
 * contact methods.
 */
export const NEW_NOTIFICATION = { ...NOTIFIED_MESSAGE, isDeleted: flag, to: listOf(count, MAX_NOTIFIED) };

// ---- State --------------------------------------------------------------------------------------------------------

/** The maximum number of push contact methods in the cluster. Admins may exceed it. */
export const MAX_CONTACT_METHODS = 10_000;
/** How many notifications from one room a contact method keeps, the newest ones. */
export const MAX_NOTIFICATIONS_OF_ROOM = 8;
/** A person counts as active for this long after interacting with a device. */
export const ACTIVE_MS = 2 * 60_000;
/** The initial backoff after a failed push. It doubles with each further failure. */
const FIRST_RETRY_MS = 2000;
export const MAX_RETRY_MS = 10 * 60_000;
/** The longest backoff while an urgent message waits to be pushed. */
const MAX_URGENT_RETRY_MS = 30_000;
/**
 * After this many consecutive failures, which take about a day, a contact method's pending notifications are dropped.
 */
const MAX_FAILURES = 150;

const ENDPOINT = /^https:\/\/[!-~]+$/;
const P256DH = /^B[\w-]{86}$/;
const AUTH = /^[\w-]{22}$/;

const PushNotification = record({ ...NOTIFIED_MESSAGE, isShown: flag, isDeleted: flag, isReminder: flag });
export type PushNotification = Of<typeof PushNotification>;

const ContactMethod = record({
  number: count,
  device: PersonKey,
  ...DESTINATION,
  /**
   * The kind of contact method. For `mail` (ADR 82), `endpoint` is the e-mail address, the encryption keys are empty, and
   * `device` is a placeholder key that no credential can have.
   */
  form: oneOf(['web', 'irc', 'irc-redact', 'mail']),
  /**
   * The position of the last message queued for this contact method. It prevents duplicates when a new gateway rereads
   * the log.
   */
  through: count,
  /** The number of consecutive failed pushes. */
  failures: count,
  /** When to retry a failed push, by the log's wall-clock time. */
  retryAt: count,
  /** The pending notifications, in log order. */
  notifications: listOf(PushNotification, MAX_NOTIFICATIONS),
});
export type ContactMethod = Of<typeof ContactMethod>;

export function isMailMethod({ form }: ContactMethod): boolean {
  return form === 'mail';
}

export const Subscriber = record({
  person: PersonKey,
  /** On which device the person was last active, and when by the log's clock. `on` becomes false when they stop using that device. */
  active: record({ session: textTo(16), device: textTo(43), at: count, on: flag }),
  subscriptions: listOf(ContactMethod, MAX_CONTACT_METHODS_OF_ONE + 1),
});
export type Subscriber = Of<typeof Subscriber>;

/**
 * The gateway that currently sends the push notifications. `vapid` is its public signing key. It has queued the
 * notifications for all messages up to the log position `position`.
 */
export const PushSender = singleRow('pushSender', record({ session: textTo(16), vapid: textTo(87), position: count }), {
  session: '',
  vapid: '',
  position: 0,
});

const NEVER_ACTIVE: Subscriber['active'] = { session: '', device: '', at: 0, on: false };

/** The people who have at least one contact method. */
export const Pushes = table('subscribers', {
  row: Subscriber,
  key: ({ person }) => person,
  indexes: { subscription: ({ subscriptions }) => subscriptions.map(({ number }) => number) },
  unique: ['subscription'],
  cost: ({ subscriptions }) => subscriptions.filter((one) => !isMailMethod(one)).length,
  bounds: (limits) => ({ rows: Math.max(MAX_CONTACT_METHODS, limits.people) }),
  deleteOn: { personForgotten: ['key'] },
});

/** Returns the updated contact method, or undefined to remove it. */
type Update = (method: ContactMethod) => ContactMethod | undefined;

function updateContactMethods(state: ChatState, person: PersonKey, update: Update): undefined {
  const pushes = state.table(Pushes);
  const subscriptions = pushes.get(person)?.subscriptions.flatMap((one) => update(one) ?? []) ?? [];
  return subscriptions.length > 0 ? pushes.merge({ person, subscriptions }) : pushes.delete(person);
}

/** Removes some of a person's push contact methods, but never their e-mail address. */
function endPushes(state: ChatState, person: PersonKey, isEnded: (one: ContactMethod) => boolean): undefined {
  return updateContactMethods(state, person, (one) => (!isMailMethod(one) && isEnded(one) ? undefined : one));
}

function newContactMethod(state: ChatState) {
  if (state.table(Pushes).size === 0) state.table(PushSender).merge({ position: state.position });
  return { number: state.newNumber(), through: state.position, failures: 0, retryAt: 0, notifications: [] };
}

/** Replaces a person's e-mail contact method by one with an empty queue. `endpoint` is the e-mail address, or '' to remove it. */
export function setMailAddress(state: ChatState, person: PersonKey, endpoint: string): void {
  updateContactMethods(state, person, (one) => (isMailMethod(one) ? undefined : one));
  if (endpoint === '') return;
  const mailMethod = {
    ...newContactMethod(state),
    device: NOTICE_SENDER,
    endpoint,
    p256dh: '',
    auth: '',
    form: 'mail',
  } as const;
  const { active = NEVER_ACTIVE, subscriptions = [] } = state.table(Pushes).get(person) ?? {};
  state.table(Pushes).put({ person, active, subscriptions: [...subscriptions, mailMethod] });
}

/** Updates the contact method with this number, if it still exists. */
function updateContactMethod(state: ChatState, number: number, update: Update): void {
  const { person = '' } = state.table(Pushes).first('subscription', number) ?? {};
  updateContactMethods(state, person, (one) => (one.number === number ? update(one) : one));
}

/**
 * The people for whom a notification may have become due in the last round: those whose table rows the round has written.
 * A person's row is written when they go offline, leave a room, or send any command other than a post.
 */
export function touchedSubscribers(state: ChatState): readonly PersonKey[] {
  const pushes = state.table(Pushes);
  const changes = [...pushes.changes, ...state.table(People).changes, ...state.table(Settings).changes];
  const paged = state.table(UrgentMessages).changes.flatMap(({ before }) => before?.called ?? []);
  const keys = [...changes, ...paged.flatMap((one) => state.personNumbered(one) ?? [])].map(({ key }) => key);
  return keys.filter((key) => pushes.has(key));
}

// ---- Commands -----------------------------------------------------------------------------------------------------

/**
 * Adds or updates a push contact method. The web app has one per device; IRC clients that share a password have one
 * each. `vapid` is the public key for which the push service created the endpoint.
 */
const subscribe = command('subscribe', { ...DESTINATION, vapid: textTo(87) }, (request, wanted): Result => {
  const { state, person, actor, credential } = request;
  const pushes = state.table(Pushes);
  const sender = state.table(PushSender);
  const { endpoint, p256dh, auth, form, vapid } = wanted;
  if (person.role === 'anonymous' || isBot(person)) return refuse('only-members-get-pushes');
  if (!ENDPOINT.test(endpoint) || !P256DH.test(p256dh) || !AUTH.test(auth)) return refuse('bad-subscription');
  if (vapid === '' || vapid !== sender.of().vapid) return refuse('unknown-push-key');
  const device = credential.key;
  const { active = NEVER_ACTIVE, subscriptions: all = [] } = pushes.get(person.key) ?? {};
  const before = all.filter((one) => !isMailMethod(one));
  const same = before.find((one) => one.endpoint === endpoint);
  const isReplaced = (one: ContactMethod) => form === 'web' && one.form === 'web' && one.device === device;
  const staying = before.filter((one) => one !== same && !isReplaced(one));
  const evicted = staying.length < MAX_CONTACT_METHODS_OF_ONE ? undefined : evictedBy(request, staying);
  const others = staying.filter((one) => one !== evicted);
  if (others.length === before.length && pushes.used >= MAX_CONTACT_METHODS && !state.actsAsAdmin(actor))
    return refuse('too-many-subscriptions', MAX_CONTACT_METHODS);
  const method = { ...(same ?? newContactMethod(state)), device, endpoint, p256dh, auth, form };
  pushes.put({ person: person.key, active, subscriptions: [...others, method, ...all.filter(isMailMethod)] });
});

/**
 * Chooses the contact method to evict when a person adds one too many. That is the oldest one of the sending device, or else the oldest one
 * of a device that has no unread security notice. A thief therefore cannot evict the device to which such a notice must be pushed.
 */
function evictedBy({ state, actor, application }: Request, all: readonly ContactMethod[]): ContactMethod | undefined {
  if (!state.isEnabled(VERSION_0_5)) return all[0];
  application.work.chargeScan(actor.person, all.length * state.table(SecurityNotices).count('owner', actor.person));
  const room = conversationKey(actor.person, actor.person);
  const hasNoSecurityNotice = ({ device }: ContactMethod) =>
    securityNoticesOn(state, { ...actor, device }, room).length === 0;
  return all.find(({ device }) => device === actor.device) ?? all.find(hasNoSecurityNotice) ?? all.at(-1);
}

const unsubscribe = command('unsubscribe', { endpoint: DESTINATION.endpoint }, ({ state, person }, one): Result => {
  return endPushes(state, person.key, ({ endpoint }) => endpoint === one.endpoint);
});

/**
 * Makes the gateway the cluster's only sender of push notifications, unless another gateway already is. Also records that the
 * gateway has processed the log up to `position`.
 */
const sendPushes = gatewayCommand(
  'send-pushes',
  { vapid: textTo(87), position: count },
  ({ state }, { vapid, position }, session): Result => {
    if ((presentSender(state) || session) !== session) return refuse('not-push-sender');
    const pushes = state.table(Pushes);
    const before = state.table(PushSender).of();
    // If the signing key has changed, remove all push contact methods: a push service accepts only the key for which it
    // created the endpoint.
    if (vapid !== before.vapid) for (const { person } of pushes.rows()) endPushes(state, person, () => true);
    const reached = Math.max(before.position, Math.min(position, state.position));
    state.table(PushSender).put({ session, vapid, position: reached });
  },
);

const addNotification = gatewayCommand(
  'add-notification',
  NEW_NOTIFICATION,
  ({ state, work }, added, session): Result => {
    if (presentSender(state) !== session) return refuse('not-push-sender');
    work.addOutcomes(added.to.length);
    for (const number of added.to) updateContactMethod(state, number, (one) => withNotification(state, one, added));
  },
);

/**
 * A gateway's report on one push attempt. `shown` is the notification now on the device's screen (0 for none), and `ended`
 * lists those to remove from the queue. Notifications are identified by the log positions of their messages.
 */
const REPORT = {
  subscription: count,
  result: oneOf(['done', 'failed', 'gone']),
  shown: count,
  ended: listOf(count, MAX_NOTIFICATIONS),
};
type Report = ValuesOf<typeof REPORT> & { readonly time?: number | undefined };

const pushed = gatewayCommand('pushed', REPORT, onPushed);
/** A gateway's report on pushing a page. `time` identifies the step of the escalation that it belongs to. */
const pushedUrgent = gatewayCommand('pushed-call', { ...REPORT, time: count }, onPushed);

function onPushed(application: Application, report: Report, session: SessionId): Result {
  const { state } = application;
  const { subscription, result, shown, ended } = report;
  if (presentSender(state) !== session) return refuse('not-push-sender');
  const { person = '', subscriptions = [] } = state.table(Pushes).first('subscription', subscription) ?? {};
  const { notifications = [] } = subscriptions.find(({ number }) => number === subscription) ?? {};
  const test = notifications.find((one) => isTest(state, person, one))?.position;
  recordPush(application, report, shown > 0);
  if (test === undefined || (result === 'done' && shown !== test && !ended.includes(test))) return;
  recordTest(application, person, subscription, shown === test ? '' : TEST_PROBLEMS[result]);
  // A test notification is not retried, so remove it from the queue after a failure.
  if (result === 'failed')
    updateContactMethod(state, subscription, (one) => ({
      ...one,
      notifications: one.notifications.filter(({ position }) => position !== test),
    }));
}

const TEST_PROBLEMS = {
  done: 'its push service has refused it',
  failed: 'its push service cannot be reached, or fails',
  gone: 'it gets no more pushes; turn notifications on again there',
};

/**
 * Applies a gateway's report to the queue and the backoff of a contact method.
 * @param hasArrived whether the push service or mail server accepted a message. If not, the result `done` only removes
 * notifications, and does not reset the count of failures
 */
export function recordPush({ state, time }: Application, report: Report, hasArrived: boolean): void {
  const { person = '' } = state.table(Pushes).first('subscription', report.subscription) ?? {};
  const isPaging = (one: PushNotification) => !one.isShown && escalationOf(state, person, one)?.state === 'waiting';
  const keepsFailures = report.result === 'done' && !hasArrived && state.isEnabled(VERSION_0_5);
  updateContactMethod(state, report.subscription, (one) => {
    const after = afterPush(one, report, time, one.notifications.some(isPaging) ? MAX_URGENT_RETRY_MS : MAX_RETRY_MS);
    return after && keepsFailures ? { ...after, failures: one.failures } : after;
  });
}

/** The log entry that says that a person is using this session's device, or has stopped using it if `on` is false. */
export const Active = typed('active', { session: SessionId, on: flag });
export type Active = Of<typeof Active>;

/**
 * Records on which device a person is active. A report that they have stopped using a device is ignored unless that session was recently
 * active. Otherwise a screen that turns off long after its last use would update the time of their last activity.
 */
export function applyActive({ state, work, time: at }: Application, { session, on }: Active): void {
  work.addOutcomes(1);
  const { person = '', device = '' } = state.sessions.get(session) ?? {};
  const active = state.table(Pushes).get(person)?.active;
  const wasHere = active?.on && active.session === session && at - active.at < ACTIVE_MS;
  if (active && (on || wasHere)) state.table(Pushes).merge({ person, active: { session, device, at, on } });
}

const ownPush = query('push', {
  summary: 'the VAPID key, and whether this device gets pushes; no row if no gateway has ever sent any',
  row: { vapid: text, subscribed: flag },
  answer: ({ state, person, actor: { device } }) => {
    const pushes = state.table(Pushes);
    const { vapid } = state.table(PushSender).of();
    const subscribed = pushes.get(person)?.subscriptions.some((one) => one.device === device) ?? false;
    return vapid === '' ? [] : [{ vapid, subscribed }];
  },
  format: ([row]) => [`this device gets ${row?.subscribed ? '' : 'no '}push notifications`],
});

export const push = feature({
  commands: [subscribe, unsubscribe, sendPushes, addNotification, pushed, pushedUrgent],
  queries: [ownPush],
  tables: [Pushes, PushSender],
  triggers: {
    deviceLockedOut: (state, key, device) => endPushes(state, key, (one) => one.device === device),
  },
  access: { guests: ['subscribe', 'unsubscribe', 'push'] },
});

// ---- The sender ---------------------------------------------------------------------------------------------------

/** The session of the gateway that currently sends pushes; '' if there is none, or if it is offline. */
export function presentSender(state: ChatState): SessionId {
  const { session } = state.table(PushSender).of();
  return state.sessions.get(session)?.online && isGatewaySession(state, session) ? session : '';
}

function withNotification(
  state: ChatState,
  method: ContactMethod,
  added: ValuesOf<typeof NEW_NOTIFICATION>,
): ContactMethod {
  const { room, index, position, time, isDeleted } = added;
  const { notifications: before, through } = method;
  if (isDeleted)
    return {
      ...method,
      notifications: before.map((one) => (one.position === position ? { ...one, isDeleted } : one)),
    };
  if (position <= through) return method;
  return { ...enqueued(state, method, { room, index, position, time }, false), through: position };
}

/**
 * Queues a reminder for each of a person's push contact methods.
 * @param message its `time` is when the reminder was due
 */
export function pushReminder(state: ChatState, person: PersonKey, message: NotifiedMessage): void {
  updateContactMethods(state, person, (one) => (isMailMethod(one) ? one : enqueued(state, one, message, true)));
}

/**
 * Queues a page or a test for each of a person's contact methods, and clears their backoff so that it is sent at once.
 * @param message its `time` is that of the escalation's step, or of the test
 * @param except the number of a contact method to leave out
 */
export function pushUrgent(state: ChatState, person: PersonKey, message: NotifiedMessage, except = 0): void {
  updateContactMethods(state, person, (one) =>
    one.number === except ? one : { ...enqueued(state, one, message, false), retryAt: 0 },
  );
}

/** Queues a person's unsent pages for a deleted card again, for the card that replaces it. */
export function movePages(
  state: ChatState,
  person: PersonKey,
  from: MessageId,
  to: Omit<NotifiedMessage, 'time'>,
): void {
  const isUnsent = ({ room, index, isShown }: PushNotification) =>
    room === from.room && index === from.index && !isShown;
  updateContactMethods(state, person, (one) => {
    const page = one.notifications.find(isUnsent);
    return page ? enqueued(state, one, { ...to, time: page.time }, false) : one;
  });
}

/** Whether a notification is an unsent page of Synod or of a trusted webhook. No other message may displace it (ADR 100). */
function isTrustedPage(state: ChatState, notification: PushNotification): boolean {
  const [card] = notification.isShown ? [] : state.table(PagingCards).ofMessage(notification);
  if (card?.paged?.carrier !== notification.index || card.unowned === 0) return false;
  return card.author === 0 || trustedGroupOf(state, card.author) !== undefined;
}

function enqueued(
  state: ChatState,
  method: ContactMethod,
  message: NotifiedMessage,
  isReminder: boolean,
): ContactMethod {
  const { room, position } = message;
  const before = method.notifications.filter((one) => one.position !== position);
  // Evict from the same room first, so that a busy room cannot displace others. Prefer a notification that was already shown.
  const others = before.filter((one) => !isTrustedPage(state, one));
  const ofRoom = others.filter((one) => one.room === room);
  const ofAll = before.length < MAX_NOTIFICATIONS ? [] : others.length > 0 ? others : before;
  const crowd = ofRoom.length >= MAX_NOTIFICATIONS_OF_ROOM ? ofRoom : ofAll;
  const isOrdinary = (one: PushNotification) => {
    const { person = '' } = state.table(Pushes).first('subscription', method.number) ?? {};
    return !isSecurityNoticeOn(state, { person, device: method.device }, one) && !escalationOf(state, person, one);
  };
  const dropped = crowd.find(({ isShown }) => isShown) ?? crowd.find(isOrdinary) ?? crowd.at(-1);
  const notification = { ...message, isShown: false, isDeleted: false, isReminder };
  return { ...method, notifications: [...before.filter((one) => one !== dropped), notification] };
}

function afterPush(method: ContactMethod, report: Report, time: number, maxRetryMs: number): ContactMethod | undefined {
  const { result, shown, ended } = report;
  const { failures } = method;
  if (result === 'gone') return undefined;
  if (result === 'failed' && failures < MAX_FAILURES) {
    const retryAt = time + backoff(FIRST_RETRY_MS, maxRetryMs, failures);
    return { ...method, failures: failures + 1, retryAt };
  }
  // Match the notification by time as well as by position. All pages for one urgent message have the same position, and a
  // newer page may have replaced the reported one while that was being sent.
  const isReported = (one: PushNotification) => !report.time || one.time === report.time;
  const isEnded = (one: PushNotification) => result === 'failed' || (ended.includes(one.position) && isReported(one));
  const notifications = method.notifications
    .filter((one) => !isEnded(one))
    .map((one) => (one.position === shown && isReported(one) ? { ...one, isShown: true } : one));
  return { ...method, failures: 0, retryAt: 0, notifications };
}
