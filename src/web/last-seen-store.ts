/** Keeps what the page has last seen (last-seen.ts) in the browser, and shows it while the first connection is missing. */
import type { ClientEvent } from '../client/session/events';
import { LEGACY_LAST_SEEN } from '../lib/legacy-names';
import type { Chat } from './chat';
import { type LastSeen, lastSeenOf, withLastSeen, withoutLastSeen } from './last-seen';
import { load, save } from './storage';

/** Gets another number when `LastSeen` changes, as a new page may find what an old one has kept. */
const NAME = 'last seen 2';
/** A connection that is there so soon needs no picture of the past. Milliseconds. */
const SHOW_AFTER_MS = 1000;
const SAVE_AFTER_MS = 5000;
const PUT_OUT = ['removed', 'device-removed', 'not-invited', 'bad-nick'];
/** A welcome may be all that comes, if the person has lost their rooms. */
const CHANGES = ['welcome', 'message', 'history'];
const ERASING = ['delete', 'erased', 'edit', 'room-deleted'];

/** Whether the chat has put this browser out. */
export function isPutOut(event: ClientEvent): boolean {
  return event.type === 'error' && event.id === undefined && PUT_OUT.includes(event.code);
}

export class LastSeenStore {
  private isShown = false;
  private showing: ReturnType<typeof setTimeout> | undefined;
  private saving: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly chat: Pick<Chat, 'model' | 'act'>) {
    // An old copy would keep messages that are deleted later.
    save(LEGACY_LAST_SEEN, undefined);
    for (const type of ['visibilitychange', 'pagehide']) addEventListener(type, () => this.saving && this.save());
  }

  showUntilOnline(): void {
    this.showing = setTimeout(() => this.show(), navigator.onLine ? SHOW_AFTER_MS : 0);
  }

  /** To be called before the model gets the event. */
  onEvent(event: ClientEvent): void {
    if (event.type === 'welcome') this.hide();
    if (isPutOut(event)) return this.forget();
    // What is deleted must not stay for a moment longer: the page may be killed.
    if (event.type === 'presence' && ERASING.includes(event.event)) return this.saveAfter(0);
    const isChange = CHANGES.includes(event.type) || (event.type === 'presence' && event.room !== '');
    if (isChange && !this.saving) this.saveAfter(SAVE_AFTER_MS);
  }

  private saveAfter(ms: number): void {
    this.stopSaving();
    this.saving = setTimeout(() => this.save(), ms);
  }

  private show(): void {
    const seen = load<LastSeen>(NAME);
    if (!seen) return;
    this.isShown = true;
    this.chat.act((model) => withLastSeen(model, seen));
  }

  private hide(): void {
    clearTimeout(this.showing);
    if (this.isShown) this.chat.act(withoutLastSeen);
    this.isShown = false;
  }

  private save(): void {
    this.stopSaving();
    // An older copy may have a line that was deleted since.
    if (save(NAME, lastSeenOf(this.chat.model)) !== '') this.forget();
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
