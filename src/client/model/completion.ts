/**
 * Tab completes the word before the cursor: a command, a nick, a room or an emoji. A menu above the input shows the candidates,
 * and the chosen one is inserted into the draft. Pure.
 */
import { isConversation } from '../../chat/names';
import { PREFERENCE_CHOICES } from '../../config/preferences';
import { COMMANDS, ownName } from '../commands/commands';
import type { AnswerEvent } from '../session/events';
import { type Draft, draftOf, textOf } from '../terminal/input/draft';
import { changeDraft } from '../terminal/input/editor';
import type { Key } from '../terminal/input/keys';
import { printableLine, truncate } from '../terminal/view/cells';
import { type Glyphs, moreMark, SGR } from '../terminal/view/style';
import { emojiNamed } from '../text/emoji';
import { ask, currentRoom, editorOf, findRoom, noEffects, type Updated, type WindowModel, withEditor } from './model';

export interface Menu {
  readonly candidates: readonly Candidate[];
  /** The index of the chosen candidate, which is in the draft. */
  readonly at: number;
  /** The draft before the completion. */
  readonly draft: Draft;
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
const MAX_ROWS = 8;
/** How many of a room's last lines count for the order of nicks: whoever spoke there is likely to be answered. */
const RECENT_LINES = 200;

/** The id of the question for all rooms. */
const ROOMS_ID = 'rooms to complete';

/** Matches while somebody types the name of a room to join. */
const JOINING = /^\/join +\S*$/i;

/** The words that may follow some commands. */
const ARGUMENTS: readonly (readonly [before: RegExp, words: (words: Words) => readonly string[]])[] = [
  [JOINING, ({ rooms, others }) => [...others, ...rooms]],
  [/^\/(leave|room|names) +\S*$/i, ({ rooms }) => rooms],
  [/^\/help +\S*$/i, () => COMMANDS.map(({ name }) => name)],
  [/^\/set +\S*$/i, ({ preferenceNames }) => preferenceNames],
  [/^\/theme +\S*$/i, () => PREFERENCE_CHOICES.theme],
  ...Object.entries(PREFERENCE_CHOICES).map(
    ([name, choices]) => [new RegExp(`^/set +${name} +\\S*$`, 'i'), () => choices] as const,
  ),
  [/^\/set +\S+ .*$/i, () => []],
  [/^\/goto +\S*$/i, () => ['today', 'yesterday', 'synod://']],
  [/^\/(msg|query|whois|ignore) +\S*$/i, ({ people }) => people],
  [/^\/unignore +\S*$/i, ({ ignored }) => ignored],
];

/** Tab opens the menu and moves in it, Esc restores the draft. @returns undefined if the key has its usual meaning */
export function onCompletionKey(model: WindowModel, key: Key): Updated | undefined {
  const { menu } = model;
  if (key.name === 'tab' && !key.ctrl && !key.meta) {
    if (!menu) return key.shift ? undefined : askRooms(model, openMenu(model));
    const { length } = menu.candidates;
    return noEffects(choose(model, { ...menu, at: (menu.at + (key.shift ? length - 1 : 1)) % length }));
  }
  if (key.name !== 'escape' || !menu) return undefined;
  return noEffects({ ...withEditor(model, changeDraft(editorOf(model), menu.draft)), menu: undefined });
}

/** `/join` also completes rooms that this window does not know yet, so it asks the server for them. @param before the key */
function askRooms(before: WindowModel, model: WindowModel): Updated {
  if (!JOINING.test(textBefore(editorOf(before))) || model.link.state !== 'online') return noEffects(model);
  const completing = textOf(editorOf(model));
  return { model: { ...model, completing }, effects: [ask({ type: 'query', what: 'rooms', name: '' }, ROOMS_ID)] };
}

/** Shows all rooms, unless the person typed or chose something meanwhile. @returns undefined if the question was another one */
export function onAllRooms(model: WindowModel, { rows, id }: AnswerEvent): WindowModel | undefined {
  if (id !== ROOMS_ID) return undefined;
  const known = { ...model, allRooms: rows.map(({ name }) => name) };
  const draft = model.menu?.draft ?? editorOf(model);
  if (textOf(editorOf(model)) !== model.completing || !JOINING.test(textBefore(draft))) return known;
  return openMenu({ ...withEditor(known, changeDraft(editorOf(model), draft)), menu: undefined });
}

/** Opens the menu. A single candidate is accepted at once. */
function openMenu(model: WindowModel): WindowModel {
  const menu = menuFor(model);
  if (!menu) return model;
  const next = choose(model, menu);
  return menu.candidates.length === 1 ? { ...next, menu: undefined } : next;
}

/** What the word before the cursor may become; undefined: nothing. */
export function menuFor(model: WindowModel): Menu | undefined {
  const draft = editorOf(model);
  const candidates = candidatesFor(draft, wordsOf(model));
  return candidates.length === 0 ? undefined : { candidates, at: 0, draft };
}

export function choose(model: WindowModel, menu: Menu): WindowModel {
  const candidate = menu.candidates[menu.at] as Candidate;
  return { ...withEditor(model, changeDraft(editorOf(model), complete(menu.draft, candidate))), menu };
}

function wordsOf(model: WindowModel): Words {
  const { lines, people } = currentRoom(model);
  const speakers = new Set<string>();
  for (let at = 1; at <= Math.min(RECENT_LINES, lines.length); at += 1) {
    const line = lines.at(-at);
    if (line?.type === 'message') speakers.add(line.nick);
  }
  const here = new Set(people.map(({ nick }) => nick));
  const recent = [...speakers].filter((nick) => here.has(nick));
  const others = [...here].filter((nick) => !speakers.has(nick));
  return {
    people: [...recent, ...others].filter((nick) => nick !== model.nick),
    rooms: model.rooms.map(({ name }) => name),
    others: model.allRooms.filter((name) => !findRoom(model, name)),
    preferenceNames: model.preferenceNames,
    ignored: model.preferences.ignored,
  };
}

/** What the word before the cursor may become, the likeliest first. */
function candidatesFor(draft: Draft, words: Words): readonly Candidate[] {
  const word = wordBefore(draft);
  const before = textBefore(draft);
  const [, name] = /^:([a-z0-9_+-]*):?$/i.exec(word) ?? [];
  if (name !== undefined) return emojiCandidates(name.toLowerCase());
  return candidatesOf(before, word, words)
    .filter(({ text }) => text.toLowerCase().startsWith(word.toLowerCase()))
    .slice(0, MAX_CANDIDATES);
}

/** The text before the cursor. A command that has arguments there has its own name. */
function textBefore({ before }: Pick<Draft, 'before'>): string {
  return before.join('').replace(/^\/(\S+)(?=\s)/, (_, name: string) => `/${ownName(name.toLowerCase())}`);
}

/** The word before the cursor, without an opening bracket or quotation mark; '' for none. */
function wordBefore({ before }: Draft): string {
  return /(?:^|\s)["'“‘«(]*(\S*)$/.exec(before.join(''))?.[1] ?? '';
}

function candidatesOf(before: string, word: string, words: Words): readonly Candidate[] {
  const { people, rooms } = words;
  if (word.startsWith('/') && before === word) {
    return COMMANDS.map(({ name, usage, help }) => ({ text: `/${name}`, note: `${usage}  ${help}`.trimStart() }));
  }
  if (isConversation(word)) return withoutNotes(people.map((nick) => `@${nick}`));
  if (word.startsWith('#')) {
    return withoutNotes(rooms.filter((name) => !isConversation(name)).map((name) => `#${name}`));
  }
  const argument = ARGUMENTS.find(([pattern]) => pattern.test(before));
  if (argument) return withoutNotes(argument[1](words));
  // Nicks need a first letter: Tab after a space completes nothing.
  return word === '' ? [] : withoutNotes(people);
}

function withoutNotes(texts: readonly string[]): readonly Candidate[] {
  return texts.map((text) => ({ text, note: '' }));
}

function emojiCandidates(name: string): readonly Candidate[] {
  if (name.length < MIN_EMOJI_LETTERS) return [];
  return emojiNamed(name, MAX_CANDIDATES).map((each) => ({ text: each.emoji, note: `:${each.name}:` }));
}

/** Replaces the word before the cursor with a candidate, and adds a colon or a space where one belongs. */
function complete(draft: Draft, { text }: Candidate): Draft {
  const before = draft.before.join('');
  const head = before.slice(0, before.length - wordBefore(draft).length);
  // A nick at the start of a message addresses that person.
  const colon = head === '' && /^[\p{L}\p{N}_[\]{}^`|-]/u.test(text) ? ':' : '';
  const space = draft.after[0] === ' ' ? '' : ' ';
  return { before: draftOf(`${head}${text}${colon}${space}`).before, after: draft.after };
}

/** The menu as rows, for the bottom of a pane. The chosen candidate is highlighted, and marks show where there are more. */
export function menuRows(menu: Menu, width: number, height: number, glyphs: Glyphs): readonly string[] {
  const { candidates, at } = menu;
  const most = Math.max(1, Math.min(MAX_ROWS, height - 1));
  const first = Math.max(0, Math.min(at - Math.floor(most / 2), candidates.length - most));
  return candidates.slice(first, first + most).map((candidate, index) => {
    const isMoreAbove = index === 0 && first > 0;
    const isMoreBelow = index === most - 1 && first + most < candidates.length;
    const mark = moreMark(isMoreAbove, isMoreBelow, glyphs) || ' ';
    const note = candidate.note === '' ? '' : `  ${candidate.note}`;
    const row = truncate(`${mark}${printableLine(candidate.text)}${note}`, width);
    return `${first + index === at ? SGR.reverse : SGR.dim}${row}${SGR.reset}`;
  });
}
