/**
 * What all connections of a door share: who is here through it, and what IRC clients ask for and the chat does not keep, such as real
 * names. It is gone when the door stops; then a nick stands for what is missing.
 */
import { fold } from '../chat/names';
import type { PresenceEvent } from '../client/session/events';
import { sha256 } from '../lib/crypto';
import { flag, type Of, record, text } from '../lib/schema';

/** What a client says about its person. */
export const Profile = record({
  /** The user name, as IRC has it between `!` and `@`. */
  user: text,
  realName: text,
  /** The name with which the person has logged in; '' for a guest. */
  account: text,
  /** Whether WHOIS hides rooms from people who are not in them (user mode `i`). */
  isInvisible: flag,
  /** Whether their client has the powers of an operator (OPER). */
  isOperator: flag,
});
export type Profile = Of<typeof Profile>;

/** Who set the topic of a room, and when. */
export interface TopicChange {
  readonly nick: string;
  /** Milliseconds since the epoch. */
  readonly time: number;
}

/** How far somebody has read a room: the last line, and the exact time that their client gave. */
export interface ReadTime {
  readonly index: number;
  readonly time: string;
}

/** For how many rooms, people and conversations something is remembered, at most. */
const MAX_REMEMBERED = 100_000;
/** For how many people, and how many rooms of each, a `ReadTime` is. Without it, a client gets the time of the line. */
const MAX_READERS = 2000;
const MAX_READ_TIMES = 32;

export class Here {
  /** By folded nick. */
  private readonly profiles = new Map<string, Profile>();
  /** By folded nick. Only somebody who is known not to be a guest has an account. */
  private readonly isGuest = new Map<string, boolean>();
  private most = 0;
  private readonly awayTexts = new Map<string, string>();
  private readonly topicChanges = new Map<string, TopicChange>();
  /** The folded nicks of the people in each room that a connection is in, by folded room. */
  private readonly members = new Map<string, Set<string>>();
  /** The times that clients named when they marked something as read, by folded nick and room. */
  private readonly readTimes = new Map<string, Map<string, ReadTime>>();

  profileOf(nick: string): Profile {
    const known = this.profiles.get(fold(nick));
    if (known) return known;
    const account = this.isGuest.get(fold(nick)) === false ? nick : '';
    return { user: userName(nick), realName: nick, account, isInvisible: false, isOperator: false };
  }

  setGuest(nick: string, isGuest: boolean): void {
    remember(this.isGuest, fold(nick), isGuest);
  }

  /** How lines name their author: `nick!user@synod`. Where somebody connects from stays between them and their door. */
  sourceOf(nick: string): string {
    return `${nick}!${this.profileOf(nick).user}@synod`;
  }

  setProfile(nick: string, change: Partial<Profile>): void {
    remember(this.profiles, fold(nick), { ...this.profileOf(nick), ...change });
  }

  /** Replaces what is left of whoever had the new nick: no event tells when a guest without rooms goes. */
  moveProfile(profile: Profile, before: string, after: string): void {
    if (this.profiles.get(fold(before)) === profile) this.profiles.delete(fold(before));
    this.setProfile(after, profile);
  }

  /** The away text of somebody, as far as is known; '' if they are here. */
  awayOf(nick: string): string {
    return this.awayTexts.get(fold(nick)) ?? '';
  }

  setAway(nick: string, text: string): void {
    if (text === '') this.awayTexts.delete(fold(nick));
    else remember(this.awayTexts, fold(nick), text);
  }

  topicOf(room: string): TopicChange | undefined {
    return this.topicChanges.get(fold(room));
  }

  /** The most people that were ever here, as far as the door was told. @param now how many are here now */
  mostPeople(now: number): number {
    this.most = Math.max(this.most, now);
    return this.most;
  }

  knowsMembers(room: string): boolean {
    return this.members.has(fold(room));
  }

  setMembers(room: string, nicks: readonly string[]): void {
    remember(this.members, fold(room), new Set(nicks.map(fold)));
  }

  /** Whether somebody is in one of these rooms. */
  isInOneOf(nick: string, rooms: Iterable<string>): boolean {
    const folded = fold(nick);
    for (const room of rooms) if (this.members.get(room)?.has(folded)) return true;
    return false;
  }

  readTimeOf(nick: string, room: string): ReadTime | undefined {
    return this.readTimes.get(fold(nick))?.get(shortKey(room));
  }

  setReadTime(nick: string, room: string, read: ReadTime): void {
    const times = this.readTimes.get(fold(nick)) ?? new Map<string, ReadTime>();
    remember(this.readTimes, fold(nick), times, MAX_READERS);
    remember(times, shortKey(room), read, MAX_READ_TIMES);
  }

  /** Several connections may report the same event. That does no harm. */
  onPresence({ event, room, nick, text, time, before }: PresenceEvent): void {
    switch (event) {
      case 'join':
        this.members.get(fold(room))?.add(fold(nick));
        this.setGuest(nick, text === 'guest');
        return;
      case 'leave':
      case 'kick':
        this.members.get(fold(room))?.delete(fold(nick));
        return;
      case 'quit':
        this.members.get(fold(room))?.delete(fold(nick));
        this.profiles.delete(fold(nick));
        this.isGuest.delete(fold(nick));
        this.awayTexts.delete(fold(nick));
        this.readTimes.delete(fold(nick));
        return;
      case 'shut':
        this.members.delete(fold(room));
        return;
      case 'nick':
        this.rename(nick, text, room);
        return;
      case 'topic':
        remember(this.topicChanges, fold(room), { nick, time });
        return;
      case 'online':
      case 'offline':
      case 'away':
        if (before !== undefined) this.rename(before, nick, '');
        this.setAway(nick, event === 'away' ? text : '');
    }
  }

  private rename(before: string, after: string, room: string): void {
    const [old, now] = [fold(before), fold(after)];
    if (old === now) return;
    if (this.members.get(fold(room))?.delete(old)) this.members.get(fold(room))?.add(now);
    move(this.profiles, old, now);
    move(this.isGuest, old, now);
    move(this.awayTexts, old, now);
    move(this.readTimes, old, now);
  }
}

/** A client may name any text as a room. */
function shortKey(room: string): string {
  return sha256(Buffer.from(fold(room)));
}

/** Another connection may have moved it already, and somebody else may have the old nick since. */
function move<Value>(map: Map<string, Value>, from: string, to: string): void {
  const value = map.get(from);
  if (value === undefined || map.has(to)) return;
  map.delete(from);
  map.set(to, value);
}

/** Sets a value, and forgets the oldest one if there are too many. */
export function remember<Value>(map: Map<string, Value>, key: string, value: Value, most = MAX_REMEMBERED): void {
  map.delete(key);
  map.set(key, value);
  const [oldest] = map.keys();
  if (map.size > most) map.delete(oldest as string);
}

/** The longest user name. */
const USER_CHARS = 16;

/** Makes a user name of what a client calls itself: only characters that no client misreads. */
export function userName(text: string): string {
  return text.replace(/[^A-Za-z0-9_.-]/g, '').slice(0, USER_CHARS) || 'user';
}
