/** Reads threads: their summaries, and pages of their replies (ADR 52). */

import { encodeDetails, replyIndexOf } from '../../chat/api/event-kinds';
import { type EventRun, sliceRun } from '../../chat/values/events';
import { MAX_COUNTED_REPLIES, replyDetailsIn, type ThreadSummary, withReply } from '../../chat/values/replies';
import { unlessDamaged, type Work } from '../journal/file-tasks';
import { runsOf } from './block';
import type { History } from './history';
import {
  isMessage,
  lastMessages,
  messageAt,
  type PageQuery,
  type PageWithLater,
  readIndex,
  readPageWithLater,
} from './reading';
import { hashOf } from './segment';
import { INDEXED_MESSAGES, indexKey, threadKey } from './target-index';

/** Everything needed to read the threads of one room: its history, how far its messages have expired, and a filter for deleted content. */
export interface RoomView extends Pick<PageQuery, 'room' | 'floor'> {
  /** The index of the last message that has expired under the retention limit. */
  readonly floorIndex?: number;
  readonly history: History;
  /** Filters out content that is deleted, but not yet erased from the files. */
  shown(runs: readonly EventRun[]): readonly EventRun[];
  nickNow(run: EventRun): string | undefined;
}

/** Selects the `limit` replies nearest to `position`: those after it if `isForward`, and otherwise those before it. */
interface Span {
  readonly position: number;
  readonly isForward: boolean;
  readonly limit: number;
}

const COUNTED: Span = { position: Number.POSITIVE_INFINITY, isForward: false, limit: MAX_COUNTED_REPLIES };

/**
 * The segments that may hold replies to message `index`. Replies are indexed by ranges of messages, so the result may
 * include segments that only have replies to nearby messages.
 */
function* sourcesOf({ history, room }: RoomView, index: number, after: number): Work<History['sources']> {
  const key = indexKey(room, index);
  const hash = hashOf(key);
  const found = [];
  for (const source of history.sourcesWith(hash, after)) {
    if ((yield* unlessDamaged(history.open(source)))?.partsOf(key, hash).length) found.push(source);
  }
  return found;
}

/** Lists the `reply` events of a thread, starting with the one nearest to the requested position. */
function* listReplies(
  { history, room, shown }: RoomView,
  sources: History['sources'],
  root: number,
  { position, isForward, limit }: Span,
): Work<readonly EventRun[]> {
  const key = threadKey(room, root);
  const hash = hashOf(key);
  const step = isForward ? 1 : -1;
  const isWanted = (run: EventRun) => step * (run.position - position) > 0;
  let found: EventRun[] = [];
  for (const source of isForward ? sources : sources.toReversed()) {
    if (isForward ? source.through <= position : source.after >= position) continue;
    for (const part of (yield* history.open(source)).partsOf(key, hash)) {
      for (let at = part.chunkAt(position); at >= 0 && at < part.chunks && found.length < limit; at += step) {
        const runs = (yield* history.read(part, at)).flatMap(runsOf).filter(isWanted);
        found = found.concat(shown(runs.map((run) => ({ ...run, room }))));
      }
    }
  }
  return found.sort((a, b) => step * (a.position - b.position)).slice(0, limit);
}

/**
 * Reads a page of a room, and adds a `thread` event that summarises the replies of each message that has any. The page
 * is cut short if its threads have too many replies to count.
 */
export function* readPageWithThreads(view: RoomView, before: number, limit: number): Work<PageWithLater> {
  const query = { ...view, before, limit };
  const page = yield* readPageWithLater(view.history, query);
  const messages = page.runs.filter(isMessage);
  const first = messages[0];
  const last = messages.at(-1);
  if (!first || !last) return page;
  const to = last.index + last.texts.count - 1;
  const since = view.history.position;
  const later = [...page.later];
  let sources: History['sources'] = [];
  let counted = 0;
  let root = to;
  for (; root >= first.index && counted <= MAX_COUNTED_REPLIES; root -= 1) {
    if (root === to || (root + 1) % INDEXED_MESSAGES === 0) sources = yield* sourcesOf(view, root, first.position);
    if (sources.length === 0) continue;
    const replies = (yield* unlessDamaged(listReplies(view, sources, root, COUNTED))) ?? [];
    const summary = replies.reduceRight<ThreadSummary | undefined>((sum, run) => {
      const { nick, author, time } = run;
      return withReply(sum, { index: replyIndexOf(run), nick, author, time }, view.nickNow(run));
    }, undefined);
    if (summary)
      later.push({
        ...(replies[0] as EventRun),
        kind: 'thread',
        details: encodeDetails({ kind: 'thread', ...summary }),
      });
    counted += replies.length;
  }
  const indexes = Array.from({ length: to - root }, (_, at) => to - at);
  const shorter = root >= first.index && { ...lastMessages(page.runs, { ...query, limit: to - root }), more: true };
  return { ...(shorter || page), later: later.concat(yield* readSince(view, indexes, since)) };
}

