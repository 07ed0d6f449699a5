/** For tests: a window's state after a story of events. */

import { DEFAULT_SETTINGS, type OwnSettings } from '../../../src/chat/features/settings';
import { findMentions } from '../../../src/chat/notifications/mentions';
import { usualLevel } from '../../../src/chat/notifications/notification-levels';
import type { QueryCall, RowOf } from '../../../src/chat/queries';
import type { SidebarRow } from '../../../src/chat/rooms/sidebar-row';
import type { Purpose } from '../../../src/client/model/effects';
import type { ChatModel } from '../../../src/client/model/model';
import type { RoomModel } from '../../../src/client/model/room-model';
import { roomsOf } from '../../../src/client/model/rooms';
import type { ClientEvent, MessageEvent, RoomEvent } from '../../../src/client/session/events';
import type { Size, WindowEffect, WindowState } from '../../../src/client/terminal/state';
import { openWindow, update, type WindowEvent } from '../../../src/client/terminal/update';
import { idOfRoom, personRow } from '../rows';

/** 09:10 in the time zone of the tests. */
export const TIME = new Date(2026, 10, 23, 9, 10).getTime();
export const OWN = '00000000000000aa';
export const OTHER = '00000000000000bb';

export function message(fields: Partial<MessageEvent>): MessageEvent {
  const index = fields.index ?? 1;
  // A server marks the messages that notify Alice.
  const { mentions, everyone } = findMentions(fields.text ?? '', (nick) => (/^alice$/i.test(nick) ? 1 : undefined));
  return {
    type: 'message',
    ...(mentions.length > 0 && { notifies: everyone ? 'everyone' : 'mention' }),
    position: index,
    room: 'lobby',
    roomId: idOfRoom(fields.room ?? 'lobby'),
    index,
    round: index,
    nick: 'bob',
    text: 'hello',
    time: TIME,
    session: OTHER,
    seq: index,
    ...fields,
  };
}

/** What the server sends after a change of the person's settings. */
export function settingsNews(changed: Partial<OwnSettings>): ClientEvent {
  return { type: 'answer', what: 'own-settings', args: {}, rows: [{ ...DEFAULT_SETTINGS, ...changed }], isNews: true };
}

/** What the server sends when the members of a room have changed. */
export function members(people: readonly (string | RowOf<'names'>)[], room = 'lobby'): ClientEvent {
  const rows = people.map((one) => (typeof one === 'string' ? personRow(one) : one));
  return { type: 'answer', what: 'names', args: { room }, rows, isNews: true };
}

export const ignoring = (...nicks: string[]) => settingsNews({ ignored: nicks.map((nick) => ({ nick, person: 2 })) });

export function roomEvent(fields: Partial<RoomEvent>): RoomEvent {
  const index = fields.index ?? 1;
  return {
    type: 'room-event',
    position: index,
    room: 'lobby',
    roomId: idOfRoom(fields.room ?? 'lobby'),
    nick: 'bob',
    event: 'join',
    text: '',
    time: TIME,
    session: OTHER,
    index,
    ...fields,
  } as RoomEvent;
}

/** Rows of the sidebar. By default a row is about the lobby, and all messages after `read` are unread. */
export function sidebar(...rows: Partial<SidebarRow>[]): ClientEvent {
  const facts = { topic: '', private: false, repliesOnly: false, closed: false, latest: 0, floor: 0 };
  const counts = { capped: false, mentions: 0, replies: 0, replyMentions: 0, otherMentions: 0 };
  return {
    type: 'sidebar',
    rows: rows.map(({ room = 'lobby', read = 0, messages = read, ...fields }) => {
      const level = usualLevel(room);
      return {
        ...facts,
        ...counts,
        room,
        roomId: idOfRoom(room),
        level,
        read,
        messages,
        firstUnread: read + 1,
        unread: messages - read,
        ...fields,
      };
    }),
  };
}

/** Drives a window's state with events and keys, and collects its effects. */
export class Story {
  state: WindowState;
  /** Effects that no test has looked at yet. */
  private wanted: WindowEffect[] = [];
  /** The effects that tell others who is typing. Nearly every story has some. */
  readonly hints: WindowEffect[] = [];
  /** The purposes of all queries so far. */
  readonly purposes: Purpose[] = [];
  subscribed: readonly QueryCall[] = [];
  private readonly joined: { room: string; row: RowOf<'names'> }[] = [];
  private entered = '';

