/**
 * The message list of a room or a thread, virtualized: only rows near the viewport are in the DOM. When rows above are added or
 * removed, the last visible row keeps its position on the screen.
 */

import { Component, createRef, type VNode } from 'preact';
import { dateOf, isSameDay } from '../../client/text/dates';
import { badgesFor, isMention } from '../../client/text/relevance';
import { formatUnread } from '../../ui/attention';
import { andThen, noEffects, type Updated } from '../../ui/effects';
import { fetchGap, scrollTo } from '../../ui/fetch-messages';
import { answeredBy } from '../../ui/message-changes';
import { gapBefore, isHidden, isLoggedEntry, messagesBefore } from '../../ui/messages';
import type { ChatModel } from '../../ui/model';
import { jumpToLatest } from '../../ui/read-markers';
import { earlierMessages } from '../../ui/room';
import type { RoomEntry, RoomModel } from '../../ui/room-model';
import { changeCurrent, NO_ROOM, viewerOf } from '../../ui/rooms';
import { EXPIRED_THREAD, fetchReplies, isExpiredThread } from '../../ui/thread';
import { hasUnread, isFirstUnread } from '../../ui/unread';
import type { Chat } from '../core/chat';
import type { Pane } from '../core/drafts';
import { Icon } from '../core/icon';
import { dayOf } from './day';
import { cardViews } from './lazy-cards';
import { EchoView, EntryView, sharesHeading } from './message';
import { MessagePane } from './message-pane';
import { RoomIntro } from './room-intro';
import { UnreadBar } from './unread-bar';

/** The minimum height of a row. */
const ENTRY_PX = 24;
/** How many screenfuls of the latest messages are rendered: few for a fast first paint, and more afterwards. */
const SCREENS_AT_FIRST = 0.4;
const SCREENS_AT_END = 1.5;
/** A scroll position within this distance of the bottom counts as the bottom. */
const END_PX = 8;
/** The space above the first unread message when a list opens there. It leaves room for the date and some context. */
const UNREAD_TOP_PX = 72;
/** How often the durations of open alerts are updated. */
const TICK_MS = 10_000;

const keys = new WeakMap<RoomEntry, number>();
let keysGiven = 0;

/** The Preact key of a row. A message is keyed by its log position, so that it keeps its DOM node after an edit or a reaction. */
function keyOf(entry: RoomEntry): number | string {
  if (isLoggedEntry(entry)) return `${entry.position} ${entry.session}`;
  if (!keys.has(entry)) keys.set(entry, ++keysGiven);
  return keys.get(entry) as number;
}

export class Conversation extends Component<{ chat: Chat; pane: Pane }> {
  private readonly list = createRef<HTMLElement>();
  /**
   * Restores the scroll position when the list or its content is resized. It does nothing if the model's scroll position has changed since
   * the last render, because the next render will apply that.
   */
  private readonly resizing = new ResizeObserver(
    () => this.model.current.scrolled === this.room.scrolled && this.restoreScroll(),
  );
  private observed: readonly Element[] = [];
  /** The room as last rendered. */
  private room!: RoomModel;
  /** The index in `room.entries` of each rendered row. */
  private drawn: number[] = [];
  private hasEnd = true;
  private anchor: readonly [row: HTMLElement, top: number] | undefined;
  /** The last known `scrollTop`, as set by `restoreScroll`. A scroll event that reports this value did not come from the user. */
  private placedTop = 0;
  /** The pane's size at the last `restoreScroll`. If it has changed, a scroll event comes from the resize and not from the user. */
  private placedSize = '';
  /** Whether a thread has been scrolled to the reply at which it opens. */
  private hasOpened = false;
  private shown: readonly unknown[] = [];
  /** The first render has only enough rows to fill a typical screen, for a fast first paint. The rest follow in the next frame. */
  private filling: 'not yet' | 'soon' | 'done' = 'not yet';

