/**
 * Web Push (ADR 46): devices subscribe, and one gateway sends. The state has the subscriptions, the lines that call for each, when their
 * people were last active, and which gateway sends. It has no text of a line. Which lines call is worked out beside the log (server/push).
 */
import {
  count,
  flag,
  listOf,
  type Of,
  oneOf,
  record,
  SchemaError,
  text,
  textTo,
  typed,
  type ValuesOf,
} from '../../lib/schema';
import type { Application, Request } from '../application';
import { command, feature, internal, query, type Result } from '../feature';
import { PersonKey, SessionId } from '../ids';
import { isBot } from '../people';
import type { Refusal } from '../refusals';
import type { Session } from '../sessions';
import type { ChatState } from '../state';
import type { Table, TableFormat } from '../table';

/** The longest address of a push service. */
const MAX_ENDPOINT_UNITS = 1024;
/** How many nicks a subscription may ignore, and the longest of them. */
export const MAX_IGNORED = 64;
export const MAX_IGNORED_UNITS = 64;
/** How many lines a subscription keeps that wait to be pushed, or to be taken off the screen. */
export const MAX_CALLS = 32;
/** How many subscriptions one `add-call` names. That bounds its work. */
export const MAX_CALLED = 256;

/** Where the pushes of a subscription go, and how they are encrypted and written. */
export const DESTINATION = {
  endpoint: textTo(MAX_ENDPOINT_UNITS),
  /** The keys of RFC 8291, in base64url. */
  p256dh: textTo(87),
  auth: textTo(22),
  /** `irc-redact`: for an IRC client that understands REDACT. */
  form: oneOf(['page', 'irc', 'irc-redact']),
};
/** Nicks whose lines are not pushed. */
export const Ignored = listOf(textTo(MAX_IGNORED_UNITS), MAX_IGNORED);

/** A line that calls for somebody. `room`: its key. */
export const CALLED_MESSAGE = { room: textTo(1024), index: count, position: count, time: count };
/** With `isDeleted` the line no longer calls. `to`: the numbers of subscriptions. */
export const NEW_CALL = { ...CALLED_MESSAGE, isDeleted: flag, to: listOf(count, MAX_CALLED) };

// ---- State --------------------------------------------------------------------------------------------------------

/** How many subscriptions a person may have. One more ends the oldest. */
export const MAX_SUBSCRIPTIONS_OF_ONE = 8;
/** … and all people together, except for operators. */
export const MAX_SUBSCRIPTIONS = 10_000;
/** How many calls of one room a subscription keeps: the latest. */
export const MAX_CALLS_OF_ROOM = 8;
/** Somebody is active for this long after they have touched a device. */
export const ACTIVE_MS = 2 * 60_000;
/** The pause after a push has failed. It doubles each time. */
const FIRST_RETRY_MS = 2000;
export const MOST_RETRY_MS = 10 * 60_000;
/** After so many failures in a row, which take a day, the calls are given up. */
const MAX_FAILURES = 150;

const ENDPOINT = /^https:\/\/[!-~]+$/;
const P256DH = /^B[\w-]{86}$/;
const AUTH = /^[\w-]{22}$/;

const Call = record({ ...CALLED_MESSAGE, isShown: flag, isDeleted: flag });
export type Call = Of<typeof Call>;

const Subscription = record({
  number: count,
  device: PersonKey,
  ...DESTINATION,
  ignored: Ignored,
  /** No line up to this position is added to its calls any more. So a new sender may look at lines again. */
  through: count,
  /** In a row. */
  failures: count,
  /** By the log's time. */
  retryAt: count,
  /** In the order of the log. */
  calls: listOf(Call, MAX_CALLS),
});
export type Subscription = Of<typeof Subscription>;

export const Subscriber = record({
  person: PersonKey,
  /** Where and when they last touched a device, by the log's time. `on`: they have not put it away since. */
  active: record({ session: text, device: text, at: count, on: flag }),
  subscriptions: listOf(Subscription, MAX_SUBSCRIPTIONS_OF_ONE),
});
export type Subscriber = Of<typeof Subscriber>;

