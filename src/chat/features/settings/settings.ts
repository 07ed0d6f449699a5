/**
 * The settings that follow a person to all their devices: favourite rooms, keywords, ignored people, and when notifications are
 * paused. They are private, so no event is emitted. Each command changes one item, so two devices cannot undo each other's changes.
 */

import {
  count,
  countTo,
  flag,
  listOf,
  nameOrId,
  type Of,
  optional,
  record,
  text,
  textTo,
  type ValuesOf,
  withDefault,
} from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { command, type DateOf, feature, query, type Result, roomCommand } from '../../rules/feature';
import { visibleAuthor, visiblePerson } from '../../rules/visibility';
import { isBot } from '../../state/people';
import { conversationOf, maxRoomKeyUnits } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { PersonKey } from '../../values/ids';
import { KeywordIndex } from '../../values/keywords';
import { MAX_PAUSE_MINUTES } from '../../values/limits';
import { fold, isConversation, roomLabel } from '../../values/names';
import { type Refusal, refuse } from '../../values/refusals';
import { refuseNote } from '../../values/text';

export const MAX_FAVOURITES = 64;
export const MAX_KEYWORDS = 20;
/** The longest keyword, in UTF-16 units. */
export const MAX_KEYWORD_UNITS = 64;
export const MAX_IGNORED = 200;

const TIME_OF_DAY = /^([01]\d|2[0-3]):[0-5]\d$/;
export const TimeZone = textTo(64);

/** The fields that the table and the query have in common. */
const COMMON_FIELDS = {
  keywords: listOf(textTo(MAX_KEYWORD_UNITS), MAX_KEYWORDS),
  /** When the pause of notifications ends, in milliseconds since the epoch; 0 for no pause. */
  pausedUntil: count,
  /** The daily period without notifications, such as 22:00 to 07:00. It includes `from`, but not `to`. */
  quietHours: optional(
    record({
      from: textTo(5),
      to: textTo(5),
      /** Set if the times are in another zone than the person's. */
      timeZone: optional(TimeZone),
      /** When the person last resumed their notifications. Resuming during quiet hours suspends them until their next daily start. */
      resumedAt: optional(count),
    }),
  ),
  /** The person's IANA time zone, for their quiet hours and their profile; '' if it is not set. */
  timeZone: TimeZone,
};

