/** The quick switcher (Ctrl K): jumps to a room, a person or a dialog by part of its name, or searches for the typed text. */

import type { ComponentChildren, ComponentProps } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { queryOf } from '../../chat/api/queries';
import { fold, isConversation, roomLabel } from '../../chat/values/names';
import { fuzzyFilter } from '../../client/text/fuzzy';
import { searchNames } from '../../client/text/names';
import { countsOf } from '../../ui/attention';
import { joinableNames, searchRooms } from '../../ui/completion';
import { markEverythingRead } from '../../ui/read-markers';
import { findRoom, NO_ROOM } from '../../ui/rooms';
import { startSearch } from '../../ui/search';
import { ADMIN_PAGES, dialogChoices } from '../core/catalog';
import type { Chat } from '../core/chat';
import type { Choice } from '../core/choice';
import { focusSoon } from '../core/focus';
import { Icon } from '../core/icon';
import { insertLink } from './message-menu';
import { Modal } from './modal';
import { showPanel } from './panel';
import { type Person, usePeople } from './people';
import { RoomName } from './room-name';
import { Count, goTo, listedRooms, settingsOf } from './sidebar';
import { useAnswer } from './use-answer';

const MAX_SHOWN = 9;

interface Target {
  /** The text that the input is matched against. */
  readonly name: string;
  /** Whether this entry is a room that is already open in the sidebar. */
  readonly isOpen?: boolean;
  readonly draw: () => ComponentChildren;
  readonly act: () => void;
}

/** The switcher's dialog. To forward a message, `forwarded` is its link, which is put into the chosen room's input. */
export function Switcher({ chat, forwarded }: { chat: Chat; forwarded: string | undefined }) {
  const [{ typed, selected, isEntered }, setState] = useState({ typed: '', selected: 0, isEntered: false });
  const { rooms, isLoading } = useRooms(chat, typed);
  const isOffered = ({ name, isOpen }: Target) => !forwarded || isOpen || isConversation(name);
  const all = allTargets(chat, usePeople(chat, typed), rooms).filter(isOffered);
  const targets = matchingTargets(chat, typed.trim(), all).filter(isOffered);
  const title = forwarded ? 'Forward to' : 'Go to';

  const choose = (target: Target | undefined) => {
    chat.navigation.close();
    target?.act();
    if (target && forwarded) insertLink(chat, 'room', forwarded);
  };
  // Enter waits for the servers' answer. Otherwise a fast typist would open a room whose name is only similar.
  const mustWait = isLoading && selected === 0 && !targets[0]?.isOpen;
  useLayoutEffect(() => {
    if (isEntered && !mustWait) choose(targets[0]);
  }, [isEntered, mustWait]);
  const onKeyDown = (event: KeyboardEvent) => {
    const by = { ArrowUp: targets.length - 1, ArrowDown: 1 }[event.key];
    if (by === undefined && event.key !== 'Enter') return;
    event.preventDefault();
    if (by === undefined) return mustWait ? setState({ typed, selected, isEntered: true }) : choose(targets[selected]);
    const next = (selected + by) % targets.length;
    setState({ typed, selected: next, isEntered: false });
    document.getElementById(`target-${next}`)?.scrollIntoView({ block: 'nearest' });
  };

  return (
    <Modal chat={chat} class="switcher" title={title} isBare>
      <input
        role="combobox"
        aria-label={title}
        aria-expanded="true"
        aria-controls="targets"
        aria-activedescendant={`target-${selected}`}
        placeholder={forwarded ? 'Forward to a room or a person' : 'Search rooms, people, settings and messages'}
        autocapitalize="none"
        autocomplete="off"
        onInput={({ currentTarget }) => setState({ typed: currentTarget.value, selected: 0, isEntered: false })}
        onKeyDown={onKeyDown}
      />
      <div id="targets" role="listbox" aria-label="Suggestions">
        {targets.map((target, at) => (
          <button
            key={target.name}
            id={`target-${at}`}
            type="button"
            role="option"
            class="item"
            tabIndex={-1}
            aria-selected={at === selected}
            onClick={() => choose(target)}
          >
            {target.draw()}
          </button>
        ))}
      </div>
    </Modal>
  );
}

