/** Saves a session when it changes, and restores it in the next process. */

import { SAVE_MS } from '../../config/client-limits';
import type { EffectQueue } from './effects';
import type { Identity } from './identity';
import type { Posts } from './posts';
import type { LogReader } from './reader';
import type { Rooms } from './rooms';
import type { SavedSession } from './saved-session';

/**
 * Saves the session: immediately before sending anything that a restarted process must know about, otherwise every few seconds.
 */
export class SessionSaver {
  /** A fingerprint of the saved session ID, log ID and commands. A change to these must be saved before the next send. */
  private urgent = '';
  /** A fingerprint of the saved read position and pending command count. A change to these can wait for the periodic save. */
  private other = '';
  private savedMs = Number.NEGATIVE_INFINITY;
  private isDone = false;

  constructor(
    private readonly identity: Readonly<Identity>,
    private readonly posts: Readonly<Posts>,
    private readonly reader: Readonly<LogReader>,
    private readonly rooms: Readonly<Rooms>,
    private readonly out: EffectQueue,
  ) {}

  restore(saved: SavedSession): void {
    this.reader.restart(saved.position, saved.epoch);
    this.rooms.restore(saved.rooms);
    this.posts.restore(saved);
  }

  /** Queues a save if the state has changed. Called after the session has handled a frame, a tick or a flush. */
  saveIfDue(nowMs: number): void {
    if (this.isDone) return;
    const { identity, posts, reader } = this;
    // The session is closed only after all other commands have an outcome, so nothing is left to save.
    this.isDone = posts.hasClosed;
    if (this.isDone) return this.out.saveFirst(undefined);
    const urgent = `${identity.session} ${identity.logId} ${posts.outstanding.version}`;
    const other = `${reader.position} ${posts.outstanding.size}`;
    if (urgent === this.urgent && (other === this.other || nowMs - this.savedMs < SAVE_MS)) return;
    this.urgent = urgent;
    this.other = other;
    this.savedMs = nowMs;
    this.out.saveFirst(this.snapshot());
  }

  /** Saves for the last time, because the session ends. Posts may be left for the next process. */
  finish(nowMs: number): void {
    this.saveIfDue(nowMs);
    this.isDone = true;
  }

  private snapshot(): SavedSession {
    const { device, nick, salt, logId } = this.identity;
    const { position, epoch } = this.reader;
    return { device, nick, salt, logId, position, epoch, rooms: this.rooms.names, ...this.posts.outstanding.save() };
  }
}