/** `vapid`: the public key with which it signs. All calls of the lines up to `position` were added. */
export const PushSender = record({ session: text, vapid: text, position: count });
export type PushSender = Of<typeof PushSender>;

const NOT_SENDER: Refusal = { code: 'not-allowed', message: 'another door sends the pushes' };
const NEVER_ACTIVE: Subscriber['active'] = { session: '', device: '', at: 0, on: false };

export class Pushes implements Table<Subscriber> {
  static readonly format: TableFormat<Subscriber> = {
    name: 'subscribers',
    row: Subscriber,
    head: PushSender,
    check({ person, subscriptions }, snapshot) {
      snapshot.once('subscriber', person);
      if (!snapshot.isPerson(person)) throw new SchemaError('a subscription belongs to nobody');
      for (const { number } of subscriptions) snapshot.once('subscription', String(number));
    },
    bounds: () => ({
      'head.subscribers.session': 16,
      'head.subscribers.vapid': 87,
      'subscribers.active.session': 16,
      'subscribers.active.device': 43,
    }),
  };

  /** For whom a push may have become due in the last round. It is not part of the state. */
  readonly touched = new Set<PersonKey>();
  /** Subscribers are replaced, never changed in place. */
  private readonly table = new Map<PersonKey, Subscriber>();
  /** Whose each subscription is, by its number. */
  private readonly owners = new Map<number, PersonKey>();
  readonly byPerson: ReadonlyMap<PersonKey, Subscriber> = this.table;

  sender: PushSender = { session: '', vapid: '', position: 0 };

  constructor(private readonly state: ChatState) {}

  rows(): readonly Subscriber[] {
    return [...this.table.values()];
  }

  head(): PushSender {
    return this.sender;
  }

