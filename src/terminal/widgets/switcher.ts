/** The switcher (Ctrl-K): finds a room, a person or an action by a few letters of its name. Pure. */

import type { Profile } from '../../chat/features/profiles/profiles';
import { simplify } from '../../chat/values/display-names';
import { MAX_NAME_UNITS } from '../../chat/values/limits';
import { fold, isConversation, nicksIn, roomLabel } from '../../chat/values/names';
import { nameIn } from '../../chat/values/room-address';
import type { OpenAlertRow } from '../../chat/values/schedules';
import { queryRows } from '../../client/commands/actions';
import type { AnswerEvent, ClientEvent } from '../../client/session/events';
import { answerLines, botMark } from '../../client/text/events';
import { fuzzyFilter } from '../../client/text/fuzzy';
import { searchNames } from '../../client/text/names';
import { formatAlertState } from '../../client/text/on-call';
import { counted, formatDuration } from '../../lib/format';
import { countsOf } from '../../ui/attention';
import { joinableNames } from '../../ui/completion';
import { andThen, noEffects, sendQuery } from '../../ui/effects';
import { goToMessage } from '../../ui/goto';
import type { ChatModel } from '../../ui/model';
import type { RoomModel } from '../../ui/room-model';
import { findRoom, NO_ROOM, notice, roomsOf } from '../../ui/rooms';
import { startSearch } from '../../ui/search';
import { closeThread } from '../../ui/thread';
import { type Choice, choiceToRun, generalActions, insertLink, messageActions, switchTo } from '../state/actions';
import { graphemes } from '../state/cells';
import { paste } from '../state/editor';
import { chordOf, type Key, typedBy } from '../state/keys';
import {
  editOf,
  editorOf,
  focusOf,
  type Switcher,
  type WindowState,
  type WindowUpdated,
  withEditor,
} from '../state/state';
import { formatCounts } from '../view/status';

const QUERY_ID = 'switcher';
const PROFILES_ID = 'listed profiles';
const EMPTY: Switcher = { type: 'switcher', top: 0, at: 0, typed: '', names: [], lookup: { pending: 0 } };
const DIRECTORIES = ['directory', 'room-directory'] as const;

/** Lists rooms with mentions first, then those with unread messages, the previous room, the others, and the current one. */
export function openSwitcher(state: WindowState): WindowUpdated {
  const { current, previous } = state.chat;
  const rank = (room: RoomModel) => {
    const { mentions, unread } = countsOf(room);
    return room.key === current.key ? 4 : [mentions > 0, unread > 0, room.key === previous, true].indexOf(true);
  };
  const rooms = roomsOf(state.chat).toSorted((a, b) => rank(a) - rank(b));
  const names = [...rooms.map(({ name }) => name), ...current.people.map(({ name }) => `@${name}`)];
  return show(state, { ...EMPTY, names });
}

/**
 * Shows the answer to a query such as `/rooms` or `/names` as a list in the switcher, or adds profiles to an open list
 * of members. Returns undefined for any other event.
 */
export function onListing(state: WindowState, event: ClientEvent): WindowUpdated | undefined {
  const { chat, overlay } = state;
  if (event.type === 'error' && event.id === PROFILES_ID) return noEffects(state);
  if (event.type !== 'answer' || event.isNews || 'purpose' in event) return undefined;
  if (event.what === 'profiles' && event.id === PROFILES_ID) {
    if (overlay?.type !== 'switcher' || !overlay.listing) return noEffects(state);
    const listing = { ...overlay.listing, choices: choicesIn(chat, overlay.listing.answer, event.rows) };
    return show(state, { ...overlay, listing });
  }
  const choices = choicesIn(chat, event);
  // If the user has started something else before the answer arrived, show it as a notice, which does not take the
  // focus.
  if (choices.length === 0 || overlay || editOf(state) || focusOf(chat).draft !== '') return undefined;
  const title = (answerLines(event)[0] ?? '').replace(/^./, (first) => first.toUpperCase());
  const opened = show(state, { ...EMPTY, listing: { answer: event, title, choices } });
  if (event.what !== 'names') return opened;
  const room = nameIn(event.args.room);
  const args = isConversation(room) ? { nicks: nicksIn(room) } : { room };
  return { ...opened, effects: [sendQuery({ type: 'query', what: 'profiles', args }, PROFILES_ID)] };
}

