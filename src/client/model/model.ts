/**
 * The state of a chat UI as plain data: the rooms, the current room, and the connection. Both the terminal UI and the web app
 * render it, so the model knows nothing about screen sizes or keys (ADR 34).
 */

import type { BrandingRow } from '../../chat/features/pictures';
import type { OwnSettings } from '../../chat/features/settings';
import type { RowOf } from '../../chat/queries';
import type { PreferenceName, Preferences } from '../../config/preferences';
import type { UploadEvent } from '../session/events';
import type { ProfileLookup } from '../session/profiles';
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
import type { ThreadModel } from './thread';

/** The whole UI state. Each interface that it extends is documented in the file that updates those fields. */
export interface ChatModel extends Attention, Connection, Joining, Posting, ReadMarkers, ClosedDrafts, Completion {
  readonly nick: string;
  /** The user's numeric ID; 0 until the session has been opened. */
  readonly person: number;
  readonly session: string;
  /** The open rooms by key, in display order. Only `rooms.ts` changes this map. */
  readonly rooms: ReadonlyMap<number, RoomModel>;
  /** An index of `rooms`: their keys by ID and by case-folded name. */
  readonly roomKeys: ReadonlyMap<number | string, number>;
  /** The room that is shown. */
  readonly current: RoomModel;
  /** The key of the room that was shown before. */
  readonly previous: number;
  /** The settings that all devices of the person share. */
  readonly settings: OwnSettings;
  /** The threads that the person follows. */
  readonly followed: readonly RowOf<'threads'>[];
  /** The names of the rooms whose members are subscribed to. */
  readonly watchedRooms?: readonly string[];
  /** The chat's name and icon, once a server has sent them. */
  readonly branding?: BrandingRow | undefined;
  /** People's names, photos and guest marks. Undefined until the session is open. */
  readonly profiles?: ProfileLookup | undefined;
  /** The settings of this device. */
  readonly preferences: Preferences;
  /** The names of the preferences that this UI (terminal or web app) supports. */
  readonly preferenceNames: readonly PreferenceName[];
  /** Whether the view has the input focus, as far as it can tell. */
  readonly focused: boolean;
  /** Whether the view currently shows something else instead of the room's messages. */
  readonly covered: boolean;
  /** When the last notification was given, milliseconds since the epoch. */
  readonly notifiedAt: number;
  /** The destination of the last `/goto`. */
  readonly destination: Destination | undefined;
  /** Queued notices, for a UI that shows them outside the timeline. If undefined, notices go into the room's timeline. */
  readonly notices?: readonly NoticeEntry[];
  /** Whether notices leave out hints about commands, for a user who has only used buttons. */
  readonly hidesHints?: boolean;
  /** The open thread, which is in the current room. */
  readonly thread?: ThreadModel | undefined;
  /** The current room, while its thread stands in for it (`inThread`). */
  readonly roomOfThread?: RoomModel | undefined;
  /** Whether the view currently shows something else instead of the open thread. */
  readonly isThreadCovered?: boolean;
  /** The message whose thread a command or a jump has asked for. `afterChange` opens it. */
  readonly wantedThread?: { readonly room: string; readonly index: number } | undefined;
  readonly search: Search | undefined;
  /** Uploads in progress, in the order in which they are sent. */
  readonly uploads: readonly UploadEvent[];
  /** The time of the last event, milliseconds since the epoch. */
  readonly time: number;
  /** The highest position of the log that was seen. */
  readonly position: number;
  /** The position of the latest erasure of a person that was applied. */
  readonly erasedThrough?: number;
}
