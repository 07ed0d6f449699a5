/**
 * Completes the word before the cursor: a command, a nick, a room or an emoji. The view shows a menu of the candidates, and the
 * selected one is inserted into the draft. Pure.
 */

import { MAX_PROFILE_UNITS, simplify } from '../chat/values/display-names';
import { MAX_NAME_UNITS } from '../chat/values/limits';
import { isWordStart, splitAtCode } from '../chat/values/mentions';
import { isConversation } from '../chat/values/names';
import { LEVELS } from '../chat/values/notification-levels';
import { PAGER_SERVICE_NAMES } from '../chat/values/pager-services';
import { OPTIONS } from '../client/commands/room-options';
import { COMMANDS, expandAlias } from '../client/commands/table';
import type { AnswerEvent } from '../client/session/events';
import { emojiNamed } from '../client/text/emoji';
import { searchNames } from '../client/text/names';
import { PREFERENCE_CHOICES } from '../config/preferences';
import { setDraft } from './drafts';
import { type Effect, noEffects, sendQuery, type Updated } from './effects';
import { messagesIn } from './messages';
import type { Candidate, ChatModel, Menu, Typed } from './model';
import { hasUnloadedMembers } from './room';
import { findRoom, roomsOf } from './rooms';

/** Max candidates in a menu. More emoji than this may match, but a longer menu would be useless. */
export const MAX_CANDIDATES = 100;
/** How many letters of an emoji's name have to be typed before it is completed. */
const MIN_EMOJI_LETTERS = 2;
/** How many recent timeline entries are scanned to rank nicks. Recent speakers come first, as a reply to them is likely. */
const RECENT_MESSAGES = 200;

/** How many members the menu names beside a group. */
const MAX_NOTED_MEMBERS = 4;

/** The ID of the query for rooms to join. */
const ROOMS_ID = 'rooms to complete';
export const searchRooms = (name: string): Effect =>
  sendQuery({ type: 'query', what: 'room-directory', args: { text: name } }, ROOMS_ID);