const PersonalSettings = record({
  key: PersonKey,
  /** The keys of rooms and conversations. */
  favourites: listOf(text, MAX_FAVOURITES),
  /**
   * The numeric IDs of the people whom this person ignores. Nicks are not used, because a new nick would evade the
   * list.
   */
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

export const Settings = table('settings', {
  row: PersonalSettings,
  key: ({ key }) => key,
  // The server that receives a message uses this index to match keywords. It depends on the Unicode version, so the
  // replicated state machine must not use it.
  customIndex: () => new KeywordIndex<PersonKey>(),
  defaults: { key: '', ...DEFAULT_SETTINGS },
  bounds: (limits) => ({ rows: limits.people, 'favourites[]': maxRoomKeyUnits(limits) }),
  deleteOn: { personForgotten: ['key'], personErased: ['key'] },
});

/** Whether the person with this key ignores the person with the numeric ID `author`. */
export function ignores(state: ChatState, key: PersonKey, author: number): boolean {
  return state.table(Settings).of(key).ignored.includes(author);
}

function dropFavourite(state: ChatState, key: PersonKey, room: string): void {
  const { favourites } = state.table(Settings).of(key);
  if (favourites.includes(room))
    state.table(Settings).merge({ key, favourites: favourites.filter((one) => one !== room) });
}

// ---- Commands -----------------------------------------------------------------------------------------------------

/**
 * Stores a change of the sender's settings. Bots have no settings, or one member could use bots to exceed the limit on
 * keywords.
 */
function save({ application, state, person }: Request, change: Partial<PersonalSettings>): Result {
  if (isBot(person)) return refuse('bot-settings');
  state.table(Settings).merge({ ...change, key: person.key });
  if (change.ignored) application.onAttentionChanged(person.key);
  // Charge the rate limit by the size of all settings, because each change sends all of them to each of the person's devices again.
  const { favourites, keywords, ignored } = state.table(Settings).of(person.key);
  const items = favourites.length + keywords.length + ignored.length;
  application.work.addOutcomes(items);
  application.work.chargeScan(person.key, items);
}

const on = withDefault(flag, true);

const favourite = roomCommand('favourite', { on }, (request, { on }, room): Result => {
  const { state, person } = request;
  const { favourites } = state.table(Settings).of(person.key);
  const others = favourites.filter((key) => key !== room.key);
  if (on && others.length >= MAX_FAVOURITES) return refuse('own-list-full', MAX_FAVOURITES, 'favourites');
  // Push the conversation's sidebar row to the person's other devices, whose sidebars may not include an old conversation.
  if (on && isConversation(room.key)) request.application.onAttentionChanged(person.key, room.key);
  return save(request, { favourites: on ? [...others, room.key] : others });
}).publish('add a room to your favourites; on: false removes it');

const keyword = command('keyword', { text, on }, (request, { text: word, on }): Result => {
  const { state, person } = request;
  if (word.length > MAX_KEYWORD_UNITS || !/^\S+$/.test(word) || refuseNote(word, state.limits))
    return refuse('bad-keyword', MAX_KEYWORD_UNITS);
  const { keywords } = state.table(Settings).of(person.key);
  // Charge the rate limit before validating: case-folding the keywords is slow, and happens even if the command is then refused.
  request.application.work.chargeScan(person.key, keywords.join('').length);
  const folded = fold(word);
  const others = keywords.filter((one) => fold(one) !== folded);
  if (on && others.length >= MAX_KEYWORDS) return refuse('own-list-full', MAX_KEYWORDS, 'keywords');
  return save(request, { keywords: on ? [...others, word] : others });
}).publish('add a word that notifies you; on: false removes it');

/** What a guest's list shows for an ignored person whom the guest no longer sees. No real nick begins with `_`. */
const hiddenNick = (number: number) => `_${number}`;

const ignore = command('ignore', { nick: nameOrId, on }, (request, { nick, on }): Result => {
  const { state, person, actor } = request;
  const { ignored } = state.table(Settings).of(person.key);
  const listed = ignored.find((number) => nick === number || nick === hiddenNick(number));
  const other = listed ? state.personNumbered(listed) : visiblePerson(state, actor, nick);
  if (!other) return refuse('no-such-nick', nick);
  if (other.key === person.key) return refuse('ignoring-self');
  // Also drop the accounts that no longer exist, so that departed anonymous users do not fill the list.
  const others = ignored.filter((one) => one !== other.number && state.personNumbered(one));
  if (on && others.length >= MAX_IGNORED) return refuse('own-list-full', MAX_IGNORED, 'ignored');
  return save(request, { ignored: on ? [...others, other.number] : others });
}).publish('ignore somebody; on: false ends that');

const pause = command('pause', { minutes: countTo(MAX_PAUSE_MINUTES) }, (request, { minutes }): Result => {
  const { time } = request.application;
  if (minutes > 0) return save(request, { pausedUntil: Math.min(time + 60_000 * minutes, Number.MAX_SAFE_INTEGER) });
  const { quietHours } = request.state.table(Settings).of(request.person.key);
  return save(request, { pausedUntil: 0, quietHours: quietHours && { ...quietHours, resumedAt: time } });
}).publish('pause your notifications; 0 minutes resumes them, even within quiet hours');

/**
 * Sets or clears the sender's quiet hours. Only the client checks that the time zone exists, because servers may have
 * different time zone databases, and must all get the same result.
 */
const quietHours = command(
  'quiet-hours',
  { from: withDefault(text, ''), to: withDefault(text, ''), timeZone: withDefault(TimeZone, '') },
  (request, { from, to, timeZone }): Result => {
    if (from === '' && to === '') return save(request, { quietHours: undefined });
    if (!TIME_OF_DAY.test(from) || !TIME_OF_DAY.test(to) || from === to) return refuse('bad-quiet-hours');
    const own = request.state.table(Settings).of(request.person.key).timeZone || timeZone;
    const quietHours = { from, to, timeZone: timeZone === '' || timeZone === own ? undefined : timeZone };
    return refuseTimeZone(request.state, timeZone || own, true) ?? save(request, { quietHours, timeZone: own });
  },
).publish('pause your notifications each day, such as from 22:00 to 07:00; without times, end that');

/** Matches three letters that are no zone of IANA's. Node accepts some of them, and takes `BST` for Bangladesh. */
const ABBREVIATION = /^(?!UTC|UCT|GMT|[CEMW]ET|[EHM]ST|PRC|RO[CK])[a-z]{3}$/i;

export function refuseTimeZone(state: ChatState, timeZone: string, hasQuietHours: boolean): Refusal | undefined {
  if (state.isPastFormat(21) && ABBREVIATION.test(timeZone)) return refuse('abbreviated-time-zone', timeZone);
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
    `quiet hours: ${quietHours ? `${quietHours.from} to ${quietHours.to}, ${quietHours.timeZone ?? timeZone}` : 'none'}`,
    ...(quietHours?.resumedAt ? [`notifications were resumed on ${dateOf(quietHours.resumedAt, true)}`] : []),
  ];
}

const list = query('own-settings', {
  summary: 'your favourites, keywords, ignored people, pause and quiet hours',
  row: ROW,
  scope: ({ person }) => person,
  answer: ({ state, person }) => [ownSettings(state, person)],
  format: (rows, _, dateOf) => rows.flatMap((row) => formatSettings(row, dateOf)),
});

export const settings = feature({
  commands: [favourite, keyword, ignore, pause, quietHours],
  queries: [list],
  tables: [Settings],
  triggers: {
    roomLeft: (state, { key }, room) => dropFavourite(state, key, room),
    roomRemoved(state, room) {
      if (isConversation(room)) for (const key of conversationOf(room)) dropFavourite(state, key, room);
    },
  },
  access: { guests: ['favourite', 'keyword', 'ignore', 'pause', 'quiet-hours', 'own-settings'] },
});
