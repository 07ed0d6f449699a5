/**
 * Completes the word before the cursor: a command, a nick, a room or an emoji. The view shows a menu of the candidates, and the
 * chosen one is in the draft. Pure.
 */

import { LEVELS } from '../../chat/levels';
import { MAX_NAME_UNITS } from '../../chat/limits';
import { isConversation } from '../../chat/names';
import { PREFERENCE_CHOICES } from '../../config/preferences';
import { RULES } from '../commands/room-options';
import { COMMANDS, meaningOf } from '../commands/table';
import type { AnswerEvent } from '../session/events';
import { emojiNamed } from '../text/emoji';
import { setDraft } from './drafts';
import { ask, type Effect, noEffects, type Updated } from './effects';
import type { ChatModel } from './model';
import { findRoom, roomsOf } from './rooms';

export interface Completion {
  /** The menu of a completion, while it is open. */
  readonly menu: Menu | undefined;
  /** All rooms of the cluster, as the server last listed them. */
  readonly allRooms: readonly string[];
  /** The draft for whose completion the server was last asked for all rooms. */
  readonly completing: string;
}

export const NO_COMPLETION: Completion = { menu: undefined, allRooms: [], completing: '' };

export interface Menu extends Typed {
  readonly candidates: readonly Candidate[];
  /** The index of the chosen candidate, which is in the draft. */
  readonly at: number;
}

/** The draft without a completion, on both sides of the cursor. */
interface Typed {
  readonly before: string;
  readonly after: string;
}

export interface Candidate {
  readonly text: string;
  /** A short explanation in the menu. */
  readonly note: string;
}

/** The words that can be completed. */
interface Words {
  /** Nicks; people who spoke last come first. */
  readonly people: readonly string[];
  /** Open rooms, and conversations as `@nick`. */
  readonly rooms: readonly string[];
  /** Rooms that the person is not in. */
  readonly others: readonly string[];
  readonly ignored: readonly string[];
  readonly preferenceNames: readonly string[];
}

/** The most candidates in a menu. There are more emoji, but nobody looks through so many. */
const MAX_CANDIDATES = 100;
/** How many letters of an emoji's name have to be typed before it is completed. */
const MIN_EMOJI_LETTERS = 2;
/** How many of a room's last lines count for the order of nicks: whoever spoke there is likely to be answered. */
const RECENT_MESSAGES = 200;

/** The id of the question for all rooms. */
const ROOMS_ID = 'rooms to complete';
export const ASK_ALL_ROOMS: Effect = ask({ type: 'query', what: 'rooms', name: '' }, ROOMS_ID);

/** Matches while somebody types the name of a room to join. */
const JOINING = /^\/join +\S*$/i;

/** The words that may follow some commands. */
const ARGUMENTS: readonly (readonly [before: RegExp, words: (words: Words) => readonly string[]])[] = [
  [JOINING, ({ rooms, others }) => [...others, ...rooms]],
  [/^\/(leave|names) +\S*$/i, ({ rooms }) => rooms],
  [/^\/help +\S*$/i, () => COMMANDS.map(({ name }) => name)],
  [/^\/set +\S*$/i, ({ preferenceNames }) => preferenceNames],
  ...Object.entries(PREFERENCE_CHOICES).map(
    ([name, choices]) => [new RegExp(`^/set +${name} +\\S*$`, 'i'), () => choices] as const,
  ),
  [/^\/set +\S+ .*$/i, () => []],
  [/^\/goto +\S*$/i, () => ['unread', 'today', 'yesterday', 'synod://']],
  [/^\/level +\S*$/i, () => LEVELS],
  [/^\/rules +\S*$/i, () => [...RULES.keys()]],
  [/^\/(msg|whois) +\S*$/i, ({ people }) => people],
  [/^\/ignore +\S*$/i, ({ people, ignored }) => [...new Set([...people, ...ignored])]],
];

/** Opens the menu, or chooses its next candidate. @param by -1: the one before */
export function complete(model: ChatModel, by: -1 | 1 = 1): Updated {
  const { menu } = model;
  if (!menu) return askRooms(model, openMenu(model));
  const { length } = menu.candidates;
  return noEffects(choose(model, { ...menu, at: (menu.at + length + by) % length }));
}

/** Closes the menu, and brings back what was typed. */
export function cancelCompletion(model: ChatModel): ChatModel {
  const { menu } = model;
  return menu ? setDraft(model, menu.before + menu.after, menu.before.length) : model;
}

/** `/join` also completes rooms that are not known here yet, so it asks the server for them. */
function askRooms(before: ChatModel, model: ChatModel): Updated {
  if (!isJoining(before) || model.link.state !== 'online') return noEffects(model);
  const completing = model.current.draft;
  return { model: { ...model, completing }, effects: [ASK_ALL_ROOMS] };
}