  override componentDidMount(): void {
    this.componentDidUpdate();
  }

  private fillSoon(): void {
    this.filling = 'soon';
    requestAnimationFrame(() => {
      this.filling = 'done';
      this.props.chat.redraw();
    });
  }

  override componentWillUnmount(): void {
    this.resizing.disconnect();
  }

  override shouldComponentUpdate(): boolean {
    // Read the scroll position now, because a scroll event may still be pending.
    if (this.drawn.length > 0) this.onScroll();
    if (this.inputs.every((input, at) => input === this.shown[at])) return false;
    const row = this.model.current.scrolled && this.visibleRows().at(-1);
    this.anchor = row && [row, row.offsetTop - this.element.scrollTop];
    return true;
  }

  override componentDidUpdate(): void {
    this.restoreScroll();
    // Observe the size of the rows, because it can change without a render, as when a picture of unknown size loads.
    const all = [this.element, ...this.element.children];
    for (const one of this.observed) if (!one.isConnected) this.resizing.unobserve(one);
    for (const one of all) if (!this.observed.includes(one)) this.resizing.observe(one);
    this.observed = all;
    if (this.filling === 'not yet' && this.drawn.length > 1) this.fillSoon();
  }

  /** Everything that the rendering depends on. It excludes the draft's text, so typing does not re-render the list. */
  private get inputs(): readonly unknown[] {
    const { model } = this;
    const { drafts, toReveal, visible } = this.props.chat;
    const { draft, cursor, people, ...room } = model.current;
    const { nick, preferences, settings, destination, time, profiles, openAlerts } = model;
    const { about } = drafts.read(this.props.pane);
    const view = [about, toReveal, hasUnread(model.current) && visible?.range[0], this.lastEntries];
    const cards = [cardViews, model.linked, openAlerts, openAlerts.length > 0 && tickOf(time)];
    return [
      ...Object.values(room),
      nick,
      preferences,
      settings,
      profiles,
      destination,
      dateOf(time),
      ...view,
      ...cards,
    ];
  }

  private get model(): ChatModel {
    return this.props.chat.modelOf(this.props.pane);
  }

  /** How many rows are rendered while the list is scrolled to the bottom. */
  private get lastEntries(): number {
    return screenEntries() * (this.filling === 'done' ? SCREENS_AT_END : SCREENS_AT_FIRST);
  }

  private get element(): HTMLElement {
    return this.list.current as HTMLElement;
  }

  private get isAtEnd(): boolean {
    const { scrollTop, clientHeight, scrollHeight } = this.element;
    return scrollHeight - scrollTop - clientHeight < END_PX && this.hasEnd;
  }

  private get size(): string {
    return `${this.element.clientWidth} ${this.element.clientHeight}`;
  }

  private get rows(): HTMLElement[] {
    return [...this.element.querySelectorAll<HTMLElement>('.row')];
  }

  private visibleRows(): HTMLElement[] {
    const { scrollTop, clientHeight } = this.element;
    return this.rows.filter(
      ({ offsetTop, offsetHeight }) => offsetTop + offsetHeight > scrollTop && offsetTop < scrollTop + clientHeight,
    );
  }

