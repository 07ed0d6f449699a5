/** The messages that fetch a person's sidebar and keep it up to date (ADR 53). */
import { SidebarRow } from '../../chat/values/sidebar-row';
import { count, flag, listOf, nameOrId, type Of, optional, typed } from '../../lib/schema';

/** Requests one room's row, or else a page of rows. `from`: 0, or the last page's `next`. `watch` subscribes to changes. */
export const SidebarRequest = typed('sidebar', {
  id: count,
  room: optional(nameOrId),
  onlyConversations: optional(flag),
  from: count,
  watch: flag,
});
export type SidebarRequest = Of<typeof SidebarRequest>;

/** Rows in the order in which the memberships began. `next` is 0 on the last page. */
export const SidebarAnswer = typed('sidebar', { id: count, rows: listOf(SidebarRow), next: count });

/** Tells a subscribed client that a room's row is out of date, or without `room` that all are. */
export const SidebarChanged = typed('sidebar-changed', { room: optional(count) });