/**
 * Reads the edits, reactions and replies to these messages that arrived while the read was running. The client received
 * them live, but ignored them, because it did not have the messages yet.
 */
function* readSince({ history, room }: RoomView, indexes: readonly number[], since: number): Work<readonly EventRun[]> {
  let found: EventRun[] = [];
  for (let after = since; after < history.position;) {
    const through = history.position;
    for (const key of new Set(indexes.map((index) => indexKey(room, index))))
      found = found.concat(yield* readIndex(history, key, after, through));
    after = through;
  }
  return found.filter(({ target = 0 }) => indexes.includes(target)).map((run) => ({ ...run, room }));
}

/** A message, followed by the later events that refer to it. Empty if the room no longer has the message. */
type Annotated = readonly EventRun[];

interface ThreadPage {
  readonly root: number;
  readonly first: Annotated;
  /** In the direction of paging: oldest first for a query with `after`, and otherwise newest first. */
  readonly replies: readonly Annotated[];
  /** Whether there are more replies in the direction of paging, and in the opposite one. */
  readonly hasNext: boolean;
  readonly hasPrevious: boolean;
}

/**
 * Reads a page of replies in the thread of message `index`. If `after` is set, these are the first replies after that
 * message. Otherwise they are the last replies before message `before`, or the newest replies if `before` is 0.
 */
export function* readThread(
  view: RoomView,
  { index, before, after, limit }: Readonly<Record<'index' | 'before' | 'after' | 'limit', number>>,
): Work<ThreadPage> {
  const { history, room, floorIndex = 0 } = view;
  let root = index;
  let first = annotated(yield* readPageWithThreads(view, root + 1, 1), root);
  // If the message is itself a reply, show the thread that it belongs to. The exception is a reply with a thread of its
  // own, which arises when people answer it while its segment is damaged and its root cannot be looked up.
  if (first[0]?.target && !first.some(({ kind }) => kind === 'thread')) {
    root = replyDetailsIn(first[0].details).root ?? first[0].target;
    first = annotated(yield* readPageWithThreads(view, root + 1, 1), root);
  }
  const since = history.position;
  const isForward = after > 0;
  const from = after || before || Number.MAX_SAFE_INTEGER;
  const start = from > history.position ? undefined : yield* messageAt(history, room, from);
  const position = start?.position ?? (from > floorIndex ? Number.POSITIVE_INFINITY : 0);
  const sources = yield* sourcesOf(view, root, first[0]?.position ?? view.floor);
  const listed = yield* listReplies(view, sources, root, { position, isForward, limit: limit + 1 });
  const opposite = { position: position + (isForward ? 1 : -1), isForward: !isForward, limit: 1 };
  const hasPrevious = (yield* listReplies(view, sources, root, opposite)).length > 0;
  const indexes = listed.slice(0, limit).map((run) => replyIndexOf(run));
  const replies = yield* readMessages(view, indexes);
  const recent = yield* readSince(view, [root, ...indexes], since);
  const updated = (one: Annotated) => [...one, ...recent.filter(({ target }) => target === one[0]?.index)];
  return { root, first: updated(first), replies: replies.map(updated), hasNext: listed.length > limit, hasPrevious };
}

/** Reads messages by index. Those that are close to each other are read as one page. */
function* readMessages(view: RoomView, indexes: readonly number[]): Work<readonly Annotated[]> {
  const found = new Map<number, Annotated>();
  let page: PageWithLater = { runs: [], later: [], more: false };
  for (const index of indexes.toSorted((a, b) => b - a)) {
    if (annotated(page, index).length === 0) {
      const lowest = Math.min(...indexes.filter((other) => other > index - INDEXED_MESSAGES));
      page = yield* readPageWithLater(view.history, { ...view, before: index + 1, limit: index - lowest + 1 });
    }
    found.set(index, annotated(page, index));
  }
  return indexes.map((index) => found.get(index) as Annotated);
}

function annotated({ runs, later }: PageWithLater, index: number): Annotated {
  const run = runs.find((one) => isMessage(one) && one.index <= index && index < one.index + one.texts.count);
  if (!run) return [];
  return [sliceRun(run, index - run.index, index - run.index + 1), ...later.filter(({ target }) => target === index)];
}
