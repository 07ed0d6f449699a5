/**
 * The settings that follow a person to all their devices: favourite rooms, keywords, ignored people, and when notifications are
 * paused. They are private, so no event is emitted. Each command changes one item, so two devices cannot undo each other's changes.
 */

import {
  count,
  countTo,
  flag,
  listOf,
  type Of,
  optional,
  record,
  text,
  textTo,
  type ValuesOf,
  withDefault,
} from '../../lib/schema';
import { notInRoom, roomOrConversation } from '../access/preconditions';
import { visibleAuthor, visiblePerson } from '../access/visibility';
import type { Request } from '../application';
import { command, type DateOf, feature, query, type Result } from '../feature';
import { PersonKey } from '../ids';
import { refuseNote } from '../messages/text';
import { fold, isConversation, roomLabel } from '../names';
import { KeywordIndex } from '../notifications/keywords';
import { isBot } from '../people/people';
import { type Refusal, refuse } from '../refusals';
import { conversationOf, maxRoomKeyUnits } from '../rooms/rooms';
import { KeyedTable } from '../state/keyed-table';
import type { ChatState } from '../state/state';
import type { TableFormat } from '../state/table';
import { Pushes } from './push';

export const MAX_FAVOURITES = 64;
export const MAX_KEYWORDS = 20;
/** The longest keyword, in UTF-16 units. */
export const MAX_KEYWORD_UNITS = 64;
export const MAX_IGNORED = 200;
export const MAX_PAUSE_MINUTES = 90 * 24 * 60;

const TIME_OF_DAY = /^([01]\d|2[0-3]):[0-5]\d$/;
export const TimeZone = textTo(64);

/** The fields that the table and the query have in common. */
const COMMON_FIELDS = {
  keywords: listOf(textTo(MAX_KEYWORD_UNITS), MAX_KEYWORDS),
  /** When the pause of notifications ends, in milliseconds since the epoch; 0 for no pause. */
  pausedUntil: count,
  /** The daily period without notifications, such as 22:00 to 07:00. It includes `from`, but not `to`. */
  quietHours: optional(record({ from: textTo(5), to: textTo(5) })),
  /** The person's IANA time zone, for their quiet hours and their profile; '' if it is not set. */
  timeZone: TimeZone,
};

const PersonalSettings = record({
  key: PersonKey,
  /** The keys of rooms and conversations. */
  favourites: listOf(text, MAX_FAVOURITES),
  /** The numbers of people, so that a new nick does not get around it. */
  ignored: listOf(count, MAX_IGNORED),
  ...COMMON_FIELDS,
});
export type PersonalSettings = Of<typeof PersonalSettings>;

export const DEFAULT_SETTINGS = {
  favourites: [],
  ignored: [],
  keywords: [],
  pausedUntil: 0,
  quietHours: undefined,
  timeZone: '',
} as const;

export class Settings extends KeyedTable<PersonalSettings> {
  static readonly format: TableFormat<PersonalSettings> = {
    name: 'settings',
    row: PersonalSettings,
    check: ({ key }, snapshot) => snapshot.oncePerPerson('row of settings', key),
    bounds: (limits) => ({ 'settings.favourites[]': maxRoomKeyUnits(limits) }),
  };

  /** The people whose settings changed in the last round. Not part of the replicated state. */
  readonly changed = new Set<PersonKey>();
  /** An index for the server that receives a message. Applying a round must not use it, as it depends on the Unicode version. */
  readonly keywords = new KeywordIndex<PersonKey>();
  /** Everybody who has ever changed a setting. A row stays after a reset, so that devices that were offline learn of the reset. */
  readonly byPerson: ReadonlyMap<PersonKey, PersonalSettings> = this.byKey;

  override restore(rows: readonly PersonalSettings[]): void {
    super.restore(rows);
    for (const row of rows) this.keywords.set(row.key, row.keywords);
  }

  of(key: PersonKey): Omit<PersonalSettings, 'key'> {
    return this.byKey.get(key) ?? DEFAULT_SETTINGS;
  }

  /** @param author a person's number */
  ignores(key: PersonKey, author: number): boolean {
    return this.of(key).ignored.includes(author);
  }