/** Matches while somebody types the name of a room to join. */
const JOINING = /^\/join +\S*$/i;
const PERSON_ARGUMENT = /^\/(msg|whois|profile|kick|op|ignore) +\S*$/i;
const MENTION = /[@＠]([^\s@＠]*)((?:[ \u3000][^\s@＠]+){0,4})$/;
/** Matches a command, room or emoji being typed, but no time, path or smiley. */
const COMPLETABLE = /^\/[\w-]*$|(?:^|\s)(?:#\S*|:[a-z][\w+-]+|:[+-]1)$/;

/** For commands with completable arguments: a pattern for the text before the cursor, and the candidates that it offers. */
const ARGUMENTS: readonly (readonly [before: RegExp, words: (model: ChatModel) => readonly string[]])[] = [
  [JOINING, (model) => [...model.foundRooms.filter((name) => !findRoom(model, name)), ...roomNames(model)]],
  [/^\/(leave|names) +\S*$/i, roomNames],
  [/^\/help +\S*$/i, () => COMMANDS.map(({ name }) => name)],
  [/^\/set +\S*$/i, ({ preferenceNames }) => preferenceNames],
  ...Object.entries(PREFERENCE_CHOICES).map(
    ([name, choices]) => [new RegExp(`^/set +${name} +\\S*$`, 'i'), () => choices] as const,
  ),
  [/^\/set +\S+ .*$/i, () => []],
  [/^\/goto +\S*$/i, () => ['unread', 'today', 'yesterday', 'synod://']],
  [/^\/level +\S*$/i, () => LEVELS],
  [/^\/pager +\S*$/i, () => PAGER_SERVICE_NAMES],
  [/^\/pager /i, () => ['off']],
  [/^\/options +\S*$/i, () => [...OPTIONS.keys()]],
  [
    /^\/ignore +\S*$/i,
    (model) => [...new Set([...rankedNicks(model), ...model.settings.ignored.map(({ nick }) => nick)])],
  ],
  [PERSON_ARGUMENT, rankedNicks],
  [/^\/(group|health-pages|schedule) +\S*$/i, groupNames],
  [/^\/cover +\S*$/i, (model) => [...groupNames(model), 'now', 'for', 'from', 'cancel']],
  [/^\/(schedule|cover) /i, (model) => [...rankedNicks(model), model.nick]],
  [/^\/group +\S+ +\S*$/i, () => ['set', 'add', 'remove', 'managers', 'fallback', 'delete']],
  [/^\/keyword +\S*$/i, ({ settings }) => settings.keywords],
];

/** Opens the completion menu, or selects its next candidate. With `by` set to -1, selects the previous candidate. */
export function complete(model: ChatModel, by: -1 | 1 = 1): Updated {
  const { menu } = model;
  if (!menu)
    return isJoining(model) && model.connection.state === 'online' ? completeRoom(model) : noEffects(openMenu(model));
  const { length } = menu.candidates;
  return noEffects(choose(model, { ...menu, at: (menu.at + length + by) % length }));
}

/** Closes the menu and restores what the user typed. */
export function cancelCompletion(model: ChatModel): ChatModel {
  const { menu } = model;
  return menu ? setDraft(model, menu.before + menu.after, menu.before.length) : model;
}

/** Searches the server's rooms when completing `/join`, which also offers rooms that the client has not seen yet. */
function completeRoom(before: ChatModel): Updated {
  const word = lastWord(typedIn(before).before);
  // Discard the rooms that an earlier search found for a different text. That list may have only one of several matching
  // rooms, and a single candidate would be accepted at once.
  const model = openMenu(word.includes(before.foundFor) ? before : { ...before, foundRooms: [] });
  const completing = model.current.draft;
  return { model: { ...model, completing }, effects: [searchRooms(word)] };
}

/** Stores the room list, and refreshes the menu if the draft is unchanged. @returns undefined for answers to other queries */
export function onFoundRooms(model: ChatModel, { what, args, rows, id }: AnswerEvent): ChatModel | undefined {
  if (id !== ROOMS_ID || what !== 'room-directory') return undefined;
  const known = { ...model, foundRooms: joinableNames(rows), foundFor: args.text ?? '' };
  const typed = cancelCompletion(known);
  return model.current.draft === model.completing && isJoining(typed) ? openMenu(typed) : known;
}

export function joinableNames(rows: AnswerEvent<'room-directory'>['rows']): readonly string[] {
  return rows.flatMap(({ name, archived }) => (archived ? [] : name));
}

function isJoining(model: ChatModel): boolean {
  return JOINING.test(withCanonicalName(typedIn(model).before));
}

function typedIn({ current: { draft, cursor } }: ChatModel): Typed {
  return { before: draft.slice(0, cursor), after: draft.slice(cursor) };
}

/** Opens the menu. A single candidate is accepted at once. */
export function openMenu(model: ChatModel, menu = menuFor(model)): ChatModel {
  if (!menu) return model;
  return menu.candidates.length === 1 ? accept(model, menu) : choose(model, menu);
}

/** The completion menu for the word before the cursor; undefined if there are no candidates. */
export function menuFor(model: ChatModel): Menu | undefined {
  const typed = typedIn(model);
  const word = typedMention(model) ?? lastWord(typed.before);
  const candidates = candidatesFor(typed.before, word.replace('＠', '@'), model);
  return candidates.length === 0 ? undefined : { ...typed, word, candidates, at: 0 };
}

/** The menu to show without Tab: for a mention, room, emoji or command outside code. */
export function suggestionsFor(model: ChatModel): Menu | undefined {
  const { before } = typedIn(model);
  const isWanted = typedMention(model) || COMPLETABLE.test(before.slice(-MAX_NAME_UNITS));
  return isWanted && /^[^`]+$/.test(splitAtCode(before).at(-1) ?? '') ? menuFor(model) : undefined;
}

/**
 * The mention being typed before the cursor, if it is the start of somebody's name. It may contain spaces, unless its
 * first word is already a complete username.
 */
function typedMention(model: ChatModel): string | undefined {
  const before = typedIn(model).before.slice(-MAX_PROFILE_UNITS);
  const [typed, first = '', rest] = MENTION.exec(before) ?? [];
  if (!typed || !isWordStart(before, before.length - typed.length)) return undefined;
  if (rest && (first === '' || [...rankedNicks(model), ...groupNames(model)].includes(first))) return undefined;
  return candidatesFor(before, `@${first}${rest}`, model).length > 0 ? typed : undefined;
}

export function choose(model: ChatModel, menu: Menu): ChatModel {
  return { ...accept(model, menu), menu };
}

/** Replaces the word before the cursor with the chosen candidate, and adds a colon or a space where one belongs. */
export function accept(model: ChatModel, { before, after, word, candidates, at }: Menu): ChatModel {
  const { text } = candidates[at] as Candidate;
  const head = before.slice(0, before.length - word.length);
  // A nick at the start of a message addresses that person.
  const colon = head === '' && /^[\p{L}\p{N}_[\]{}^`|-]/u.test(text) ? ':' : '';
  const completed = `${head}${text}${colon}${after.startsWith(' ') || text.endsWith('/') ? '' : ' '}`;
  return setDraft(model, completed + after, completed.length);
}

/** The nicks of the other people in the current room. Those who posted most recently come first. */
function rankedNicks({ current, person, profiles }: ChatModel): readonly string[] {
  const nicks = new Map(current.people.map((one) => [one.person, one.name]));
  // If the member list is incomplete, also offer people who are on screen or whom a search has found. A direct
  // conversation has no loaded member list.
  if (hasUnloadedMembers(current) || isConversation(current.name))
    for (const one of profiles?.search().values() ?? []) if (!one.removed) nicks.set(one.person, one.nick);
  nicks.delete(person);
  const authors = messagesIn(current.entries.last(RECENT_MESSAGES)).flatMap(
    ({ author = 0 }) => nicks.get(author) ?? [],
  );
  return [...new Set([...authors.reverse(), ...nicks.values()])];
}

function groupNames({ groups }: ChatModel): readonly string[] {
  return groups.map(({ name }) => name);
}

/** The names of the open rooms, including direct conversations as `@nick`. */
function roomNames(model: ChatModel): readonly string[] {
  return roomsOf(model).map(({ name }) => name);
}

/** The completions for the word before the cursor, the likeliest first. */
function candidatesFor(before: string, word: string, model: ChatModel): readonly Candidate[] {
  const [, name] = /^:([a-z0-9_+-]*):?$/i.exec(word) ?? [];
  if (name !== undefined) return emojiCandidates(name.toLowerCase());
  const isCommandName = word.startsWith('/') && before === word;
  const isPerson = isConversation(word) || PERSON_ARGUMENT.test(before);
  const nameFor = searchNames(isPerson ? model.profiles : undefined, word.replace(/\s.*/, ''));
  const noteFor = (name: string) => {
    const members = model.groups.find((group) => group.name === name)?.members.map(({ nick }) => nick);
    return members
      ? `group: ${members.slice(0, MAX_NOTED_MEMBERS).join(', ') || 'nobody'}${members.length > MAX_NOTED_MEMBERS ? ', …' : ''}`
      : nameFor(name);
  };
  const all = isCommandName
    ? COMMANDS.map(({ name, usage, help }) => ({ text: `/${name}`, note: `${usage}  ${help}`.trimStart() }))
    : wordsFor(withCanonicalName(before), word, model).map((text) => ({ text, note: noteFor(text.replace(/^@/, '')) }));
  const byText = all.filter(({ text }) => text.toLowerCase().startsWith(word.toLowerCase()));
  // Any word of a name matches. Names in scripts without spaces match anywhere.
  const spaced = (text: string) => simplify(text).replace(/[-@._(" ]+/g, ' ');
  const start = spaced(word.replace(/^@/, '')).replace(/^\w/, ' $&');
  const byName = all.filter(
    ({ text }) => isPerson && ` ${spaced(`${nameFor(text.replace(/^@/, ''))} · ${text}`)}`.includes(start),
  );
  return [...new Set([...byText, ...byName])].slice(0, MAX_CANDIDATES);
}

/** Fetches the names that Tab would complete, so that they are known by the time it is pressed. */
export function prefetchNames(model: ChatModel): void {
  const { before } = typedIn(model);
  if (!typedMention(model) && PERSON_ARGUMENT.test(before)) searchNames(model.profiles, lastWord(before));
}

/** Replaces a command alias with the command's canonical name, if the text continues after it. */
function withCanonicalName(text: string): string {
  return text.replace(
    /^\/(\S+)(?=\s)/,
    (_, name: string) => `/${expandAlias(name.toLowerCase()).replace(/ \$.*/, '')}`,
  );
}

/** The last word of a text, without a leading bracket or quotation mark; '' for none. */
function lastWord(text: string): string {
  return /(?:^|[\s,])["'“‘«(]*([^\s,]*)$/.exec(text.slice(-MAX_NAME_UNITS))?.[1] ?? '';
}

/** The nicks, rooms or command arguments that make sense at the cursor, whether or not they start with `word`. */
function wordsFor(before: string, word: string, model: ChatModel): readonly string[] {
  const nicks = rankedNicks(model);
  const here = nicks.length > 0 && word.length > 1 ? ['here'] : [];
  const groups = PERSON_ARGUMENT.test(before) ? [] : groupNames(model);
  if (isConversation(word)) return [...nicks, ...groups, ...here].map((nick) => `@${nick}`);
  if (word.startsWith('#')) return roomNames(model).flatMap((name) => (isConversation(name) ? [] : `#${name}`));
  const argument = ARGUMENTS.find(([pattern]) => pattern.test(before));
  if (argument) return argument[1](model);
  // Offer nicks only once at least one letter has been typed.
  return word === '' ? [] : nicks;
}

function emojiCandidates(name: string): readonly Candidate[] {
  if (name.length < MIN_EMOJI_LETTERS) return [];
  return emojiNamed(name, MAX_CANDIDATES).map((each) => ({ text: each.emoji, note: `:${each.name}:` }));
}
