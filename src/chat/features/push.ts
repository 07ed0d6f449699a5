/**
 * Web Push (ADR 46): devices subscribe, and one gateway sends the pushes. The state holds the subscriptions, their pending
 * notifications, each subscriber's last activity, and which gateway is the sender. It holds no message text. Which messages
 * notify whom is computed outside the state machine (server/push).
 */
import { count, flag, listOf, type Of, oneOf, record, text, textTo, typed, type ValuesOf } from '../../lib/schema';
import type { Application, Request } from '../application';
import { command, feature, internal, query, type Result } from '../feature';
import { PersonKey, SessionId } from '../ids';
import { isBot } from '../people/people';
import { refuse } from '../refusals';
import type { Session } from '../sessions/sessions';
import { MapTable } from '../state/keyed-table';
import type { ChatState } from '../state/state';
import type { TableFormat } from '../state/table';

/** The maximum length of a push service's endpoint URL. */
const MAX_ENDPOINT_UNITS = 1024;
/** How many notifications a subscription keeps that are waiting to be pushed, or to be dismissed from the device's screen. */
export const MAX_NOTIFICATIONS = 32;
/** The maximum number of subscriptions that one command may add a notification to. This bounds the command's work. */
export const MAX_NOTIFIED = 256;

/** A subscription's endpoint, encryption keys and payload format. */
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
/** A notification to add, or with `isDeleted` to withdraw because its message was deleted. `to`: the numbers of the subscriptions. */
export const NEW_NOTIFICATION = { ...NOTIFIED_MESSAGE, isDeleted: flag, to: listOf(count, MAX_NOTIFIED) };

// ---- State --------------------------------------------------------------------------------------------------------

/** How many subscriptions a person may have. A further one evicts the oldest. */
export const MAX_SUBSCRIPTIONS_OF_ONE = 8;
/** The maximum number of subscriptions in the cluster. Admins may exceed it. */
export const MAX_SUBSCRIPTIONS = 10_000;
/** How many notifications from one room a subscription keeps, the newest ones. */
export const MAX_NOTIFICATIONS_OF_ROOM = 8;
/** A person counts as active for this long after interacting with a device. */
export const ACTIVE_MS = 2 * 60_000;
/** The initial backoff after a failed push. It doubles with each further failure. */
const FIRST_RETRY_MS = 2000;
export const MAX_RETRY_MS = 10 * 60_000;
/** After this many consecutive failures, which take about a day, a subscription's pending notifications are dropped. */
const MAX_FAILURES = 150;

const ENDPOINT = /^https:\/\/[!-~]+$/;
const P256DH = /^B[\w-]{86}$/;
const AUTH = /^[\w-]{22}$/;

const PushNotification = record({ ...NOTIFIED_MESSAGE, isShown: flag, isDeleted: flag });
export type PushNotification = Of<typeof PushNotification>;

const Subscription = record({
  number: count,
  device: PersonKey,
  ...DESTINATION,
  /** The position of the last message queued for this subscription. Prevents duplicates when a new gateway rereads the log. */
  through: count,
  /** The number of consecutive failed pushes. */
  failures: count,
  /** When to retry a failed push, by the log's wall-clock time. */
  retryAt: count,
  /** The pending notifications, in log order. */
  notifications: listOf(PushNotification, MAX_NOTIFICATIONS),
});
export type Subscription = Of<typeof Subscription>;

export const Subscriber = record({
  person: PersonKey,
  /** On which device and when (log time) the person was last active. `on`: false once they have put that device away. */
  active: record({ session: text, device: text, at: count, on: flag }),
  subscriptions: listOf(Subscription, MAX_SUBSCRIPTIONS_OF_ONE),
});
export type Subscriber = Of<typeof Subscriber>;

/** The gateway that sends pushes. `vapid`: its public signing key. Notifications were added for all messages up to `position`. */
export const PushSender = record({ session: text, vapid: text, position: count });
export type PushSender = Of<typeof PushSender>;

const NEVER_ACTIVE: Subscriber['active'] = { session: '', device: '', at: 0, on: false };

