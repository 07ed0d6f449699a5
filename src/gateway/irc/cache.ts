/**
 * In-memory state shared by a gateway's IRC connections: away messages, and data that IRC needs but the chat does not store, such
 * as real names. It is lost when the gateway stops; a missing name defaults to the nick.
 */

import { sha256 } from '#crypto';
import { fold } from '../../chat/values/names';
import type { RoomEvent } from '../../client/session/events';
import type { Author } from '../../client/text/names';
import { setBounded } from '../../lib/bounded-map';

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

/** A read position in a room: the index of the last message read, and the exact timestamp that the client sent. */
export interface ReadTime {
  readonly index: number;
  readonly time: string;
}

/** For how many users MARKREAD timestamps are cached. On a cache miss, the time of the last read message is reported. */
const MAX_READERS = 2000;
/** For how many rooms per user MARKREAD timestamps are cached. */
const MAX_READ_TIMES = 32;

/**
 * A made-up IRC host name, so that real addresses are never shown. Each person has their own, because bots identify people by
 * host. It has only one dot, because bots ban the whole domain of a longer name.
 */
export function hostOf({ nick, author }: Author): string {
  return author ? `${author.toString(36)}.synod` : `old-${shortKey(nick).slice(0, 12)}.synod`;
}

export class GatewayCache {
  /** The profiles, by user ID. */
  private readonly profiles = new Map<number, Profile>();
  /** Whether each person is anonymous, by user ID. An account name is shown only for people known not to be anonymous. */
  private readonly isAnonymous = new Map<number, boolean>();
  /** The highest user count that this gateway has reported in LUSERS. */
  maxUsers = 0;
  private readonly awayTexts = new Map<number, string>();
  /** The last topic change seen for each case-folded room name. Another room may have taken that name since the change. */
  readonly topicChanges = new Map<string, Pick<RoomEvent, 'nick' | 'time' | 'text'>>();
  /** The timestamps that clients sent with MARKREAD, by user ID and room. */
  private readonly readTimes = new Map<number, Map<string, ReadTime>>();
  /** The log position of the last reaction or edit delivered to a person, by user ID and room. */
  private readonly lastChanges = new Map<string, number>();

  profileOf({ nick, author = 0 }: Author): Profile {
    const known = this.profiles.get(author);
    if (known) return known;
    const account = this.isAnonymous.get(author) === false ? nick : '';
    return { user: userName(nick), realName: nick, account, isInvisible: false, isBot: false };
  }

  setAnonymous({ author }: Author, isAnonymous: boolean): void {
    if (author && this.isAnonymous.get(author) !== isAnonymous) setBounded(this.isAnonymous, author, isAnonymous);
  }

  /** The IRC source prefix of a person: `nick!user@host`. */
  sourceOf(who: Author): string {
    return `${who.nick}!${this.profileOf(who).user}@${hostOf(who)}`;
  }

  setProfile(who: Author, change: Partial<Profile>): void {
    if (who.author) setBounded(this.profiles, who.author, { ...this.profileOf(who), ...change });
  }

  /** The cached away message of a person; '' if they are not known to be away. */
  awayOf(person: number): string {
    return this.awayTexts.get(person) ?? '';
  }

  setAway(person: number, text: string): void {
    if (text !== '') setBounded(this.awayTexts, person, text);
    else this.awayTexts.delete(person);
  }

  readTimeOf(person: number, room: string): ReadTime | undefined {
    return this.readTimes.get(person)?.get(shortKey(room));
  }

  setReadTime(person: number, room: string, read: ReadTime): void {
    const times = this.readTimes.get(person) ?? new Map<string, ReadTime>();
    setBounded(this.readTimes, person, times, MAX_READERS);
    setBounded(times, shortKey(room), read, MAX_READ_TIMES);
  }

  /** The log position of the last reaction or edit in a room that this gateway delivered to a person; 0 if unknown. */
  lastChange({ author }: Author, room: string): number {
    return this.lastChanges.get(`${author} ${room}`) ?? 0;
  }

  setLastChange(who: Author, room: string, position: number): void {
    setBounded(this.lastChanges, `${who.author} ${room}`, Math.max(position, this.lastChange(who, room)));
  }

  /** Applies a room event to the cache. It is idempotent, because several connections may report the same event. */
  onRoomEvent(roomEvent: RoomEvent): void {
    const { event, room, nick, author = 0, text, time } = roomEvent;
    switch (event) {
      case 'join':
        return this.setAnonymous(roomEvent, roomEvent.anonymous === true);
      case 'renamed':
      case 'room-deleted':
        return void this.topicChanges.delete(fold(room));
      case 'topic':
        return setBounded(this.topicChanges, fold(room), { nick, time, text });
      case 'online':
      case 'offline':
      case 'away':
        this.setAway(author, event === 'away' ? text : '');
    }
  }
}

/** Hashes a name to a key of fixed size, because a client can send text of any length as a room name. */
function shortKey(name: string): string {
  return sha256(Buffer.from(fold(name)));
}

/** The maximum length of an IRC user name. */
const USER_CHARS = 16;

/** Sanitizes a name for use as an IRC user name, keeping only characters that every client parses correctly. */
export function userName(text: string): string {
  return text.replace(/[^A-Za-z0-9_.-]/g, '').slice(0, USER_CHARS) || 'user';
}