/** Shows all rooms, unless the person typed or chose something meanwhile. @returns undefined if the question was another one */
export function onAllRooms(model: ChatModel, { what, rows, id }: AnswerEvent): ChatModel | undefined {
  if (id !== ROOMS_ID || what !== 'rooms') return undefined;
  const known = { ...model, allRooms: rows.map(({ name }) => name) };
  const typed = cancelCompletion(known);
  return model.current.draft === model.completing && isJoining(typed) ? openMenu(typed) : known;
}

function isJoining(model: ChatModel): boolean {
  return JOINING.test(withOwnName(typedIn(model).before));
}

function typedIn({ current: { draft, cursor } }: ChatModel): Typed {
  return { before: draft.slice(0, cursor), after: draft.slice(cursor) };
}

/** Opens the menu. A single candidate is accepted at once. */
function openMenu(model: ChatModel): ChatModel {
  const menu = menuFor(model);
  if (!menu) return model;
  return menu.candidates.length === 1 ? accept(model, menu) : choose(model, menu);
}

/** What the word before the cursor may become; undefined: nothing. */
export function menuFor(model: ChatModel): Menu | undefined {
  const typed = typedIn(model);
  const candidates = candidatesFor(typed.before, wordsOf(model));
  return candidates.length === 0 ? undefined : { ...typed, candidates, at: 0 };
}

function choose(model: ChatModel, menu: Menu): ChatModel {
  return { ...accept(model, menu), menu };
}

/** Replaces the word before the cursor with the chosen candidate, and adds a colon or a space where one belongs. */
export function accept(model: ChatModel, { before, after, candidates, at }: Menu): ChatModel {
  const { text } = candidates[at] as Candidate;
  const head = before.slice(0, before.length - lastWord(before).length);
  // A nick at the start of a message addresses that person.
  const colon = head === '' && /^[\p{L}\p{N}_[\]{}^`|-]/u.test(text) ? ':' : '';
  const completed = `${head}${text}${colon}${after.startsWith(' ') ? '' : ' '}`;
  return setDraft(model, completed + after, completed.length);
}

function wordsOf(model: ChatModel): Words {
  const { entries, people } = model.current;
  const speakers = new Set<string>();
  for (let at = 1; at <= Math.min(RECENT_MESSAGES, entries.length); at += 1) {
    const entry = entries.at(-at);
    if (entry?.type === 'message') speakers.add(entry.nick);
  }
  const here = new Set(people.map(({ nick }) => nick));
  const recent = [...speakers].filter((nick) => here.has(nick));
  const others = [...here].filter((nick) => !speakers.has(nick));
  return {
    people: [...recent, ...others].filter((nick) => nick !== model.nick),
    rooms: roomsOf(model).map(({ name }) => name),
    others: model.allRooms.filter((name) => !findRoom(model, name)),
    preferenceNames: model.preferenceNames,
    ignored: model.preferences.ignored,
  };
}

/** What the word before the cursor may become, the likeliest first. */
function candidatesFor(before: string, words: Words): readonly Candidate[] {
  const word = lastWord(before);
  const [, name] = /^:([a-z0-9_+-]*):?$/i.exec(word) ?? [];
  if (name !== undefined) return emojiCandidates(name.toLowerCase());
  return candidatesOf(withOwnName(before), word, words)
    .filter(({ text }) => text.toLowerCase().startsWith(word.toLowerCase()))
    .slice(0, MAX_CANDIDATES);
}

/** A command that has arguments gets its own name. */
function withOwnName(text: string): string {
  return text.replace(/^\/(\S+)(?=\s)/, (_, name: string) => `/${meaningOf(name.toLowerCase()).replace(/ \$.*/, '')}`);
}

/** Without an opening bracket or quotation mark; '' for none. */
function lastWord(text: string): string {
  return /(?:^|[\s,])["'“‘«(]*([^\s,]*)$/.exec(text.slice(-MAX_NAME_UNITS))?.[1] ?? '';
}

function candidatesOf(before: string, word: string, words: Words): readonly Candidate[] {
  const { people, rooms } = words;
  if (word.startsWith('/') && before === word) {
    return COMMANDS.map(({ name, usage, help }) => ({ text: `/${name}`, note: `${usage}  ${help}`.trimStart() }));
  }
  if (isConversation(word))
    return withoutNotes(
      [...people, ...(people.length > 0 && word.length > 1 ? ['here'] : [])].map((nick) => `@${nick}`),
    );
  if (word.startsWith('#')) {
    return withoutNotes(rooms.filter((name) => !isConversation(name)).map((name) => `#${name}`));
  }
  const argument = ARGUMENTS.find(([pattern]) => pattern.test(before));
  if (argument) return withoutNotes(argument[1](words));
  // Nicks need a first letter: after a space there is nothing to complete.
  return word === '' ? [] : withoutNotes(people);
}

function withoutNotes(texts: readonly string[]): readonly Candidate[] {
  return texts.map((text) => ({ text, note: '' }));
}

function emojiCandidates(name: string): readonly Candidate[] {
  if (name.length < MIN_EMOJI_LETTERS) return [];
  return emojiNamed(name, MAX_CANDIDATES).map((each) => ({ text: each.emoji, note: `:${each.name}:` }));
}
