/**
 * What a person's chat knows, as plain data: the rooms, which one is shown, and the state of the connection. The terminal's window
 * and the page both draw it, so nothing here knows how large a screen is or which key was pressed (ADR 34).
 */

import type { PreferenceName, Preferences } from '../../config/preferences';
import type { UploadEvent } from '../session/events';
import type { Attention } from './attention';
import type { Completion } from './completion';
import type { Connection } from './connection';
import type { ClosedDrafts } from './drafts';
import type { Destination } from './goto';
import type { Joining } from './joining';
import type { NoticeEntry } from './messages';
import type { ReadMarkers } from './read-markers';
import type { RoomModel } from './room';
import type { Posting } from './run-command';
import type { Search } from './search';

/** Each part is described in the file that changes it. */
export interface ChatModel extends Attention, Connection, Joining, Posting, ReadMarkers, ClosedDrafts, Completion {
  readonly nick: string;
  /** The number of the person; 0 until the servers name it. */
  readonly person: number;
  readonly session: string;
  /** The open rooms by key, in the order in which they are listed. Only `rooms.ts` changes them. */
  readonly rooms: ReadonlyMap<string, RoomModel>;
  /** The room that is shown. */
  readonly current: RoomModel;
  /** The key of the room that was shown before. */
  readonly previous: string;
  readonly preferences: Preferences;
  /** Those that mean something in this kind of view. */
  readonly preferenceNames: readonly PreferenceName[];
  /** Whether the view has the focus, as far as it knows. */
  readonly focused: boolean;
  /** Whether the view shows something else in the place of the conversation. */
  readonly covered: boolean;
  /** When the last notification was given, milliseconds since the epoch. */
  readonly notifiedAt: number;
  /** The destination of the last `/goto`. */
  readonly destination: Destination | undefined;
  /** For a view that shows notices apart from the lines: those that it has not taken yet. Without this, they are lines of the room. */
  readonly notices?: readonly NoticeEntry[];
  readonly search: Search | undefined;
  /** In the order in which they are sent. */
  readonly uploads: readonly UploadEvent[];
  /** The time of the last event, milliseconds since the epoch. */
  readonly time: number;
  /** The highest position of the log that was seen. */
  readonly position: number;
}
