/** The part of the paging model that knows people, rooms and groups. It learns of them only from accepted commands. */

import type { Command } from '../../../../src/chat/api/commands';
import type { AttemptResult, ChannelName } from '../../../../src/chat/values/outbox';
import { DAY_MS, ScheduleModel } from '../schedule-model';

export const MINUTE_MS = 60_000;
/** A push subscription is broken after this many failures in a row, and any other contact method after one. */
const PUSH_FAILURES = 3;
/** After this many failures in a row, the chat drops what a push subscription has queued, and counts anew. */
const MAX_FAILURES = 150;

export interface Person {
  readonly nick: string;
  role: 'admin' | 'member' | 'guest';
  /** The confirmed contact methods. Each has the number of failed attempts that count against it. */
  readonly methods: Map<ChannelName, { failures: number }>;
  hasOptedOut: boolean;
  /** Whether a push to this person has failed. The chat may then count them as unreachable, or not. */
  isFailing: boolean;
  readonly ignored: Set<string>;
}

export interface Room {
  readonly members: Set<string>;
  isPrivate: boolean;
}

interface Group {
  /** Its fixed members, which do not count while it has a schedule. */
  members: readonly string[];
  schedule?: ScheduleModel | undefined;
  fallback?: { readonly group: string; readonly afterMs: number } | undefined;
}

const membersOf = ({ members, schedule }: Group) => (schedule ? [schedule.onCall] : members);

function endSchedule(group: Group): void {
  Object.assign(group, { members: membersOf(group), schedule: undefined });
}

export class Roster {
  readonly people = new Map<string, Person>();
  /** The rooms by every name that they have had. */
  private readonly rooms = new Map<unknown, Room>();
  private readonly groups = new Map<string, Group>();
  /** The channels that a running gateway offers, and whether one of these gateways can use the service. */
  readonly channels = new Map<ChannelName, boolean>([['web-push', true]]);
  private wallTime = 0;

  add(nick: string, role: Person['role']): void {
    this.people.set(nick, { nick, role, methods: new Map(), hasOptedOut: false, isFailing: false, ignored: new Set() });
  }

  room(name: unknown): Room {
    if (!this.rooms.has(name)) this.rooms.set(name, { members: new Set(), isPrivate: false });
    return this.rooms.get(name) as Room;
  }

  get admins(): readonly Person[] {
    return [...this.people.values()].filter(({ role }) => role === 'admin');
  }

  setWallTime(time: number): void {
    this.wallTime = time;
    for (const { schedule } of this.groups.values()) schedule?.setTime(time);
  }

  onAccepted(by: string, command: Command): void {
    const sender = this.people.get(by) as Person;
    const named = this.people.get('who' in command ? String(command.who) : '');
    if (command.type === 'join') this.room(command.room).members.add(by);
    if (command.type === 'leave') this.room(command.room).members.delete(by);
    if (command.type === 'kick') this.room(command.room).members.delete(String(command.who));
    if (command.type === 'add-to-room' || command.type === 'invite-guest')
      this.room(command.room).members.add(String(command.nick));
    if (command.type === 'rename-room') this.rooms.set(command.name, this.room(command.room));
    if (command.type === 'set-room-option' && command.option === 'invite-only')
      this.room(command.room).isPrivate = command.on;
    if (command.type === 'subscribe' && !sender.methods.has('web-push'))
      sender.methods.set('web-push', { failures: 0 });
    if (command.type === 'unsubscribe') sender.methods.delete('web-push');
    if (command.type === 'confirm-mailbox') sender.methods.set('mail', { failures: 0 });
    if (command.type === 'set-mailbox' && command.email === '') sender.methods.delete('mail');
    if (command.type === 'remove-pager') sender.methods.delete(command.service);
    if (command.type === 'allow-urgent') sender.hasOptedOut = !command.on;
    if (command.type === 'ignore' && command.on) sender.ignored.add(String(command.nick));
    if (command.type === 'role' && named) named.role = command.role;
    if (command.type === 'make-guest' && named) named.role = 'guest';
    if (command.type === 'remove-person' || command.type === 'erase-person') this.remove(String(command.who));
    if (command.type === 'set-group')
      this.groups.set(command.group, { ...this.groups.get(command.group), members: command.nicks.map(String) });
    if (command.type === 'set-group-fallback') {
      const fallback = { group: command.fallback, afterMs: command.afterMinutes * MINUTE_MS };
      (this.groups.get(command.group) as Group).fallback = command.fallback ? fallback : undefined;
    }
    const group = 'group' in command ? this.groups.get(String(command.group)) : undefined;
    if (group) this.applyToSchedule(by, group, command);
  }

