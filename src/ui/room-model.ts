/** The state of one room or direct conversation: its timeline, members, read position and draft. */

import type { MemberRow } from '../chat/features/rooms/membership';
import type { Level } from '../chat/values/notification-levels';
import type { SidebarRow, UnreadSet } from '../chat/values/sidebar-row';
import type { MessageEvent, RoomEvent } from '../client/session/events';
import type { Author } from '../client/text/names';
import type { List } from './list';

export interface RoomModel {
  /** Identifies the room in this client, which may open it by name before it knows the ID. A thread has the key of its room. */
  readonly key: number;
  /** The room's ID on the servers; 0 until they have sent it. */
  readonly id: number;
  /** The ID that the room had when the client last ran. It is used as `id` if the user writes here before the servers send the ID. */
  readonly rememberedId?: number | undefined;
  /** The display name; `@nick` for a direct conversation. */
  readonly name: string;
  /**
   * Set if the room's name may now belong to another room or person: its last known name. `name` is then only a label,
   * such as "dev (old)".
   */
  readonly lostName?: string | undefined;
  /** For a direct conversation: the numeric IDs of the intended recipients (recipients.ts); 0 for an unknown one. */
  readonly recipients?: readonly number[] | undefined;
  /** Set if this is not the room itself but one of its threads (thread.ts): the index of the thread's first message. */
  readonly root?: number;
  /** In a thread: whether the next reply is also sent to the room. */
  readonly inRoom?: boolean;
  /** Whether the next message is urgent, in a view with a button for that. */
  readonly isUrgent?: boolean | undefined;
  /** Whether most entries are hidden replies, so that more entries than usual must be kept to fill the screen. */
  readonly isSparse?: true;
  readonly entries: List<RoomEntry>;
  /** The user's posts that are shown as pending until they come back from the server, oldest first. */
  readonly echoes: readonly Echo[];
  /** Posts that failed. Kept even after they are evicted from the timeline, because their text is stored nowhere else. */
  readonly failed: readonly FailedEntry[];
  readonly topic: string;
  /** Whether only invited people can read the room. */
  readonly isPrivate: boolean;
  /** Whether the user was kicked. The room stays open so that they can see what happened. */
  readonly isKicked: boolean;
  /** Set while the user reads the room without being in it (preview.ts). `position`: up to which its events were fetched. */
  readonly preview?: { readonly position: number } | undefined;
  /**
   * Set if the user has switched to this room but is not a member, at least not yet. Such a room closes when they
   * switch away.
   */
  readonly isPlaceholder?: boolean;
  readonly level: Level;
  /** The indexes of the long messages that the user has expanded. */
  readonly unfolded: readonly number[];
  /** The people in the room, in the order of joining, up to `MAX_LOADED_MEMBERS`. Empty unless rows.ts has subscribed to them. */
  readonly people: readonly MemberRow[];
  /**
   * Whether the room's member list has been loaded since the user was last kicked from it. If so, a repeated join by the
   * user, for example after a cluster restore, is not announced.
   */
  readonly wasEntered: boolean;
  /** The position of a conversation's last message, by which conversations are sorted; 0 if it is unknown. */
  readonly latest: number;
  /** The room's latest sidebar row from the server, with its unread counts and settings. */
  readonly row: SidebarRow | undefined;
  /** Whether the user is a member whose read marker has not arrived yet. Until then nothing is counted or marked as read. */
  readonly awaitsMarker: boolean;
  /** The read marker that the servers have, or that is on its way to them. */
  readonly sentMarker: number;
  /** Whether to scroll to the first unread message when the user next looks at the room. */
  readonly opensAtUnread: boolean;
  /** Set by "Mark unread": looking at the room marks nothing as read until the user has left it. */
  readonly isKeptUnread: boolean;
  readonly unreadSet: UnreadSet;
  /** The index of the last message that `unreadSet` covers. */
  readonly countedThrough: number;
  /** The index of the last message that was read; undefined if it is not known yet. */
  readonly readThrough: number | undefined;
  /** Where the "new messages" divider is drawn: after the message with this index; undefined for no divider. */
  readonly divider: number | undefined;
  /** Messages up to this index are known to be deleted. */
  readonly deletedThrough: number;
  /** The end (exclusive message index) of the range of missing messages being fetched; undefined if no such fetch is pending. */
  readonly gapRequested: number | undefined;
  /** The index of the message that the user selected, or that the last `/goto` found. */
  readonly highlighted: number | undefined;
  /** Cache of the parents of replies that are not in the timeline, by index. `requested`: being fetched. `gone`: unavailable. */
  readonly quoted: ReadonlyMap<number, MessageEvent | 'requested' | 'gone'>;
  /** The indexes of the loaded messages whose reactions, pin or thread summary must be fetched again. */
  readonly outdated: ReadonlySet<number>;
  /** The indexes of the pinned messages, once a view has listed them. They are fetched like the parents of replies. */
  readonly pinned: readonly number[];
  /** Whether the timeline has ever held a reply. If not, scanning it for replies is skipped. */
  readonly hasReplies: boolean;
  /** The scroll position; undefined if the room is scrolled to its latest message. */
  readonly scrolled: Scrolled | undefined;
  /** Whether older messages can be fetched. `unrequested`: nothing was fetched yet, so the latest page is fetched automatically. */
  readonly earlier: 'unrequested' | 'maybe' | 'requested' | 'none';
  /** The text that the user has typed in this room and not sent. */
  readonly draft: string;
  /** The cursor's offset in the draft, in UTF-16 units. */
  readonly cursor: number;
  /** Identifies the draft even after it moves to another room, so that a view can keep its own state for it. */
  readonly draftId: number;
}