  set(key: PersonKey, change: Partial<PersonalSettings>): void {
    this.byKey.set(key, { ...this.of(key), ...change, key });
    if (change.keywords) this.keywords.set(key, change.keywords);
    this.changed.add(key);
    this.state.note(`settings ${key} ${JSON.stringify(Object.entries(change))}`);
  }

  onRoundStart(): void {
    if (this.changed.size > 0) this.changed.clear();
  }

  /** Drops the favourites that the person is no longer in. */
  onRoomLeft(key: PersonKey): void {
    const { roomsByKey, people } = this.state;
    const before = this.of(key).favourites;
    const favourites = before.filter((room) => (isConversation(room) ? roomsByKey : people.get(key)?.rooms)?.has(room));
    if (favourites.length < before.length) this.set(key, { favourites });
  }

  onRoomRemoved(room: string): void {
    if (isConversation(room)) for (const key of conversationOf(room)) this.onRoomLeft(key);
  }

  onPersonErased(number: number): void {
    this.onPersonForgotten(this.state.personNumbered(number)?.key ?? '');
  }

  onPersonForgotten(key: PersonKey): void {
    this.byKey.delete(key);
    this.keywords.set(key, []);
  }
}

// ---- Commands -----------------------------------------------------------------------------------------------------

/** Stores a change. Bots have no settings, because one member could multiply their keywords with them. */
function save({ application, state, person }: Request, change: Partial<PersonalSettings>): Result {
  if (isBot(person)) return refuse('bot-settings');
  state.table(Settings).set(person.key, change);
  if (change.ignored) application.onAttentionChanged(person.key);
  state.table(Pushes).touch(person.key);
  // Each of the person's devices is sent all settings again.
  const { favourites, keywords, ignored } = state.table(Settings).of(person.key);
  const items = favourites.length + keywords.length + ignored.length;
  application.work.addOutcomes(items);
  application.work.chargeScan(person.key, items);
}

const on = withDefault(flag, true);

const favourite = command('favourite', { room: text, on }, (request, { room: name, on }): Result => {
  const { state, person } = request;
  const room = roomOrConversation(state, person, name);
  if (!room) return notInRoom(name);
  const { favourites } = state.table(Settings).of(person.key);
  const others = favourites.filter((key) => key !== room.key);
  if (on && others.length >= MAX_FAVOURITES) return refuse('own-list-full', MAX_FAVOURITES, 'favourites');
  // Another device may not list an old conversation yet.
  if (on && isConversation(room.key)) request.application.onAttentionChanged(person.key, room.key);
  return save(request, { favourites: on ? [...others, room.key] : others });
});

const keyword = command('keyword', { text, on }, (request, { text: word, on }): Result => {
  const { state, person } = request;
  if (word.length > MAX_KEYWORD_UNITS || !/^\S+$/.test(word) || refuseNote(word, state.limits))
    return refuse('bad-keyword', MAX_KEYWORD_UNITS);
  const { keywords } = state.table(Settings).of(person.key);
  // Folding the keywords is slow, and is also done for a command that is then refused.
  request.application.work.chargeScan(person.key, keywords.join('').length);
  const folded = fold(word);
  const others = keywords.filter((one) => fold(one) !== folded);
  if (on && others.length >= MAX_KEYWORDS) return refuse('own-list-full', MAX_KEYWORDS, 'keywords');
  return save(request, { keywords: on ? [...others, word] : others });
});

/** What a guest's list shows for an ignored person whom the guest no longer sees. No real nick begins with `_`. */
const hiddenNick = (number: number) => `_${number}`;

const ignore = command('ignore', { nick: text, on }, (request, { nick, on }): Result => {
  const { state, person } = request;
  const { ignored } = state.table(Settings).of(person.key);
  const hidden = ignored.find((number) => nick === hiddenNick(number));
  const other = hidden ? state.personNumbered(hidden) : visiblePerson(state, person.key, nick);
  if (!other) return refuse('no-such-nick', nick);
  if (other.key === person.key) return refuse('ignoring-self');
  // Anonymous users whose accounts were deleted must not fill the list.
  const others = ignored.filter((one) => one !== other.number && state.personNumbered(one));
  if (on && others.length >= MAX_IGNORED) return refuse('own-list-full', MAX_IGNORED, 'ignored');
  return save(request, { ignored: on ? [...others, other.number] : others });
});