/**
 * Returns the room names to offer: those that the servers find for the typed text, and the largest rooms, which are
 * matched locally and so can also be found by a fuzzy match.
 */
function useRooms(chat: Chat, typed: string): { rooms: readonly string[]; isLoading: boolean } {
  useLayoutEffect(() => chat.execute(searchRooms('')), []);
  const text = typed.trim().replace(/^#/, '');
  const answer = useAnswer(chat, text ? queryOf('room-directory', { text }) : undefined);
  const rows = answer?.type === 'answer' && answer.what === 'room-directory' ? answer.rows : [];
  const isAnswered =
    !text || answer?.type === 'error' || (answer?.what === 'room-directory' && answer.args.text === text);
  const isLoading = !isAnswered && chat.model.connection.state === 'online';
  return { rooms: [...new Set([...chat.model.foundRooms, ...joinableNames(rows)])], isLoading };
}

/** The entries that match the typed text, best match first. */
function matchingTargets(chat: Chat, typed: string, all: readonly Target[]): readonly Target[] {
  const part = fold(typed);
  const nameFor = searchNames(chat.model.profiles, typed);
  const best = fuzzyFilter(all, typed, ({ name }) =>
    isConversation(name) ? `${name} ${nameFor(name.slice(1))}` : name,
  ).slice(0, MAX_SHOWN);
  if (typed === '') return best;
  const search = () => {
    chat.act((model) => startSearch(model, typed));
    focusSoon('.search input');
  };
  const isUnknown = /^[#@]\S+$/.test(typed) && !best.some(({ name }) => fold(name) === part);
  const unknown = isUnknown
    ? [plain({ icon: 'next', label: `Open ${typed}`, act: () => goTo(chat, typed.replace(/^#/, '')) })]
    : [];
  return [...best, ...unknown, plain({ icon: 'search', label: `Search for “${typed}”`, act: search })];
}

function plain({ icon, label, act }: Choice): Target {
  return { name: label, act, draw: () => [<Icon key="icon" name={icon} />, <span key="label">{label}</span>] };
}

function roomTarget(chat: Chat, room: ComponentProps<typeof RoomName>, note?: ComponentChildren): Target {
  const draw = () => [<RoomName key="name" {...room} />, note];
  return {
    name: roomLabel(room.name),
    isOpen: !!findRoom(chat.model, room.name),
    draw,
    act: () => goTo(chat, room.name),
  };
}

/** All entries. Open rooms come first, in this order: those with unread messages, the previous one, the rest, the current one. */
function allTargets(chat: Chat, known: readonly Person[], rooms: readonly string[]): readonly Target[] {
  const { model, navigation } = chat;
  const rank = (room: typeof model.current) =>
    room.key === model.current.key ? 3 : countsOf(room).unread > 0 ? 0 : room.key === model.previous ? 1 : 2;
  const open = listedRooms(model)
    .toSorted((a, b) => rank(a) - rank(b))
    .map((room) => roomTarget(chat, { name: room.name, isPrivate: room.isPrivate }, <Count {...countsOf(room)} />));
  const people = known
    .filter(({ name }) => !findRoom(model, `@${name}`))
    .map((person) => roomTarget(chat, { name: `@${person.name}`, isOnline: person.online }));
  const others = rooms
    .filter((name) => !findRoom(model, name))
    .map((name) => roomTarget(chat, { name }, <small>Not joined</small>));
  const { name } = model.current;
  const choices: readonly Choice[] = [
    { icon: 'inbox', label: 'Inbox', act: () => showPanel(chat, 'inbox') },
    { icon: 'alert', label: 'On call', act: () => showPanel(chat, 'on-call') },
    { icon: 'check', label: 'Mark all read', act: () => chat.act(markEverythingRead) },
    ...dialogChoices(chat, 'rooms', 'new-room'),
    { icon: 'plus', label: 'New direct message', act: () => navigation.open({ type: 'new-conversation' }) },
    ...(name === NO_ROOM || isConversation(name) ? [] : dialogChoices(chat, 'room')),
    ...settingsOf(chat),
    ...dialogChoices(chat, ...ADMIN_PAGES),
  ];
  return [...open, ...people, ...others, ...choices.map(plain)];
}