/** Subscribers are replaced, never changed in place. */
export class Pushes extends MapTable<Subscriber> {
  static readonly format: TableFormat<Subscriber> = {
    name: 'subscribers',
    row: Subscriber,
    head: PushSender,
    check({ person, subscriptions }, snapshot) {
      snapshot.oncePerPerson('push subscriber', person);
      for (const { number } of subscriptions) snapshot.once('subscription', String(number));
    },
    bounds: () => ({
      'head.subscribers.session': 16,
      'head.subscribers.vapid': 87,
      'subscribers.active.session': 16,
      'subscribers.active.device': 43,
    }),
  };

  /** The people for whom a push may have become due in the last round. Not part of the replicated state. */
  readonly touched = new Set<PersonKey>();
  /** The owner of each subscription, by subscription number. */
  private readonly owners = new Map<number, PersonKey>();
  readonly byPerson: ReadonlyMap<PersonKey, Subscriber> = this.byKey;

  sender: PushSender = { session: '', vapid: '', position: 0 };

  head(): PushSender {
    return this.sender;
  }

  override restore(subscribers: readonly Subscriber[], sender: PushSender): void {
    this.sender = sender;
    super.restore(subscribers);
  }

  onRoundStart(): void {
    if (this.touched.size > 0) this.touched.clear();
  }

  onSessionOffline(person: PersonKey): void {
    this.touch(person);
  }

  onRoomLeft(person: PersonKey): void {
    this.touch(person);
  }

  onDevicesRevoked(person: PersonKey, devices: readonly PersonKey[]): void {
    this.end(person, ({ device }) => devices.includes(device));
  }

  onPersonForgotten(person: PersonKey): void {
    this.end(person, () => true);
  }

  /** The number of push subscriptions in the cluster. */
  get size(): number {
    return this.owners.size;
  }

  touch(person: PersonKey): void {
    if (this.byKey.has(person)) this.touched.add(person);
  }

  /** Adds or updates a subscription. The web app has one per device; IRC clients that share a password have one each. */
  subscribe({ state, person, author }: Request, wanted: ValuesOf<typeof SUBSCRIBE_FIELDS>): Result {
    const { endpoint, p256dh, auth, form, vapid } = wanted;
    if (person.role === 'anonymous' || isBot(person)) return refuse('only-members-get-pushes');
    if (!ENDPOINT.test(endpoint) || !P256DH.test(p256dh) || !AUTH.test(auth)) return refuse('bad-subscription');
    if (vapid === '' || vapid !== this.sender.vapid) return refuse('unknown-push-key');
    const { device } = state.sessions.get(author.session) as Session;
    const { active = NEVER_ACTIVE, subscriptions: before = [] } = this.get(person.key) ?? {};
    const same = before.find((one) => one.endpoint === endpoint);
    const isReplaced = (one: Subscription) => form === 'web' && one.form === 'web' && one.device === device;
    const others = before.filter((one) => one !== same && !isReplaced(one)).slice(1 - MAX_SUBSCRIPTIONS_OF_ONE);
    if (others.length === before.length && this.size >= MAX_SUBSCRIPTIONS && person.role !== 'admin')
      return refuse('too-many-subscriptions', MAX_SUBSCRIPTIONS);
    if (this.size === 0) this.setSender({ ...this.sender, position: state.position });
    const kept = same ?? {
      number: state.newNumber(),
      through: state.position,
      failures: 0,
      retryAt: 0,
      notifications: [],
    };
    const subscription = { ...kept, device, endpoint, p256dh, auth, form };
    this.set({ person: person.key, active, subscriptions: [...others, subscription] });
  }

  /** Removes the person's subscriptions for which `isEnded` returns true. */
  end(person: PersonKey, isEnded: (subscription: Subscription) => boolean): void {
    const known = this.get(person);
    if (known) this.set({ ...known, subscriptions: known.subscriptions.filter((one) => !isEnded(one)) });
  }