  private restoreScroll(): void {
    const { element, anchor } = this;
    const { scrolled, entries } = this.room;
    // Skip an empty list during startup, because measuring forces a layout.
    if (this.props.chat.model.connecting && entries.length + this.room.echoes.length === 0) return;
    this.placedSize = this.size;
    if (element.clientHeight === 0) return;
    const found = this.takeRowToReveal();
    let top = element.scrollHeight - element.clientHeight;
    if (found) top = found.offsetTop - (this.room.highlighted ? element.clientHeight / 3 : UNREAD_TOP_PX);
    else if (scrolled && anchor?.[0].isConnected) top = anchor[0].offsetTop - anchor[1];
    else if (scrolled) {
      const last = this.rows[this.drawn.findLastIndex((at) => at < entries.length - scrolled.below)];
      top = last ? last.offsetTop + last.offsetHeight - element.clientHeight : 0;
    }
    // Setting `scrollTop` interrupts a swipe. Skip small corrections, or a slow swipe would keep snapping back to the bottom.
    if (Math.abs(element.scrollTop - top) >= (found || scrolled ? 1 : END_PX)) element.scrollTop = top;
    this.placedTop = element.scrollTop;
    // Anchor the view at the row that was jumped to, so that a resize before the next render keeps it in place.
    if (found) this.anchor = [found, found.offsetTop - element.scrollTop];
    // The list can reach its end without a scroll event, as when the pane grows or a row is removed. Tell the model in that case too,
    // so that the list resumes following new messages.
    if (found || (scrolled && this.isAtEnd && this.props.chat.toReveal?.room !== this.room.name)) this.report();
    else if ((hasUnread(this.room) || this.room.root) && this.measure()) this.props.chat.act(noEffects);
  }

  /**
   * Returns the row to scroll to, which is the target of a jump or the first unread message, and clears that request.
   */
  private takeRowToReveal(): HTMLElement | undefined {
    const { chat, pane } = this.props;
    const { name, readThrough, highlighted, divider } = this.room;
    let index: number | undefined;
    if (pane === 'thread' && !this.hasOpened && readThrough !== undefined) {
      index = highlighted ?? (divider && divider + 1);
      this.hasOpened = true;
    } else if (pane === 'room' && chat.toReveal?.room === name && this.shown.includes(chat.toReveal)) {
      index = chat.toReveal.index;
      chat.toReveal = undefined;
    }
    return index ? this.rows.find((row) => indexOf(row) >= index) : undefined;
  }

  /**
   * Records which messages are visible, and returns whether that changed. A message cut off at the bottom does not
   * count.
   */
  private measure(): boolean {
    const { chat, pane } = this.props;
    const field = pane === 'room' ? 'visible' : 'visibleReplies';
    const visible = chat[field];
    const { entries } = this.room;
    const { scrollTop, clientHeight } = this.element;
    const rows = this.visibleRows().filter(indexOf);
    const last = rows.findLast((row) => row.offsetTop + row.offsetHeight < scrollTop + clientHeight + END_PX);
    chat[field] = { entries, range: [indexOf(rows[0]), indexOf(last)] };
    return visible?.entries !== entries || visible.range.join() !== chat[field].range.join();
  }

  private readonly onScroll = () => {
    const { scrollTop, clientHeight } = this.element;
    if (scrollTop === this.placedTop || clientHeight === 0 || this.size !== this.placedSize) return;
    this.placedTop = scrollTop;
    this.report();
  };

  private readonly toEnd = () => {
    const { chat, pane } = this.props;
    chat.actIn(pane, pane === 'room' ? jumpToLatest : (model) => scrollTo(model, undefined, 0));
    // The clicked button is about to disappear, so move the focus to the list.
    this.element.focus();
  };

  /** Reports the scroll position to the model. Rows are matched by key, as their indexes may have shifted since the render. */
  private report(): void {
    const visible = this.visibleRows();
    const lastAt = this.drawn[this.rows.indexOf(visible.at(-1) as HTMLElement)] ?? -1;
    const last = this.room.entries.at(lastAt);
    const lastKey = last && keyOf(last);
    const isEnd = this.isAtEnd;
    this.measure();
    this.props.chat.actIn(this.props.pane, (model) => {
      const { draftId, entries, highlighted } = model.current;
      if (draftId !== this.room.draftId) return noEffects(model);
      let below = 0;
      while (below < entries.length - 1 && keyOf(entries.at(-1 - below) as RoomEntry) !== lastKey) below += 1;
      const moved = scrollTo(model, isEnd ? undefined : { below, hidden: 0 }, 3 * screenEntries());
      return andThen(moved, (next) => fetchNearGap(changeCurrent(next, (room) => ({ ...room, highlighted }))));
    });
  }