  constructor(size: Size = { columns: 80, rows: 24 }, nick = 'alice') {
    const { model, effects } = openWindow({ nick, room: 'lobby', greeting: [] }, size, 0);
    this.state = model;
    this.wanted.push(...effects);
  }

  /** Online and in the lobby. */
  static online(size?: Size): Story {
    const story = new Story(size);
    story.hear(
      { type: 'welcome', session: OWN, server: 2, person: 1, nick: 'alice', position: 0, rooms: [] },
      { type: 'status', state: 'online', server: 2, reason: 'served by server 2' },
      roomEvent({ nick: 'alice', session: OWN, index: 1 }),
    );
    story.effects();
    return story;
  }

  get chat(): ChatModel {
    return this.state.chat;
  }

  get rooms(): readonly RoomModel[] {
    return roomsOf(this.chat);
  }

  /** The name of the room that is shown. */
  get current(): string {
    return this.chat.current.name;
  }

  prefer(change: Partial<ChatModel['preferences']>): this {
    this.change({ preferences: { ...this.chat.preferences, ...change } });
    return this;
  }

  /** Sets fields of the model. */
  change(fields: Partial<ChatModel>): this {
    this.state = { ...this.state, chat: { ...this.chat, ...fields } };
    return this;
  }

  happen(event: WindowEvent): this {
    const { model, effects } = update(this.state, event);
    this.state = model;
    for (const effect of effects)
      if (effect.type === 'subscribe') this.subscribed = effect.calls;
      else (effect.type === 'typing' ? this.hints : this.wanted).push(effect);
    for (const effect of effects) if (effect.type === 'query' && effect.purpose) this.purposes.push(effect.purpose);
    return this;
  }

  /** Responds to a query with this purpose. @param at which of them, as for `Array.at` */
  answer(type: Purpose['type'], event: ClientEvent, at = -1): this {
    const purpose = this.purposes.filter((one) => one.type === type).at(at);
    if (!purpose) throw new Error(`no query has the purpose ${type}`);
    return this.hear({ ...event, ...{ purpose } });
  }

  hear(...events: readonly ClientEvent[]): this {
    for (const one of events) {
      const event = one.type === 'welcome' ? { roomIds: one.rooms.map(idOfRoom), ...one } : one;
      this.happen({ type: 'client', event, time: TIME });
      if (event.type === 'room-event') this.sendMembers(event);
    }
    return this;
  }

  /** As a server does, follows a join or a change of presence with the members of the subscribed rooms. */
  private sendMembers(happened: RoomEvent): void {
    const { event, nick, room, text } = happened;
    if (event === 'join') this.joined.push({ room, row: personRow(nick, { bot: happened.bot === true }) });
    else if (room !== '') return;
    for (const one of this.joined)
      if (one.row.name === nick)
        one.row = { ...one.row, online: event !== 'offline', away: event === 'away' ? text || 'away' : '' };
    for (const name of this.chat.watchedRooms ?? [])
      this.hear(
        members(
          [...new Map(this.joined.filter((one) => one.room === name).map(({ row }) => [row.name, row])).values()],
          name,
        ),
      );
  }

  /** Key presses by name: `tab`, `C-c`, `M-1`. */
  press(...names: readonly string[]): this {
    for (const name of names) {
      const [, ctrl, meta, bare] = /^(C-)?(M-)?(.+)$/.exec(name) ?? [];
      this.happen({
        type: 'key',
        // Node's key decoder sets `meta` for a lone Escape.
        key: { name: bare ?? '', ctrl: !!ctrl, meta: !!meta || bare === 'escape', sequence: '\u001b' },
        time: TIME,
      });
    }
    return this;
  }

  type(text: string): this {
    for (const sequence of text) this.happen({ type: 'key', key: { sequence }, time: TIME });
    return this;
  }

  /** Types the text and presses Enter, after clearing any refused input. */
  enter(text: string): this {
    if (this.entered !== '' && this.chat.current.draft === this.entered) this.press('C-u');
    this.entered = text;
    return this.type(text).press('return');
  }

  /** The effects since the last call. */
  effects(): readonly WindowEffect[] {
    return this.wanted.splice(0);
  }

  resize(columns: number, rows: number): this {
    return this.happen({ type: 'resize', size: { columns, rows } });
  }
}
