/** All that the window's logic needs to know of how lines lie on the screen. The page has its own answers (page/instead). Pure. */

import type { WindowModel } from '../../model/model';
import type { RoomModel, Scrolled } from '../../model/room';
import { paneOf } from './layout';
import { firstVisible, lastVisible, noticeWidth, scrolledTo } from './room-view';

/** How to scroll so that the line at this index of the list is visible; undefined: to the end. */
export function scrollToShow(model: WindowModel, room: RoomModel, at: number): Scrolled | undefined {
  return scrolledTo(room, at, paneOf(model));
}

/** The indexes of the first and the last visible message; undefined if the first unread one cannot be among them. */
export function visibleMessages(
  model: WindowModel,
  room: RoomModel,
  scrolled: Scrolled,
): readonly [number, number] | undefined {
  const pane = paneOf(model);
  const last = lastVisible(room, scrolled, pane);
  // Each line has at least one row, so a line that is further away cannot be visible.
  return last - (room.readThrough ?? 0) > pane.height ? undefined : [firstVisible(room, scrolled, pane), last];
}

/** How many characters a row of a notice can have. */
export function noticeColumns(model: WindowModel): number {
  return noticeWidth(paneOf(model));
}