  render({ chat, pane }: this['props']) {
    const { model } = this;
    const room = model.current;
    const { entries, scrolled, echoes } = room;
    const { start, end, drawn } = entriesToDraw(model, this.lastEntries);
    this.room = room;
    this.drawn = drawn;
    this.hasEnd = end === entries.length && (pane === 'room' || !scrolled || model.thread?.later === 'none');
    this.shown = this.inputs;
    const isKnown = pane === 'room' && !model.connecting && room.name !== NO_ROOM;
    const hasEarlier = start === 0 ? earlierMessages(room) !== 'none' : isGapBefore(room, start);
    const fetchEarlier = () =>
      chat.act((now) =>
        start === 0 ? scrollTo(now, scrolled, Number.POSITIVE_INFINITY) : fetchGap(now, now.current, start),
      );
    const last = entries.at(drawn.at(-1) ?? entries.length);
    return (
      <div class="conversation">
        {pane === 'room' && <UnreadBar chat={chat} />}
        <MessagePane
          chat={chat}
          aria-label={pane === 'room' ? 'Conversation' : 'Messages of the thread'}
          ref={this.list}
          onScroll={this.onScroll}
        >
          {isKnown && hasEarlier && (
            <button type="button" class="earlier" onClick={fetchEarlier}>
              Earlier messages
            </button>
          )}
          {pane === 'room' && !model.connecting && start === 0 && !(isKnown && hasEarlier) && <RoomIntro chat={chat} />}
          {isExpiredThread(room) && <p class="empty">{EXPIRED_THREAD}</p>}
          {daysOf(chat, pane, drawn)}
          {pane === 'thread' && end === entries.length && <MoreReplies chat={chat} side="later" />}
          {this.hasEnd &&
            echoes.map((echo, at) => (
              <EchoView
                key={`echo ${echo.id}`}
                chat={chat}
                pane={pane}
                echo={echo}
                before={at === 0 ? last : echoes[at - 1]}
              />
            ))}
        </MessagePane>
        {scrolled && (
          <button type="button" class={hasUnread(room) ? 'to-end primary' : 'to-end'} onClick={this.toEnd}>
            <Icon name="down" />
            {hasUnread(room) && `${formatUnread(room)} unread · `}Jump to latest
          </button>
        )}
      </div>
    );
  }
}

function tickOf(time: number): number {
  return Math.floor(time / TICK_MS);
}

/** The index of the message in a row; 0 for any other row. */
function indexOf(row: HTMLElement | undefined): number {
  return Number(row?.querySelector<HTMLElement>('.message')?.dataset.index ?? 0);
}

/** The button that loads more of a thread's replies. They normally load during scrolling, so this is for retrying. */
function MoreReplies({ chat, side }: { chat: Chat; side: 'earlier' | 'later' }) {
  if (chat.model.thread?.[side] !== 'maybe') return null;
  return (
    <button type="button" class="earlier" onClick={() => chat.act((model) => fetchReplies(model, side))}>
      Show {side} replies
    </button>
  );
}

/**
 * Renders the rows in one group per day, each with a sticky date heading.
 * @param drawn indexes into the room's entries
 */
