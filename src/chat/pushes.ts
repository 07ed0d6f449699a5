/**
 * What the log keeps for Web Push (ADR 46): subscriptions, the lines that call for each, when their people were last active, and which
 * gateway sends. It has no text of a line. Which lines call is worked out beside the log (server/push).
 */
import { count, flag, listOf, type Of, record, text } from '../lib/schema';
import type { Application, Request } from './apply';
import type { CommandOf, GroupCommand } from './commands';
import type { Refusal } from './events';
import type { Result } from './feature';
import { CALLED_LINE, DESTINATION, Ignored, MAX_CALLS } from './features/push';
import { PersonKey, type SessionId } from './ids';
import { isBot } from './people';
import type { Session } from './sessions';
import type { ChatState } from './state';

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

const Call = record({ ...CALLED_LINE, isShown: flag, isDeleted: flag });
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

export class Pushes {
  /** For whom a push may have become due in the last round. It is not part of the state. */
  readonly touched = new Set<PersonKey>();
  /** Subscribers are replaced, never changed in place. */
  private readonly table = new Map<PersonKey, Subscriber>();
  /** Whose each subscription is, by its number. */
  private readonly owners = new Map<number, PersonKey>();
  readonly byPerson: ReadonlyMap<PersonKey, Subscriber> = this.table;

  /** @param note gets each change, for the digest */
  constructor(
    private readonly note: (change: string) => void,
    public sender: PushSender = { session: '', vapid: '', position: 0 },
    subscribers: readonly Subscriber[] = [],
  ) {
    for (const one of subscribers) this.put(one);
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
  subscribe({ state, person, author }: Request, wanted: Omit<CommandOf<'subscribe'>, 'type'>): Result {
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
    this.note(`sender ${sender.session} ${sender.position}`);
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
    this.note(`pushes ${person} ${active.at} ${facts}`);
  }

  private put(subscriber: Subscriber): void {
    const { person, subscriptions } = subscriber;
    for (const { number } of this.of(person)?.subscriptions ?? []) this.owners.delete(number);
    for (const { number } of subscriptions) this.owners.set(number, person);
    if (subscriptions.length > 0) this.table.set(person, subscriber);
    else this.table.delete(person);
  }
}

// ---- The sender ---------------------------------------------------------------------------------------------------

type SenderCommand = CommandOf<'send-pushes' | 'add-call' | 'pushed'>;

export function isSenderCommand(command: GroupCommand): command is SenderCommand {
  return command.type === 'send-pushes' || command.type === 'add-call' || command.type === 'pushed';
}

/** Whether a session is that of a gateway which has proved that it may send. */
export function maySend({ sessions, people, access }: ChatState, id: SessionId): boolean {
  const session = sessions.get(id);
  return session !== undefined && session.device === access.doorKey && !people.has(session.person);
}

/** The session that sends; '' if there is none, or if its gateway is gone. */
export function presentSender(state: ChatState): SessionId {
  const { session } = state.pushes.sender;
  return state.sessions.get(session)?.online && maySend(state, session) ? session : '';
}

export function applySenderCommand(application: Application, session: SessionId, command: SenderCommand): Result {
  const { state, work, time } = application;
  const { pushes } = state;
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

function withCall(subscription: Subscription, added: CommandOf<'add-call'>): Subscription {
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

function afterPush(subscription: Subscription, pushed: CommandOf<'pushed'>, time: number): Subscription | undefined {
  const { result, shown, ended } = pushed;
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