/** Pauses notifications from now on. 0 minutes ends the pause. */
const pause = command('pause', { minutes: countTo(MAX_PAUSE_MINUTES) }, (request, { minutes }): Result => {
  const until = Math.min(request.application.time + 60_000 * minutes, Number.MAX_SAFE_INTEGER);
  return save(request, { pausedUntil: minutes === 0 ? 0 : until });
});

/**
 * Sets the quiet hours, or removes them if `from` and `to` are empty. The client checks that the time zone exists: servers may have
 * different time zone databases, and must all come to the same result.
 */
const quietHours = command(
  'quiet-hours',
  { from: withDefault(text, ''), to: withDefault(text, ''), timeZone: withDefault(TimeZone, '') },
  (request, { from, to, timeZone }): Result => {
    if (from === '' && to === '') return save(request, { quietHours: undefined });
    if (!TIME_OF_DAY.test(from) || !TIME_OF_DAY.test(to) || from === to) return refuse('bad-quiet-hours');
    const before = request.state.table(Settings).of(request.person.key).timeZone;
    const zone = timeZone || before;
    if (zone !== before) request.state.onPersonChanged(request.person);
    return refuseTimeZone(zone, true) ?? save(request, { quietHours: { from, to }, timeZone: zone });
  },
);

export function refuseTimeZone(timeZone: string, hasQuietHours: boolean): Refusal | undefined {
  if (timeZone === '' ? !hasQuietHours : /^[\w/+-]+$/.test(timeZone)) return undefined;
  return refuse(hasQuietHours ? 'time-zone-needed' : 'bad-time-zone');
}

// ---- The query ----------------------------------------------------------------------------------------------------

const ROW = { favourites: listOf(text), ignored: listOf(record({ person: count, nick: text })), ...COMMON_FIELDS };
/** A person's settings as their clients get them, with the current names of rooms and people. */
export type OwnSettings = ValuesOf<typeof ROW>;

export function ownSettings(state: ChatState, key: PersonKey): OwnSettings {
  const { favourites, ignored, keywords, pausedUntil, quietHours, timeZone } = state.table(Settings).of(key);
  return {
    favourites: favourites.map((room) => state.nameFor(key, room)),
    ignored: ignored
      .flatMap((one) => state.personNumbered(one) ?? [])
      .map(({ number }) => ({ person: number, nick: visibleAuthor(state, key, number)?.nick ?? hiddenNick(number) })),
    keywords,
    pausedUntil: pausedUntil > state.time ? pausedUntil : 0,
    quietHours,
    timeZone,
  };
}

/** One line for each setting. */
function formatSettings(own: OwnSettings, dateOf: DateOf): readonly string[] {
  const { favourites, ignored, keywords, pausedUntil, quietHours, timeZone } = own;
  return [
    `favourites: ${favourites.map((room) => roomLabel(room)).join(', ') || 'none'}`,
    `keywords: ${keywords.join(', ') || 'none'}`,
    ignored.length === 0 ? 'nobody is ignored' : `ignored: ${ignored.map(({ nick }) => nick).join(', ')}`,
    `notifications are ${pausedUntil ? `paused until ${dateOf(pausedUntil, true)}` : 'not paused'}`,
    `quiet hours: ${quietHours ? `${quietHours.from} to ${quietHours.to}, ${timeZone}` : 'none'}`,
  ];
}

/** The server also sends the result unprompted (server/clients/settings-updates.ts). */
const list = query('own-settings', {
  summary: 'your favourites, keywords, ignored people, pause and quiet hours',
  row: ROW,
  answer: ({ state, person }) => [ownSettings(state, person)],
  format: (rows, _, dateOf) => rows.flatMap((row) => formatSettings(row, dateOf)),
});

export const settings = feature({
  commands: [favourite, keyword, ignore, pause, quietHours],
  queries: [list],
  tables: [Settings],
});