  /**
   * Records that the person used a device (`on`) or stopped using it. A stop is ignored unless this session was recently active:
   * otherwise a screen that turns off long after its last use would update the time of the person's last activity.
   */
  setActive({ id: session, person, device }: Session, on: boolean, at: number): void {
    const known = this.get(person);
    const wasHere = known?.active.on && known.active.session === session && at - known.active.at < ACTIVE_MS;
    if (known && (on || wasHere)) this.set({ ...known, active: { session, device, at, on } });
  }

  /** A new VAPID key ends all subscriptions, because a push service accepts only the key for which it created the endpoint. */
  setSender(sender: PushSender): void {
    if (sender.vapid !== this.sender.vapid) for (const person of [...this.byKey.keys()]) this.end(person, () => true);
    this.sender = sender;
    this.state.note(`sender ${sender.session} ${sender.position}`);
  }

  /** @param change returns the updated subscription, or undefined to remove it. Not called if the subscription no longer exists */
  change(number: number, change: (subscription: Subscription) => Subscription | undefined): void {
    const known = this.get(this.owners.get(number) ?? '');
    if (!known) return;
    const subscriptions = known.subscriptions.flatMap((one) => (one.number === number ? (change(one) ?? []) : one));
    this.set({ ...known, subscriptions });
  }

  private set(subscriber: Subscriber): void {
    const { person, active, subscriptions } = subscriber;
    const facts = subscriptions.map((one) => [one.number, one.through, one.retryAt, one.notifications.length]);
    this.put(subscriber);
    this.touch(person);
    this.state.note(`pushes ${person} ${active.at} ${facts}`);
  }

  protected put(subscriber: Subscriber): void {
    const { person, subscriptions } = subscriber;
    for (const { number } of this.get(person)?.subscriptions ?? []) this.owners.delete(number);
    for (const { number } of subscriptions) this.owners.set(number, person);
    if (subscriptions.length > 0) this.byKey.set(person, subscriber);
    else this.byKey.delete(person);
  }
}

// ---- Commands -----------------------------------------------------------------------------------------------------

/** A subscription request. `vapid`: the public key for which the push service created the endpoint. */
const SUBSCRIBE_FIELDS = { ...DESTINATION, vapid: textTo(87) };
const subscribe = command(
  'subscribe',
  SUBSCRIBE_FIELDS,
  (request, wanted): Result => request.state.table(Pushes).subscribe(request, wanted),
);

const unsubscribe = command('unsubscribe', { endpoint: DESTINATION.endpoint }, ({ state, person }, one): Result => {
  state.table(Pushes).end(person.key, ({ endpoint }) => endpoint === one.endpoint);
  return undefined;
});

/** Refuses a push-delivery command sent by a user. Only gateways may send these, and `applySenderCommand` handles theirs. */
const refusePerson = (): Result => refuse('only-gateways');

/**
 * Makes the gateway the cluster's only sender of push notifications, unless another gateway already is. Also records that the
 * gateway has processed the log up to `position`.
 */
const sendPushes = command('send-pushes', { vapid: textTo(87), position: count }, refusePerson);
const addNotification = command('add-notification', NEW_NOTIFICATION, refusePerson);
/**
 * A gateway's report on one push attempt. `shown` is the notification now on the device's screen (0 for none), and `ended`
 * lists those to remove from the queue. Notifications are identified by the log positions of their messages.
 */
const pushed = command(
  'pushed',
  {
    subscription: count,
    result: oneOf(['done', 'failed', 'gone']),
    shown: count,
    ended: listOf(count, MAX_NOTIFICATIONS),
  },
  refusePerson,
);

/** A log entry: a push subscriber interacted with this session's device (`on`), or put it away. */
export const Active = typed('active', { session: SessionId, on: flag });
export type Active = Of<typeof Active>;

export function applyActive({ state, work, time }: Application, { session: id, on }: Active): void {
  const session = state.sessions.get(id);
  work.addOutcomes(1);
  if (session) state.table(Pushes).setActive(session, on, time);
}

