/** Stores the offline copy of recent messages (offline-copy.ts) in the browser, and shows it until the room's history has arrived. */
import { type ClientEvent, isAccessRevoked } from '../../client/session/events';
import type { Chat } from './chat';
import { type OfflineCopy, offlineCopyOf, withOfflineCopy, withoutOfflineCopy } from './offline-copy';
import { load, save } from './storage';

/** The storage key. Increment its number when `OfflineCopy` changes, because a new version may find data saved by an old one. */
const NAME = 'last seen 3';
const SAVE_AFTER_MS = 5000;
/** Events that schedule a save. `welcome` is included so that the copy is emptied for a user who is no longer in any room. */
const CHANGES = ['welcome', 'message', 'history', 'sidebar-rows'];
const ERASING = ['delete', 'erased', 'edit', 'topic', 'room-deleted'];

export class OfflineCopyStore {
  private isShown = false;
  private saving: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly chat: Pick<Chat, 'model' | 'act'>) {
    for (const type of ['visibilitychange', 'pagehide']) addEventListener(type, () => this.saving && this.save());
  }

  show(): void {
    const seen = load<OfflineCopy>(NAME);
    if (!seen) return;
    this.isShown = true;
    this.chat.act((model) => withOfflineCopy(model, seen));
  }

  /** Call this after each event. The copy stays while the history is on its way, or the room would be empty for a moment. */
  hideUnlessLoading(): void {
    const { connecting, current } = this.chat.model;
    if (!connecting && current.earlier !== 'requested') this.hide();
  }

  /** Call this before the event is passed to the model. */
  onEvent(event: ClientEvent): void {
    if (event.type === 'history' || event.type === 'message') this.hide();
    if (isAccessRevoked(event)) return this.forget();
    // Save at once after a deletion or an edit, so that the old text does not stay in storage if the tab is killed.
    if (event.type === 'room-event' && ERASING.includes(event.event)) return this.saveAfter(0);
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

  private hide(): void {
    if (this.isShown) this.chat.act(withoutOfflineCopy);
    this.isShown = false;
  }

  private save(): void {
    this.stopSaving();
    // If saving fails, drop the older copy too: it may contain a message that has been deleted since.
    if (save(NAME, offlineCopyOf(this.chat.model)) !== '') this.forget();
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