  restore(subscribers: readonly Subscriber[], sender: PushSender): void {
    this.sender = sender;
    for (const one of subscribers) this.put(one);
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

  /** How many subscriptions there are. */
  get size(): number {
    return this.owners.size;
  }

  of(person: PersonKey): Subscriber | undefined {
    return this.table.get(person);
  }

  touch(person: PersonKey): void {
    if (this.table.has(person)) this.touched.add(person);
  }

  /** A page has one subscription. IRC clients that share a password have one each. */
  subscribe({ state, person, author }: Request, wanted: ValuesOf<typeof WANTED>): Result {
    const { endpoint, p256dh, auth, form, ignored, vapid } = wanted;
    if (person.role === 'guest' || isBot(person)) return { code: 'not-allowed', message: 'only members get pushes' };
    if (!ENDPOINT.test(endpoint) || !P256DH.test(p256dh) || !AUTH.test(auth))
      return { code: 'bad-text', message: 'a subscription needs an https address, and the keys p256dh and auth' };
    if (vapid === '' || vapid !== this.sender.vapid)
      return { code: 'not-allowed', message: 'no door of this chat sends pushes with this key' };
    const { device } = state.sessions.get(author.session) as Session;
    const { active = NEVER_ACTIVE, subscriptions: before = [] } = this.of(person.key) ?? {};
    const same = before.find((one) => one.endpoint === endpoint);
    const isReplaced = (one: Subscription) => form === 'page' && one.form === 'page' && one.device === device;
    const others = before.filter((one) => one !== same && !isReplaced(one)).slice(1 - MAX_SUBSCRIPTIONS_OF_ONE);
    if (others.length === before.length && this.size >= MAX_SUBSCRIPTIONS && person.role !== 'operator')
      return { code: 'list-full', message: `the chat has ${MAX_SUBSCRIPTIONS} subscriptions, the most allowed` };
    if (this.size === 0) this.setSender({ ...this.sender, position: state.position });
    const kept = same ?? { number: state.newNumber(), through: state.position, failures: 0, retryAt: 0, calls: [] };
    const subscription = { ...kept, device, endpoint, p256dh, auth, form, ignored };
    this.set({ person: person.key, active, subscriptions: [...others, subscription] });
  }

  /** Ends some subscriptions of a person. */
  end(person: PersonKey, isEnded: (subscription: Subscription) => boolean): void {
    const known = this.of(person);
    if (known) this.set({ ...known, subscriptions: known.subscriptions.filter((one) => !isEnded(one)) });
  }

  /** Putting a device away counts only while the person is active there. A screen that goes dark later has been seen by nobody. */
  setActive({ id: session, person, device }: Session, on: boolean, at: number): void {
    const known = this.of(person);
    const wasHere = known?.active.on && known.active.session === session && at - known.active.at < ACTIVE_MS;
    if (known && (on || wasHere)) this.set({ ...known, active: { session, device, at, on } });
  }

  /** Push services take nothing that is signed with another key than the one for which they made an endpoint. */
  setSender(sender: PushSender): void {
    if (sender.vapid !== this.sender.vapid) for (const person of [...this.table.keys()]) this.end(person, () => true);
    this.sender = sender;
    this.state.note(`sender ${sender.session} ${sender.position}`);
  }

  /** @param change returns undefined to end the subscription. It is not called if that has ended already */
  change(number: number, change: (subscription: Subscription) => Subscription | undefined): void {
    const known = this.of(this.owners.get(number) ?? '');
    if (!known) return;
    const subscriptions = known.subscriptions.flatMap((one) => (one.number === number ? (change(one) ?? []) : one));
    this.set({ ...known, subscriptions });
  }

  private set(subscriber: Subscriber): void {
    const { person, active, subscriptions } = subscriber;
    const facts = subscriptions.map((one) => [one.number, one.through, one.retryAt, one.calls.length]);
    this.put(subscriber);
    this.touch(person);
    this.state.note(`pushes ${person} ${active.at} ${facts}`);
  }

  private put(subscriber: Subscriber): void {
    const { person, subscriptions } = subscriber;
    for (const { number } of this.of(person)?.subscriptions ?? []) this.owners.delete(number);
    for (const { number } of subscriptions) this.owners.set(number, person);
    if (subscriptions.length > 0) this.table.set(person, subscriber);
    else this.table.delete(person);
  }
}

// ---- Commands -----------------------------------------------------------------------------------------------------

/** `vapid`: the public key for which the push service has made the endpoint. */
const WANTED = { ...DESTINATION, vapid: textTo(87), ignored: Ignored };
const subscribe = command(
  'subscribe',
  WANTED,
  (request, wanted): Result => request.state.table(Pushes).subscribe(request, wanted),
);

const unsubscribe = command('unsubscribe', { endpoint: DESTINATION.endpoint }, ({ state, person }, one): Result => {
  state.table(Pushes).end(person.key, ({ endpoint }) => endpoint === one.endpoint);
  return undefined;
});

/** The session of a sender belongs to no person. */
const ofPerson = (): Result => ({ code: 'not-allowed', message: 'only a door sends pushes' });

/** The session is the sender from now on, unless another one is. All calls of the lines up to `position` were added. */
const sendPushes = command('send-pushes', { vapid: textTo(87), position: count }, ofPerson);
const addCall = command('add-call', NEW_CALL, ofPerson);
/** What became of a push. `shown`: the position of its line, or 0. `ended`: the positions of the calls that it has ended. */
const pushed = command(
  'pushed',
  { subscription: count, result: oneOf(['done', 'failed', 'gone']), shown: count, ended: listOf(count, MAX_CALLS) },
  ofPerson,
);

/** Somebody who gets pushes has touched the device of this session, or has put it away. */
export const Active = typed('active', { session: SessionId, on: flag });
export type Active = Of<typeof Active>;

export function applyActive({ state, work, time }: Application, { session: id, on }: Active): void {
  const session = state.sessions.get(id);
  work.addOutcomes(1);
  if (session) state.table(Pushes).setActive(session, on, time);
}

/** One row, if a gateway has ever been the sender. `subscribed`: whether the device that asks is. */
const ownPush = query(
  'push',
  { vapid: text, subscribed: flag },
  {
    answer: ({ state, person, device }) => {
      const pushes = state.table(Pushes);
      const { vapid } = pushes.sender;
      const subscribed = pushes.of(person)?.subscriptions.some((one) => one.device === device) ?? false;
      return vapid === '' ? [] : [{ vapid, subscribed }];
    },
    words: ([row]) => [`this device gets ${row?.subscribed ? '' : 'no '}pushes`],
  },
);

export const push = feature({
  commands: [internal(subscribe), internal(unsubscribe), internal(sendPushes), internal(addCall), internal(pushed)],
  queries: [ownPush],
  tables: [Pushes],
});

// ---- The sender ---------------------------------------------------------------------------------------------------

type SenderCommand = Of<typeof sendPushes | typeof addCall | typeof pushed>;

export function isSenderCommand(command: { readonly type: string }): command is SenderCommand {
  return command.type === 'send-pushes' || command.type === 'add-call' || command.type === 'pushed';
}

/** Whether a session is that of a gateway which has proved that it may send. */
export function maySend({ sessions, people, access }: ChatState, id: SessionId): boolean {
  const session = sessions.get(id);
  return session !== undefined && session.device === access.doorKey && !people.has(session.person);
}

/** The session that sends; '' if there is none, or if its gateway is gone. */
export function presentSender(state: ChatState): SessionId {
  const { session } = state.table(Pushes).sender;
  return state.sessions.get(session)?.online && maySend(state, session) ? session : '';
}

export function applySenderCommand(application: Application, session: SessionId, command: SenderCommand): Result {
  const { state, work, time } = application;
  const pushes = state.table(Pushes);
  const sender = presentSender(state) || (command.type === 'send-pushes' && maySend(state, session) && session);
  if (sender !== session) return NOT_SENDER;
  if (command.type === 'send-pushes') {
    const position = Math.max(pushes.sender.position, Math.min(command.position, state.position));
    pushes.setSender({ session, vapid: command.vapid, position });
  } else if (command.type === 'add-call') {
    work.addOutcomes(command.to.length);
    for (const number of command.to) pushes.change(number, (one) => withCall(one, command));
  } else pushes.change(command.subscription, (one) => afterPush(one, command, time));
  return undefined;
}

function withCall(subscription: Subscription, added: Of<typeof addCall>): Subscription {
  const { room, index, position, time, isDeleted } = added;
  const { calls: before, through } = subscription;
  if (isDeleted)
    return { ...subscription, calls: before.map((one) => (one.position === position ? { ...one, isDeleted } : one)) };
  if (position <= through) return subscription;
  // A busy room must not push out the calls of others, and what is on the screen gives way to what is not there yet.
  const ofRoom = before.filter((one) => one.room === room);
  const crowd = ofRoom.length >= MAX_CALLS_OF_ROOM ? ofRoom : before.length >= MAX_CALLS ? before : [];
  const dropped = crowd.find(({ isShown }) => isShown) ?? crowd[0];
  const call = { room, index, position, time, isShown: false, isDeleted };
  return { ...subscription, through: position, calls: [...before.filter((one) => one !== dropped), call] };
}

function afterPush(subscription: Subscription, report: Of<typeof pushed>, time: number): Subscription | undefined {
  const { result, shown, ended } = report;
  const { failures } = subscription;
  if (result === 'gone') return undefined;
  if (result === 'failed' && failures < MAX_FAILURES) {
    const retryAt = time + Math.min(MOST_RETRY_MS, FIRST_RETRY_MS * 2 ** failures);
    return { ...subscription, failures: failures + 1, retryAt };
  }
  const left = result === 'failed' ? [] : subscription.calls.filter(({ position }) => !ended.includes(position));
  const calls = left.map((one) => (one.position === shown ? { ...one, isShown: true } : one));
  return { ...subscription, failures: 0, retryAt: 0, calls };
}
