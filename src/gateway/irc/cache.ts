/**
 * In-memory state shared by a gateway's IRC connections: room members, and data that IRC needs but the chat does not store, such
 * as real names. It is lost when the gateway stops; a missing name defaults to the nick.
 */

import { sha256 } from '#crypto';
import type { PersonRow } from '../../chat/features/membership';
import { fold } from '../../chat/names';
import type { RoomEvent } from '../../client/session/events';
import { setBounded } from '../bounded-map';

/** The details that an IRC client has given about its user. */
export interface Profile {
  /** The user name, as IRC has it between `!` and `@`. */
  readonly user: string;
  readonly realName: string;
  /** The name with which the person logged in; '' for an anonymous user. */
  readonly account: string;
  /** Whether WHOIS hides rooms from people who are not in them (user mode `i`). */
  readonly isInvisible: boolean;
  /** Whether the client has set user mode `B` (bot). Bot accounts of the chat count as bots without it. */
  readonly isBot: boolean;
}

/** Who set the topic of a room, and when. */
export interface TopicChange {
  readonly nick: string;
  /** Milliseconds since the epoch. */
  readonly time: number;
}

/** A read position in a room: the index of the last message read, and the exact timestamp that the client sent. */
export interface ReadTime {
  readonly index: number;
  readonly time: string;
}

/** Limits on cached `ReadTime`s: people, and rooms per person. After an eviction, the client gets the message's own timestamp. */
const MAX_READERS = 2000;
const MAX_READ_TIMES = 32;

/** A person as a message or event identifies them. Nicks can change owners, so `author` is the stable identity. */
export interface Who {
  readonly nick: string;
  /** The person's number. Absent if the message was imported without a person. */
  readonly author?: number | undefined;
}

/** The person in a row of a query result. */
export function whoOf({ name, person }: Pick<PersonRow, 'name' | 'person'>): Who {
  return { nick: name, author: person };
}

/**
 * A made-up IRC host name, so that real addresses are never shown. Each person has their own, because bots identify people by
 * host. It has only one dot, because bots ban the whole domain of a longer name.
 */
export function hostOf({ nick, author }: Who): string {
  return author ? `${author.toString(36)}.synod` : `old-${shortKey(nick).slice(0, 12)}.synod`;
}

export class GatewayCache {
  /** The profiles, by person number. */
  private readonly profiles = new Map<number, Profile>();
  /** Whether each person is anonymous, by person number. An account name is shown only for people known not to be anonymous. */
  private readonly isAnonymous = new Map<number, boolean>();
  private max = 0;
  private readonly awayTexts = new Map<string, string>();
  private readonly topicChanges = new Map<string, TopicChange>();
  /** The folded nicks of the people in each room that a connection is in, by folded room. */
  private readonly members = new Map<string, Set<string>>();
  /** The join events already applied to `members`. */
  private joins = new WeakSet<RoomEvent>();
  /** The timestamps that clients sent with MARKREAD, by folded nick and room. */
  private readonly readTimes = new Map<string, Map<string, ReadTime>>();
  /** The log position of the last reaction or edit delivered to a person, by person number and room. */
  private readonly lastTags = new Map<string, number>();

  profileOf({ nick, author = 0 }: Who): Profile {
    const known = this.profiles.get(author);
    if (known) return known;
    const account = this.isAnonymous.get(author) === false ? nick : '';
    return { user: userName(nick), realName: nick, account, isInvisible: false, isBot: false };
  }

  setAnonymous({ author }: Who, isAnonymous: boolean): void {
    if (author && this.isAnonymous.get(author) !== isAnonymous) setBounded(this.isAnonymous, author, isAnonymous);
  }

  /** The IRC source prefix of a person: `nick!user@host`. */
  sourceOf(who: Who): string {
    return `${who.nick}!${this.profileOf(who).user}@${hostOf(who)}`;
  }

  setProfile(who: Who, change: Partial<Profile>): void {
    if (who.author) setBounded(this.profiles, who.author, { ...this.profileOf(who), ...change });
  }

  /** The cached away message of a nick; '' if they are not known to be away. */
  awayOf(nick: string): string {
    return (this.awayTexts.size > 0 && this.awayTexts.get(fold(nick))) || '';
  }

  setAway(nick: string, text: string): void {
    if (text !== '') setBounded(this.awayTexts, fold(nick), text);
    else if (this.awayTexts.size > 0) this.awayTexts.delete(fold(nick));
  }

  topicOf(room: string): TopicChange | undefined {
    return this.topicChanges.get(fold(room));
  }

  /** The highest user count that this gateway has seen, for LUSERS. @param now the current count */
  maxPeople(now: number): number {
    this.max = Math.max(this.max, now);
    return this.max;
  }

  setMembers(room: string, nicks: readonly string[]): void {
    setBounded(this.members, fold(room), new Set(nicks.map(fold)));
    // The new list may predate join events that were already applied, so allow them to be applied again.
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
    setBounded(this.readTimes, fold(nick), times, MAX_READERS);
    setBounded(times, shortKey(room), read, MAX_READ_TIMES);
  }

  /** The log position of the last reaction or edit in a room that this gateway delivered to a person; 0 if unknown. */
  tagsGot({ author }: Who, room: string): number {
    return this.lastTags.get(`${author} ${room}`) ?? 0;
  }

  onTagsGot(who: Who, room: string, position: number): void {
    setBounded(this.lastTags, `${who.author} ${room}`, Math.max(position, this.tagsGot(who, room)));
  }

  /** Applies a room event to the cache. It is idempotent, because several connections may report the same event. */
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
        setBounded(this.topicChanges, fold(room), { nick, time });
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

/** Hashes a name to a key of fixed size, because a client can send text of any length as a room name. */
function shortKey(name: string): string {
  return sha256(Buffer.from(fold(name)));
}

/** Moves an entry to a new nick, unless that has one: another connection may have moved it, and the old nick may have a new owner. */
function move<Value>(map: Map<string, Value>, from: string, to: string): void {
  const value = map.get(from);
  if (value === undefined || map.has(to)) return;
  map.delete(from);
  map.set(to, value);
}

/** The maximum length of an IRC user name. */
const USER_CHARS = 16;

/** Sanitizes a name for use as an IRC user name, keeping only characters that every client parses correctly. */
export function userName(text: string): string {
  return text.replace(/[^A-Za-z0-9_.-]/g, '').slice(0, USER_CHARS) || 'user';
}