const ownPush = query('push', {
  summary: 'the VAPID key, and whether this device gets pushes; no row if no gateway has ever sent any',
  row: { vapid: text, subscribed: flag },
  answer: ({ state, person, device }) => {
    const pushes = state.table(Pushes);
    const { vapid } = pushes.sender;
    const subscribed = pushes.get(person)?.subscriptions.some((one) => one.device === device) ?? false;
    return vapid === '' ? [] : [{ vapid, subscribed }];
  },
  format: ([row]) => [`this device gets ${row?.subscribed ? '' : 'no '}push notifications`],
});

export const push = feature({
  commands: [
    internal(subscribe),
    internal(unsubscribe),
    internal(sendPushes),
    internal(addNotification),
    internal(pushed),
  ],
  queries: [ownPush],
  tables: [Pushes],
});

// ---- The sender ---------------------------------------------------------------------------------------------------

type SenderCommand = Of<typeof sendPushes | typeof addNotification | typeof pushed>;

export function isSenderCommand(command: { readonly type: string }): command is SenderCommand {
  return command.type === 'send-pushes' || command.type === 'add-notification' || command.type === 'pushed';
}

/** Whether the session belongs to a gateway that has proved that it may send pushes. */
export function maySend({ sessions, people, access }: ChatState, id: SessionId): boolean {
  const session = sessions.get(id);
  return session !== undefined && session.device === access.gatewayKey && !people.has(session.person);
}

/** The session of the gateway that currently sends pushes; '' if there is none, or if it is offline. */
export function presentSender(state: ChatState): SessionId {
  const { session } = state.table(Pushes).sender;
  return state.sessions.get(session)?.online && maySend(state, session) ? session : '';
}

export function applySenderCommand(application: Application, session: SessionId, command: SenderCommand): Result {
  const { state, work, time } = application;
  const pushes = state.table(Pushes);
  const sender = presentSender(state) || (command.type === 'send-pushes' && maySend(state, session) && session);
  if (sender !== session) return refuse('not-push-sender');
  if (command.type === 'send-pushes') {
    const position = Math.max(pushes.sender.position, Math.min(command.position, state.position));
    pushes.setSender({ session, vapid: command.vapid, position });
  } else if (command.type === 'add-notification') {
    work.addOutcomes(command.to.length);
    for (const number of command.to) pushes.change(number, (one) => withNotification(one, command));
  } else pushes.change(command.subscription, (one) => afterPush(one, command, time));
  return undefined;
}

function withNotification(subscription: Subscription, added: Of<typeof addNotification>): Subscription {
  const { room, index, position, time, isDeleted } = added;
  const { notifications: before, through } = subscription;
  if (isDeleted)
    return {
      ...subscription,
      notifications: before.map((one) => (one.position === position ? { ...one, isDeleted } : one)),
    };
  if (position <= through) return subscription;
  // Evict from the same room first, so that a busy room cannot displace others. Prefer a notification that was already shown.
  const ofRoom = before.filter((one) => one.room === room);
  const crowd = ofRoom.length >= MAX_NOTIFICATIONS_OF_ROOM ? ofRoom : before.length >= MAX_NOTIFICATIONS ? before : [];
  const dropped = crowd.find(({ isShown }) => isShown) ?? crowd[0];
  const notification = { room, index, position, time, isShown: false, isDeleted };
  return {
    ...subscription,
    through: position,
    notifications: [...before.filter((one) => one !== dropped), notification],
  };
}

function afterPush(subscription: Subscription, report: Of<typeof pushed>, time: number): Subscription | undefined {
  const { result, shown, ended } = report;
  const { failures } = subscription;
  if (result === 'gone') return undefined;
  if (result === 'failed' && failures < MAX_FAILURES) {
    const retryAt = time + Math.min(MAX_RETRY_MS, FIRST_RETRY_MS * 2 ** failures);
    return { ...subscription, failures: failures + 1, retryAt };
  }
  const left =
    result === 'failed' ? [] : subscription.notifications.filter(({ position }) => !ended.includes(position));
  const notifications = left.map((one) => (one.position === shown ? { ...one, isShown: true } : one));
  return { ...subscription, failures: 0, retryAt: 0, notifications };
}
