/** The messages that fetch a person's sidebar and keep it up to date (ADR 53). */
import { SidebarRow } from '../../chat/rooms/sidebar-row';
import { count, flag, listOf, type Of, text, typed } from '../../lib/schema';

/**
 * Requests one room's row, or a page of rows: all for '', and the conversations for '@'. `from`: 0, or the last page's `next`.
 * `watch` subscribes to changes.
 */
export const SidebarRequest = typed('sidebar', { id: count, room: text, from: count, watch: flag });
export type SidebarRequest = Of<typeof SidebarRequest>;

/** Rows in the order in which the memberships began. `next` is 0 on the last page. */
export const SidebarAnswer = typed('sidebar', { id: count, rows: listOf(SidebarRow), next: count });

/** Tells a subscribed client that a room's row is out of date; '' stands for all rooms. */
export const SidebarChanged = typed('sidebar-changed', { room: text });
