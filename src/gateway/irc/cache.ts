/**
 * What all connections of a gateway share: who is here through it, and what IRC clients ask for and the chat does not keep, such as real
 * names. It is gone when the gateway stops; then a nick stands for what is missing.
 */

import { sha256 } from '#crypto';
import type { PersonRow } from '../../chat/features/membership';
import { fold } from '../../chat/names';
import type { RoomEvent } from '../../client/session/events';
import { remember } from '../remember';

/** What a client says about its person. */
export interface Profile {
  /** The user name, as IRC has it between `!` and `@`. */
  readonly user: string;
  readonly realName: string;
  /** The name with which the person has logged in; '' for a guest. */
  readonly account: string;
  /** Whether WHOIS hides rooms from people who are not in them (user mode `i`). */
  readonly isInvisible: boolean;
  /** Whether their client says that it is a bot (user mode `B`). The chat's own bots need not. */
  readonly isBot: boolean;
}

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

/** For how many people, and how many rooms of each, a `ReadTime` is. Without it, a client gets the time of the line. */
const MAX_READERS = 2000;
const MAX_READ_TIMES = 32;

/** Somebody as a line names them. A nick may have had other owners, so the number says who it is. */
export interface Who {
  readonly nick: string;
  /** The person's number; missing: the line was imported without a person. */
  readonly author?: number | undefined;
}

/** Whom a row of an answer names. */
export function whoOf({ name, person }: Pick<PersonRow, 'name' | 'person'>): Who {
  return { nick: name, author: person };
}

/**
 * Bots take a host for a person, so each person has their own. It has one dot only: bots ban the whole domain of a longer one.
 * Where somebody connects from stays between them and their gateway.
 */
export function hostOf({ nick, author }: Who): string {
  return author ? `${author.toString(36)}.synod` : `old-${shortKey(nick).slice(0, 12)}.synod`;
}

export class GatewayCache {
  /** By the person's number. */
  private readonly profiles = new Map<number, Profile>();
  /** By the person's number. Only somebody who is known not to be a guest has an account. */
  private readonly isAnonymous = new Map<number, boolean>();
  private max = 0;
  private readonly awayTexts = new Map<string, string>();
  private readonly topicChanges = new Map<string, TopicChange>();
  /** The folded nicks of the people in each room that a connection is in, by folded room. */
  private readonly members = new Map<string, Set<string>>();
  /** The events that `members` has already. */
  private joins = new WeakSet<RoomEvent>();
  /** The times that clients named when they marked something as read, by folded nick and room. */
  private readonly readTimes = new Map<string, Map<string, ReadTime>>();
  /** The position of the last reaction that somebody has got in a room, by their number and the room. */
  private readonly lastTags = new Map<string, number>();

  profileOf({ nick, author = 0 }: Who): Profile {
    const known = this.profiles.get(author);
    if (known) return known;
    const account = this.isAnonymous.get(author) === false ? nick : '';
    return { user: userName(nick), realName: nick, account, isInvisible: false, isBot: false };
  }

  setAnonymous({ author }: Who, isAnonymous: boolean): void {
    if (author && this.isAnonymous.get(author) !== isAnonymous) remember(this.isAnonymous, author, isAnonymous);
  }

  /** How lines name their author: `nick!user@host`. */
  sourceOf(who: Who): string {
    return `${who.nick}!${this.profileOf(who).user}@${hostOf(who)}`;
  }

  setProfile(who: Who, change: Partial<Profile>): void {
    if (who.author) remember(this.profiles, who.author, { ...this.profileOf(who), ...change });
  }

  /** The away text of somebody, as far as is known; '' if they are here. */
  awayOf(nick: string): string {
    return (this.awayTexts.size > 0 && this.awayTexts.get(fold(nick))) || '';
  }

  setAway(nick: string, text: string): void {
    if (text !== '') remember(this.awayTexts, fold(nick), text);
    else if (this.awayTexts.size > 0) this.awayTexts.delete(fold(nick));
  }

  topicOf(room: string): TopicChange | undefined {
    return this.topicChanges.get(fold(room));
  }

  /** The most people that were ever here, as far as the gateway was told. @param now how many are here now */
  maxPeople(now: number): number {
    this.max = Math.max(this.max, now);
    return this.max;
  }

  setMembers(room: string, nicks: readonly string[]): void {
    remember(this.members, fold(room), new Set(nicks.map(fold)));
    // The list may be from before them.
    this.joins = new WeakSet();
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

  /** The position of the last reaction in a room that somebody has got at this gateway; 0 if none is known. */
  tagsGot({ author }: Who, room: string): number {
    return this.lastTags.get(`${author} ${room}`) ?? 0;
  }

  onTagsGot(who: Who, room: string, position: number): void {
    remember(this.lastTags, `${who.author} ${room}`, Math.max(position, this.tagsGot(who, room)));
  }

  /** Several connections may report the same event. That does no harm. */
  onRoomEvent(happened: RoomEvent): void {
    const { event, room, nick, author, text, time, before } = happened;
    switch (event) {
      case 'join':
        if (this.joins.has(happened)) return;
        this.joins.add(happened);
        this.members.get(fold(room))?.add(fold(nick));
        this.setAnonymous({ nick, author }, happened.anonymous === true);
        return;
      case 'leave':
      case 'kick':
        this.members.get(fold(room))?.delete(fold(nick));
        return;
      case 'quit':
        this.members.get(fold(room))?.delete(fold(nick));
        this.awayTexts.delete(fold(nick));
        this.readTimes.delete(fold(nick));
        return;
      case 'renamed':
      case 'room-deleted':
        this.topicChanges.delete(fold(room));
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
    move(this.awayTexts, old, now);
    move(this.readTimes, old, now);
  }
}

/** A client may name any text as a room. */
function shortKey(name: string): string {
  return sha256(Buffer.from(fold(name)));
}

/** Another connection may have moved it already, and somebody else may have the old nick since. */
function move<Value>(map: Map<string, Value>, from: string, to: string): void {
  const value = map.get(from);
  if (value === undefined || map.has(to)) return;
  map.delete(from);
  map.set(to, value);
}

/** The longest user name. */
const USER_CHARS = 16;

/** Makes a user name of what a client calls itself: only characters that no client misreads. */
export function userName(text: string): string {
  return text.replace(/[^A-Za-z0-9_.-]/g, '').slice(0, USER_CHARS) || 'user';
}
