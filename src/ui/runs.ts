/** Runs: consecutive messages of one author, which share one heading with the name and the time. Pure. */

import type { ProfileLookup } from '../client/session/profiles';
import { nameOf } from '../client/text/names';
import type { Echo, RoomEntry } from './room-model';

/** An entry of the timeline, or an unconfirmed post below it. */
export type Item = RoomEntry | Echo;
export type Post = Exclude<Item, { readonly type: 'notice' | 'room-event' }>;

/** A message that follows the previous one after at least this long gets its own heading. */
const RUN_PAUSE_MS = 5 * 60_000;

export function isPost(item: Item): item is Post {
  return !('type' in item) || (item.type !== 'notice' && item.type !== 'room-event');
}

/**
 * Whether `item` shares the heading (author and time) of the item `before` it. A view may start a new heading sooner.
 * @param now the time to assume for unconfirmed posts, which have none yet
 */
export function continuesRun(before: Item, item: Item, now: number, profiles?: ProfileLookup, pauseMs = RUN_PAUSE_MS) {
  if (!isPost(before) || !isPost(item)) return false;
  const timeOf = (one: Post) => ('time' in one ? one.time : now);
  const signature = (one: Post) => [one.author, !one.bot, !one.notice, nameOf(profiles, one)].join();
  return timeOf(item) - timeOf(before) < pauseMs && signature(before) === signature(item);
}
