/** Drives the shared model as a view does, and collects its effects. */

import type { QueryCall, RowOf } from '../../../src/chat/api/queries';
import { countUnread } from '../../../src/chat/values/sidebar-row';
import type { ClientEvent, RoomEvent } from '../../../src/client/session/events';
import { setDraft } from '../../../src/ui/drafts';
import { andThen, type Effect, noEffects, type Purpose, type Updated } from '../../../src/ui/effects';
import { scrollTo } from '../../../src/ui/fetch-messages';
import { updateLinked } from '../../../src/ui/linked-messages';
import { messagesIn } from '../../../src/ui/messages';
import type { ChatModel } from '../../../src/ui/model';
import { onEvent } from '../../../src/ui/on-event';
import { AT_END, type VisibleMessages } from '../../../src/ui/read-markers';
import type { RoomModel } from '../../../src/ui/room-model';
import { roomsOf, showRoom } from '../../../src/ui/rooms';
import { enter } from '../../../src/ui/run-command';
import { roomsBySection } from '../../../src/ui/settings';
import { afterChange, type Opening, onFocus, opening } from '../../../src/ui/update';
import { members, OWN, roomEvent, TIME } from '../client/events';
import { idOfRoom, personRow } from '../client/rows';

export type CountedRoom = ReturnType<typeof withCounts>;

function withCounts(room: RoomModel) {
  return { ...room, ...countUnread(room.name, room.unreadSet) };
}

/** The base class of the test drivers for the shared model and for the terminal UI. */
export abstract class Driver<Wanted> {
  /** Effects that no test has looked at yet. */
  private wanted: Wanted[] = [];
  /** The effects that send typing indicators. They are collected separately, because almost any input causes some. */
  readonly hints: Wanted[] = [];
  /** The purposes of all queries so far. */
  readonly purposes: Purpose[] = [];
  subscribed: readonly QueryCall[] = [];
  private readonly joined: { room: string; row: RowOf<'names'> }[] = [];

  abstract readonly chat: ChatModel;
  abstract hearAt(time: number, event: ClientEvent): this;
  abstract change(fields: Partial<ChatModel>): this;

  get rooms(): readonly CountedRoom[] {
    return roomsOf(this.chat).map(withCounts);
  }

  /** The room that is shown. */
  get room(): CountedRoom {
    return withCounts(this.chat.current);
  }

  /** The name of the room that is shown. */
  get current(): string {
    return this.chat.current.name;
  }

  /** The texts of the notices, oldest first. */
  get notices(): readonly string[] {
    return this.chat.notices.map(({ text }) => text);
  }

  prefer(change: Partial<ChatModel['preferences']>): this {
    this.change({ preferences: { ...this.chat.preferences, ...change } });
    return this;
  }

  hear(...events: readonly ClientEvent[]): this {
    for (const one of events) {
      const event = one.type === 'welcome' ? { roomIds: one.rooms.map(idOfRoom), ...one } : one;
      this.hearAt(TIME, event);
      if (event.type === 'room-event') this.sendMembers(event);
    }
    return this;
  }

  /** After a join or a change of presence, sends the member lists of the subscribed rooms, as a server would. */
  private sendMembers(happened: RoomEvent): void {
    const { event, nick, room, text } = happened;
    if (event === 'join') this.joined.push({ room, row: personRow(nick, { bot: happened.bot === true }) });
    else if (room !== '') return;
    for (const one of this.joined)
      if (one.row.name === nick)
        one.row = { ...one.row, online: event !== 'offline', away: event === 'away' ? text || 'away' : '' };
    for (const { name } of this.rooms.filter(({ id }) => this.chat.watchedRooms?.includes(id)))
      this.hear(
        members(
          [...new Map(this.joined.filter((one) => one.room === name).map(({ row }) => [row.name, row])).values()],
          name,
        ),
      );
  }

  /** Responds to a query with this purpose. If there are several such queries, `at` selects one, like the index of `Array.at`. */
  answer(type: Purpose['type'], event: ClientEvent, at = -1): this {
    const purpose = this.purposes.filter((one) => one.type === type).at(at);
    if (!purpose) throw new Error(`no query has the purpose ${type}`);
    return this.hear({ ...event, ...{ purpose } });
  }

  /** The effects since the last call. */
  effects(): readonly Wanted[] {
    return this.wanted.splice(0);
  }

  protected connect(): this {
    this.hear(
      { type: 'welcome', session: OWN, server: 2, person: 1, nick: 'alice', position: 0, rooms: [] },
      { type: 'status', state: 'online', server: 2, reason: 'served by server 2' },
      roomEvent({ nick: 'alice', session: OWN, index: 1 }),
    );
    this.effects();
    return this;
  }

  protected record(effects: readonly Wanted[]): void {
    for (const wanted of effects) {
      const effect = wanted as Effect;
      if (effect.type === 'subscribe') this.subscribed = effect.calls;
      else (effect.type === 'typing' ? this.hints : this.wanted).push(wanted);
      if (effect.type === 'query' && effect.purpose) this.purposes.push(effect.purpose);
    }
  }
}

/** How many entries of a timeline are in view. */
const PAGE = 20;

const visible: VisibleMessages = ({ current: { entries } }, { below }) => {
  const shown = messagesIn(entries.last(below + PAGE).first(Math.min(PAGE, entries.length - below)));
  return [shown[0]?.index ?? 0, shown.at(-1)?.index ?? 0];
};

/** Alice's client: the model alone, without a terminal or a browser. */
export class TestClient extends Driver<Effect> {
  chat: ChatModel;

  constructor(options: Partial<Opening> = {}) {
    super();
    const { model, effects } = opening({ nick: 'alice', room: 'lobby', greeting: [], ...options }, 0);
    this.chat = { ...model, inputAt: TIME };
    this.record(effects);
  }

  /** Creates a client that is online and in the lobby. */
  static online(): TestClient {
    return new TestClient().connect();
  }

  act(change: (model: ChatModel) => Updated | ChatModel, cause?: ClientEvent, time = TIME): this {
    const changed = change({ ...this.chat, time });
    const settled = andThen('effects' in changed ? changed : noEffects(changed), (next) =>
      afterChange(this.chat, next, visible, cause),
    );
    const { model, effects } = andThen(settled, (next) => updateLinked(next, cause));
    this.chat = model;
    this.record(effects);
    return this;
  }

  change(fields: Partial<ChatModel>): this {
    this.chat = { ...this.chat, ...fields };
    return this;
  }

  hearAt(time: number, event: ClientEvent): this {
    return this.act((model) => onEvent(model, event), event, time);
  }

  /** Appends to the draft. */
  type(text: string): this {
    const draft = this.chat.current.draft + text;
    return this.act((model) => setDraft(model, draft, draft.length));
  }

  /** Submits this text, or else the draft. */
  enter(text = this.chat.current.draft): this {
    return this.act((model) => enter(setDraft(model, text, text.length)));
  }

  /** Switches to the room with this number in the room list, counting from 1. */
  show(number: number): this {
    return this.act((model) => showRoom(model, roomsBySection(model)[number - 1]?.name ?? ''));
  }

  focus(focused: boolean): this {
    return this.act((model) => onFocus(model, focused));
  }

  pageUp(): this {
    const { entries, scrolled } = this.chat.current;
    const below = Math.min((scrolled?.below ?? 0) + PAGE, entries.length - PAGE);
    return this.act((model) => scrollTo(model, below > 0 ? { ...AT_END, below } : undefined, 3 * PAGE));
  }
}