/**
 * Stores the switcher's state, and asks the server for rooms and people that match the typed text. They are not all
 * fetched in advance, because one answer cannot list everybody in a large team.
 */
function show(state: WindowState, switcher: Switcher): WindowUpdated {
  const { typed, lookup } = switcher;
  const text = typed.trim().replace(/^[#@]/, '');
  if (switcher.listing || lookup.pending > 0 || lookup.text === text || state.chat.connection.state !== 'online')
    return noEffects({ ...state, overlay: switcher });
  return {
    model: { ...state, overlay: { ...switcher, lookup: { text, pending: DIRECTORIES.length } } },
    effects: DIRECTORIES.map((what) => sendQuery({ type: 'query', what, args: { text } }, QUERY_ID)),
  };
}

/** Adds the rooms or people that the server found to the switcher. Returns undefined for any unrelated event. */
export function onLookup(state: WindowState, event: ClientEvent): WindowUpdated | undefined {
  if ((event.type !== 'answer' && event.type !== 'error') || event.id !== QUERY_ID) return undefined;
  const { overlay } = state;
  if (overlay?.type !== 'switcher') return noEffects(state);
  const names = [...new Set([...overlay.names, ...namesIn(event)])];
  return show(state, { ...overlay, names, lookup: { ...overlay.lookup, pending: overlay.lookup.pending - 1 } });
}

function namesIn(event: ClientEvent): readonly string[] {
  if (event.type !== 'answer') return [];
  if (event.what === 'room-directory') return joinableNames(event.rows);
  return event.what === 'directory'
    ? event.rows.flatMap(({ name, state }) => (state === 'active' ? `@${name}` : []))
    : [];
}

/** Edits the switcher's text. No key reaches the draft, which is hidden meanwhile. */
export function onSwitcherKey(state: WindowState, switcher: Switcher, key: Key): WindowUpdated {
  const { typed } = switcher;
  const chord = chordOf(key);
  if (['C-k', 'M-k', 'C-g'].includes(chord)) return noEffects({ ...state, overlay: undefined });
  if (['C-u', 'C-w'].includes(chord)) return setTyped(state, switcher, '');
  if (['backspace', 'C-h'].includes(chord)) return setTyped(state, switcher, graphemes(typed).slice(0, -1).join(''));
  return setTyped(state, switcher, typed + typedBy(key));
}

export function setTyped(state: WindowState, switcher: Switcher, typed: string): WindowUpdated {
  // Typing a slash closes the list and starts a command in the draft, because users often want to run a command on a listed item.
  if (switcher.listing && typed.startsWith('/'))
    return noEffects(withEditor({ ...state, overlay: undefined }, paste(editorOf(state), typed)));
  return typed.length > MAX_NAME_UNITS ? noEffects(state) : show(state, { ...switcher, typed, at: 0, top: 0 });
}

/** The choices that match the typed text, best first. The last one searches the messages for it. */
export function switcherChoices(chat: ChatModel, switcher: Switcher): readonly Choice[] {
  const typed = switcher.typed.trim();
  const { forwarded } = switcher;
  if (switcher.listing)
    return switcher.listing.choices.filter(({ label, note }) => simplify(`${label} ${note}`).includes(simplify(typed)));
  const names = [...new Set(switcher.names)].filter((name) => name !== NO_ROOM && name !== `@${chat.nick}`);
  const nameFor = searchNames(chat.profiles, typed);
  const places = names
    .filter((name) => findRoom(chat, name) || (typed !== '' && (!forwarded || isConversation(name))))
    .map((name) => placeChoice(chat, name, isConversation(name) ? nameFor(name.slice(1)) : ''));
  if (forwarded)
    return fuzzyFilter(places, typed, ({ label }) => label).map((place) => ({
      ...place,
      act: (now) => andThen(place.act(now), (there) => insertLink(there, forwarded)),
    }));
  // Actions match only by the beginning of a word, not fuzzily, so that a mistyped room name does not run an action.
  const isNamed = ({ label }: Choice) => fold(` ${label}`).includes(fold(` ${typed}`));
  const all = [...places, ...messageActions(chat).filter(isNamed), ...generalActions(chat).filter(isNamed)];
  const found = fuzzyFilter(all, typed, ({ label }) => label);
  const search: Choice = { label: `Search for "${typed}"`, note: '', act: (now) => startSearch(now, typed) };
  // While offline, the list may lack the room that the user typed, so offer it anyway. If Enter started a search
  // instead, the user's next message would go to the current room by mistake.
  const isUnlisted = chat.connection.state !== 'online' && /^[#@]?[^\s#@]+$/.test(typed) && found.length === 0;
  const named = isUnlisted ? [placeChoice(chat, typed.replace(/^#/, ''), '')] : [];
  return typed === '' ? found : [...found, ...named, search];
}

function placeChoice(chat: ChatModel, name: string, displayName: string): Choice {
  const room = findRoom(chat, name);
  const note = room ? formatCounts(room).trim() : isConversation(name) ? 'new direct message' : 'not joined';
  return { label: `${roomLabel(name)} ${displayName}`.trimEnd(), note, act: switchTo(name) };
}

const noteOf = (...parts: readonly unknown[]) => parts.filter(Boolean).join(' · ');

function ageLabel({ severity, since }: Pick<OpenAlertRow, 'severity' | 'since'>, now: number): string {
  return `${severity.padEnd('critical'.length)} ${formatDuration(now - since).padStart('119 min'.length)}`;
}

function isStale({ openAlerts }: ChatModel, { index }: OpenAlertRow): boolean {
  return openAlerts.some((one) => one.index === index && one.stale);
}

/** Turns the answers to `/rooms`, `/names`, `/alerts` and `/devices` into choices. @returns no choices for any other answer */
function choicesIn(chat: ChatModel, answer: AnswerEvent, profiles: readonly Profile[] = []): readonly Choice[] {
  if (answer.what === 'archived' || (answer.what === 'rooms' && !answer.args.room))
    return answer.rows.map(({ name, members, topic, private: isPrivate }) => ({
      label: roomLabel(name),
      note: noteOf(counted(members, 'member'), isPrivate && 'private', !findRoom(chat, name) && 'not joined', topic),
      act: switchTo(name),
    }));
  if (answer.what === 'names') {
    const byPerson = new Map(profiles.map((one) => [one.person, one]));
    return answer.rows.map((row) => {
      const { name, title, guest = row.guest } = byPerson.get(row.person) ?? {};
      const note = noteOf(
        row.moderator && 'moderator',
        guest && 'guest',
        row.anonymous && 'anonymous',
        !row.online && 'offline',
        chat.paused.has(row.person) && 'paused',
        name,
        title,
        row.away,
      );
      return { label: row.name + botMark(row), note, act: switchTo(`@${row.name}`) };
    });
  }
  if (answer.what === 'open-alerts')
    return answer.rows.map((row) => ({
      label: ageLabel(row, chat.time),
      note: noteOf(
        formatAlertState(row, chat.time),
        row.title,
        row.firing > 1 && counted(row.firing, 'alert'),
        isStale(chat, row) && 'stale',
      ),
      act: (now) => goToMessage(closeThread(now), row),
    }));
  if (answer.what !== 'devices') return [];
  const [, ...lines] = answerLines(answer).map((line) => line.trim());
  const devices = answer.rows.map(({ id, suspended }, at) => {
    const details = [
      lines[at],
      !answer.args.removed && suspended && `/devices resume ${id} lets it sign in again`,
      !answer.args.removed && `/devices remove ${id} signs it out`,
      `/devices stolen ${id} revokes everything that was created with it`,
    ];
    const act = (now: ChatModel) => noEffects(notice(now, details.filter(Boolean).join('\n')));
    return { label: lines[at] ?? '', note: '', act };
  });
  const recent = choiceToRun('Recently added, with invitations and bots', queryRows('additions'), '/devices recent');
  return answer.args.removed ? devices : [...devices, recent];
}