  private remove(nick: string): void {
    this.people.delete(nick);
    for (const group of this.groups.values()) {
      group.schedule?.remove(nick);
      if (group.schedule?.order.length === 0) endSchedule(group);
    }
  }

  /** The model knows only daily rotations in UTC, and only cancellations of the newest override. */
  private applyToSchedule(by: string, group: Group, command: Command): void {
    if (command.type === 'set-schedule') {
      const [order, local] = [command.nicks.map(String), Date.parse(`${command.start}Z`)];
      const members = [...new Set(group.members)].filter((nick) => this.people.has(nick));
      const holder = group.schedule?.holder ?? (members.length === 1 ? members : order)[0];
      const timing = { days: 1, local, instants: [local, local + DAY_MS], now: this.wallTime };
      group.schedule = Object.assign(group.schedule ?? new ScheduleModel(), { order, holder, ...timing });
    }
    const { schedule } = group;
    if (!schedule) return;
    if (command.type === 'remove-schedule') endSchedule(group);
    if (command.type === 'cancel-override') schedule.covers = schedule.covers.slice(0, -1);
    if (command.type !== 'add-override') return;
    const [from, to] = [Date.parse(command.from ?? ''), Date.parse(command.to ?? '')];
    schedule.covers = [...schedule.covers, { id: 0, nick: String(command.nick), by, from, to, isImmediate: false }];
  }

  /** @param isDismissal whether the attempt has only withdrawn notifications */
  onAttempt(nick: string, channel: ChannelName, result: AttemptResult, isDismissal: boolean): void {
    const method = this.people.get(nick)?.methods.get(channel);
    const saysNothing = result === 'skipped' || result === 'unavailable';
    if (!method || saysNothing || (isDismissal && (result === 'accepted' || channel !== 'web-push'))) return;
    if (result === 'accepted') method.failures = 0;
    else method.failures = channel === 'web-push' ? (method.failures + 1) % (MAX_FAILURES + 1) : 1;
  }

  /** Whether a person has a contact method that is not known to be broken, and whose service a gateway can use. */
  hasWorkingMethod({ methods }: Person): boolean {
    return [...methods].some(
      ([channel, { failures }]) =>
        this.channels.get(channel) && failures < (channel === 'web-push' ? PUSH_FAILURES : 1),
    );
  }

  /** Whether a page may go to a person: a member is paged for a public room without being in it, and a guest is not. */
  mayKnow({ nick, role }: Person, { members, isPrivate }: Room): boolean {
    return members.has(nick) || (!isPrivate && role !== 'guest');
  }

  /** Whether a page for this room would wake a person, unless their device fails. */
  isReachable(person: Person, room: Room): boolean {
    return this.mayKnow(person, room) && this.hasWorkingMethod(person) && !person.hasOptedOut;
  }

  /**
   * Lists the members of a group and of its fallbacks whose turn has come after `elapsedMs` without an answer. A group in
   * which nobody is worth waiting for delays no fallback.
   */
  onCall(group: string, elapsedMs = Number.POSITIVE_INFINITY, isWorthWaiting = (_: Person) => true): readonly Person[] {
    const chain = new Set<Group>();
    const found: Person[] = [];
    let leftMs = elapsedMs;
    for (let one = this.groups.get(group); one && !chain.has(one) && leftMs >= 0;) {
      const members = membersOf(one).flatMap((nick) => this.people.get(nick) ?? []);
      chain.add(one);
      found.push(...members);
      if (members.some(isWorthWaiting)) leftMs -= one.fallback?.afterMs ?? 0;
      one = this.groups.get(one.fallback?.group ?? '');
    }
    return found;
  }

  /** Who is paged after `elapsedMs` without an answer: those on call, or the admins if none of them is reachable. */
  recipients(
    group: string,
    room: Room,
    elapsedMs: number,
    isReachable: (person: Person) => boolean,
  ): readonly Person[] {
    const admins = this.onCall(group).some(isReachable) ? [] : this.admins;
    return [...this.onCall(group, elapsedMs, isReachable), ...admins].filter((one) => this.mayKnow(one, room));
  }
}