function daysOf(chat: Chat, pane: Pane, drawn: readonly number[]): VNode[] {
  const model = chat.modelOf(pane);
  const room = model.current;
  const viewer = viewerOf(model);
  const about = chat.drafts.read(pane).about;
  const days = new Map<string, { time: number; rows: VNode[] }>();
  let rows: VNode[] = [];
  let before: RoomEntry | undefined;
  for (const at of drawn) {
    const entry = room.entries.at(at) as RoomEntry;
    // If a clock was set back and a date recurs, stay in the current group, so that the messages keep their order.
    if (!before || !(isSameDay(before.time, entry.time) || days.has(dateOf(entry.time)))) {
      rows = [];
      days.set(dateOf(entry.time), { time: entry.time, rows });
    }
    const message = entry.type === 'message' && entry;
    const isMarked = message && (message.index === room.highlighted || message.index === about);
    // Do not highlight an ordinary reply. Every reply notifies the thread's followers, so all would be highlighted.
    const isOrdinaryReply = message && pane === 'thread' && message.notifies === 'reply';
    const style = isMarked
      ? ' highlighted'
      : message && !isOrdinaryReply && isMention(message, viewer)
        ? ' mentioned'
        : '';
    const isNew = isFirstUnread(room, at, viewer);
    const openAlert = message ? model.openAlerts.find(({ index }) => index === message.index) : undefined;
    rows.push(
      <div key={keyOf(entry)} class={`row${style}`}>
        {isNew && <p class="new">New</p>}
        <EntryView
          chat={chat}
          pane={pane}
          ignored={viewer.ignored}
          ownNick={model.nick}
          entry={entry}
          isContinued={rows.length > 0 && !(room.root && at === 1) && !isNew && sharesHeading(model, before, entry)}
          answered={message ? answeredBy(room, message) : undefined}
          isUnfolded={message && room.unfolded.includes(message.index)}
          linked={entry.type === 'message' && entry.text.includes('synod://') && model.linked}
          cardViews={cardViews}
          openAlert={openAlert}
          tick={openAlert ? tickOf(model.time) : dateOf(model.time)}
        />
        {message && message.index === room.root && (
          <p class="rule">
            {badgesFor(message, []).find(({ opensThread }) => opensThread)?.label ?? 'No replies yet'}
            <MoreReplies chat={chat} side="earlier" />
          </p>
        )}
      </div>,
    );
    before = entry;
  }
  return Array.from(days, ([date, { time, rows }]) => (
    <div key={date} class="day">
      <h2>{dayOf(time, model.time)}</h2>
      {rows}
    </div>
  ));
}

/** The indexes of the rows to render. The range stops at any gap of unloaded messages, so that scrolling cannot skip it. */
function entriesToDraw(
  { current: room, preferences, settings, person }: ChatModel,
  lastEntries = SCREENS_AT_END * screenEntries(),
) {
  const { entries, scrolled } = room;
  const viewer = { joins: preferences.joins, ignored: settings.ignored, person, isPrivate: room.isPrivate };
  const isShown = (entry: RoomEntry) => !isHidden(entry, viewer);
  const screen = screenEntries();
  const drawn: number[] = [];
  let end = entries.length - (scrolled?.below ?? 0);
  // Round the end of the range to whole screens, so that it does not change with every scroll event.
  for (let more = 2 * screen - (end % screen); more > 0 && end < entries.length && !isGapBefore(room, end); end += 1) {
    if (isShown(entries.at(end) as RoomEntry)) more -= 1;
  }
  let start = end;
  while (start > 0 && drawn.length < (scrolled ? 5 * screen : lastEntries)) {
    start -= 1;
    if (isShown(entries.at(start) as RoomEntry)) drawn.unshift(start);
    if (isGapBefore(room, start)) break;
  }
  return { start, end, drawn };
}

/** Whether there are unloaded messages just before row `at` that the server can still supply. */
function isGapBefore(room: RoomModel, at: number): boolean {
  const entry = room.entries.at(at);
  return isLoggedEntry(entry) && gapBefore(room, at) > 0 && messagesBefore(entry) > room.deletedThrough;
}

function fetchNearGap(model: ChatModel): Updated {
  const room = model.current;
  const { start, end } = entriesToDraw(model);
  if (isGapBefore(room, end)) return fetchGap(model, room, end, 'first');
  return isGapBefore(room, start) ? fetchGap(model, room, start) : noEffects(model);
}

/** The maximum number of rows that fit on the screen. */
function screenEntries(): number {
  return Math.ceil(innerHeight / ENTRY_PX) || 1;
}