/** A room's scroll position. It is measured from the end, so that prepending older messages does not move the view. */
export interface Scrolled {
  /** How many timeline entries come after the last visible one. */
  readonly below: number;
  /** How much of the last visible entry is cut off, in a unit that the view chooses. The model only stores it. */
  readonly hidden: number;
}

export interface ThreadModel extends RoomModel {
  readonly root: number;
  /** Whether there are replies after the loaded ones. `earlier` says the same about those between the root and the loaded ones. */
  readonly later: 'none' | 'maybe' | 'requested';
  readonly isFollowed: boolean;
  readonly inRoom: boolean;
  /** Whether the last query for replies failed. Then replies are fetched only on request, to avoid a loop of errors. */
  readonly hasFailed: boolean;
  /** The last read marker that the servers have, and when it was sent. */
  readonly marked: { readonly index: number; readonly time: number };
}

export type RoomEntry = LoggedEntry | FailedEntry | PastEntry | PastEventEntry;

/** A timeline entry that comes from the log: a message, or a room event such as a join, a leave or a nick change. */
export type LoggedEntry = MessageEvent | RoomEvent;

/** A room event without a log position. Like a `PastEntry`, it predates a restore or comes from the offline cache. */
interface PastEventEntry {
  readonly type: 'notice';
  readonly text: string;
  readonly time: number;
}

/** The fields needed to display a message, shared by real messages, local echoes and failed posts. */
export type DisplayedMessage = Author &
  Pick<
    MessageEvent,
    | 'bot'
    | 'text'
    | 'action'
    | 'notice'
    | 'target'
    | 'edited'
    | 'deleted'
    | 'file'
    | 'mentions'
    | 'groups'
    | 'notifies'
    | 'urgent'
    | 'urgency'
    | 'cards'
    | 'alert'
  >;

/** A post of the user that was refused, or whose outcome is unknown. */
export interface FailedEntry extends DisplayedMessage {
  readonly type: 'failed';
  readonly reason: string;
  readonly inRoom?: true;
  readonly time: number;
}

/** A read-only message with no log position. It predates a restore of the cluster, or comes from the web app's offline cache. */
export interface PastEntry extends DisplayedMessage {
  readonly type: 'past';
  readonly time: number;
  /** When retention deletes this message from the offline copy, in milliseconds since the epoch. */
  readonly expiresAt?: number;
}

/** `queued`: not sent yet. `sent`: in flight. `committed`: in the log. */
export type EchoState = 'queued' | 'sent' | 'committed';

export interface Echo extends DisplayedMessage {
  readonly id: string;
  readonly state: EchoState;
  readonly inRoom?: true;
  /** The post's position in the log; 0 until it is committed. */
  readonly position: number;
}
