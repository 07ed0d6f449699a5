/** Stores the offline copy of recent messages (offline-copy.ts) in the browser, and shows it until the room's history has arrived. */
import { queryOf } from '../../chat/api/queries';
import { isConversation } from '../../chat/values/names';
import { type ClientEvent, isAccessRevoked } from '../../client/session/events';
import { systemClock } from '../../lib/machine';
import type { Purpose } from '../../ui/effects';
import type { RoomEntry, RoomModel } from '../../ui/room-model';
import { findRoom, roomsOf } from '../../ui/rooms';
import type { Chat } from './chat';
import { isExpired, type OfflineCopy, offlineCopyOf, withOfflineCopy, withoutOfflineCopy } from './offline-copy';
import { load, save } from './storage';

/** The storage key. Increment its number when `OfflineCopy` changes, because a new version may find data saved by an old one. */
const NAME = 'last seen 3';
const SAVE_AFTER_MS = 5000;
/** How often the offline copy is checked for messages whose retention period has ended. */
const SWEEP_MS = 60_000;
const CHAT_RETENTION = queryOf('chat-retention');
/** Events that schedule a save. `welcome` is included so that the copy is emptied for a user who is no longer in any room. */
const CHANGES = ['welcome', 'message', 'history', 'sidebar-rows'];
const ERASING = ['delete', 'erased', 'edit', 'topic', 'room-deleted'];

export class OfflineCopyStore {
  /** The offline copy's messages from before this time (milliseconds since 1970) are on the screen; 0 if none are. */
  private shownBeforeMs = 0;
  private saving: ReturnType<typeof setTimeout> | undefined;
  /** How long each room keeps messages, by room key. 0 means for ever; undefined means that the servers have not answered yet. */
  private readonly retentions = new Map<number, number | undefined>();

  constructor(private readonly chat: Pick<Chat, 'model' | 'act' | 'redraw' | 'client' | 'requests'>) {
    setInterval(() => this.dropExpired(), SWEEP_MS);
    for (const type of ['visibilitychange', 'pagehide']) addEventListener(type, () => this.saving && this.save());
  }

  show(): void {
    const seen = this.dropExpired();
    if (!seen) return;
    this.shownBeforeMs = Number.POSITIVE_INFINITY;
    this.chat.act((model) => withOfflineCopy(model, seen));
  }

  /**
   * Removes expired messages from the offline copy, in storage and on the screen, and returns the rest of the copy.
   * This works without a connection to the servers.
   */
  private dropExpired(): OfflineCopy | undefined {
    const seen = load<OfflineCopy>(NAME);
    const isOver = (entry: RoomEntry) => isExpired(entry, systemClock.wallMs());
    if (this.shownBeforeMs > 0 && roomsOf(this.chat.model).some(({ entries }) => [...entries].some(isOver)))
      this.removeFromScreen(isOver);
    if (!seen?.rooms.some(({ entries }) => entries.some(isOver))) return seen;
    const rooms = seen.rooms.map((room) => ({ ...room, entries: room.entries.filter((entry) => !isOver(entry)) }));
    this.store({ ...seen, rooms });
    return { ...seen, rooms };
  }

  /** Asks the servers how long a room keeps its messages. Each room is asked for once, unless `isAgain` is set. */
  private async fetchRetention(name: string, isAgain: boolean): Promise<void> {
    const { model, requests } = this.chat;
    const room = findRoom(model, name);
    if (!room || isConversation(name) || (this.retentions.has(room.key) && !isAgain)) return;
    this.retentions.set(room.key, this.retentions.get(room.key));
    const answer = await requests.sendQuery({ type: 'query', what: 'settings', args: { room: name } });
    if (answer.type !== 'answer' || answer.what !== 'settings') return;
    this.retentions.set(room.key, answer.rows[0]?.retentionMs);
    this.saveSoon();
  }

  /** How long the copy may keep a room's messages; 0 until its retention is known. */
  private readonly keptMs = ({ key, name }: RoomModel): number => {
    const answer = this.chat.client.state.rows.get(CHAT_RETENTION);
    const chatMs = answer?.what === 'chat-retention' ? answer.rows[0]?.ageMs : 0;
    const roomMs = isConversation(name) ? 0 : this.retentions.get(key);
    return roomMs === undefined ? 0 : Math.min(roomMs || Number.POSITIVE_INFINITY, chatMs || Number.POSITIVE_INFINITY);
  };

  /**
   * Removes the offline copy from the screen, unless the real history is still loading, because the room would then be
   * empty for a moment. Call this after each event.
   */
  hideUnlessLoading(): void {
    const { connecting, current } = this.chat.model;
    if (!connecting && current.earlier !== 'requested') this.hide();
  }

  /**
   * Hides, updates or deletes the offline copy as an event requires. Call this before the event is passed to the model.
   */
  onEvent(event: ClientEvent): void {
    const purpose = 'purpose' in event && (event.purpose as Purpose);
    const isHistory = purpose && purpose.type === 'earlier' && purpose.key === this.chat.model.current.key;
    const isErasing = event.type === 'room-event' && ERASING.includes(event.event);
    if (isHistory || isErasing) this.hide();
    // A resumed session replays messages that may also be in the copy. Hide the copy from there on, to avoid
    // duplicates.
    if (event.type === 'message') this.hide(event.time);
    if (isAccessRevoked(event)) return this.forget();
    if (event.type === 'welcome') this.chat.client.subscribe(this, [CHAT_RETENTION]);
    if (event.type === 'answer' && event.what === 'chat-retention') this.saveSoon();
    // Take the room's name from a message, because a history page that was requested by room ID does not include it.
    if (event.type === 'history' && event.messages[0]) void this.fetchRetention(event.messages[0].room, true);
    if (event.type === 'message' || (event.type === 'room-event' && event.event === 'retain'))
      void this.fetchRetention(event.room, event.type !== 'message');
    // Save at once after a deletion or an edit, so that the old text does not stay in storage if the tab is killed.
    if (isErasing) return this.saveAfter(0);
    const isChange = CHANGES.includes(event.type) || (event.type === 'room-event' && event.room !== '');
    if (isChange) this.saveSoon();
  }

  saveSoon(): void {
    if (!this.saving) this.saveAfter(SAVE_AFTER_MS);
  }

  private saveAfter(ms: number): void {
    this.stopSaving();
    this.saving = setTimeout(() => this.save(), ms);
  }

  /** Removes the offline copy's messages from the screen, except those older than `fromMs`. */
  private hide(fromMs = 0): void {
    if (fromMs >= this.shownBeforeMs) return;
    this.shownBeforeMs = fromMs;
    this.removeFromScreen(({ time }) => time >= fromMs);
  }

  private removeFromScreen(isDropped: (entry: RoomEntry) => boolean): void {
    // Set the model directly. `Chat.act` would mistake the shorter message list for a scroll to the end, and mark the room as read.
    this.chat.model = withoutOfflineCopy(this.chat.model, isDropped);
    this.chat.redraw();
  }

  private save(): void {
    this.stopSaving();
    this.store(offlineCopyOf(this.chat.model, this.keptMs));
  }

  private store(copy: OfflineCopy): void {
    // If saving fails, drop the older copy too: it may contain a message that has been deleted since.
    if (save(NAME, copy) !== '') this.forget();
  }

  private forget(): void {
    this.stopSaving();
    this.hide();
    save(NAME, undefined);
  }

  private stopSaving(): void {
    clearTimeout(this.saving);
    this.saving = undefined;
  }
}
