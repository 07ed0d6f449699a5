/** Checks that the log has each acknowledged post once, at its acknowledged position, and no other posts from the same clients. */

import { type Figure, figure } from '../../test/support/harness/figures';
import type { BenchCluster } from './cluster';
import { pagedMessages } from './paged-log';
import { storedEvents } from './stored-log';
import { Tally, type TallySum } from './tally';

/** The acknowledgements that a group of clients received. */
export interface Acknowledged {
  readonly rooms: readonly string[];
  readonly sessions: readonly { readonly session: string; readonly posts: TallySum }[];
}

export function together(all: readonly Acknowledged[]): Acknowledged {
  return { rooms: all.flatMap(({ rooms }) => rooms), sessions: all.flatMap(({ sessions }) => sessions) };
}

/**
 * Checks that the log matches the acknowledgements that the clients received. If the log is on disk, the servers are stopped to read it.
 * @returns the number of posts
 * @throws if the check fails
 */
export async function verified(
  cluster: BenchCluster,
  { rooms, sessions }: Acknowledged,
  { progress }: { readonly progress: (text: string) => void },
): Promise<Figure> {
  progress('verifying');
  // Waits until a restarted server has caught up, so that any server can be read.
  await cluster.untilEqual();
  const found = new Map(sessions.map(({ session }) => [session, new Tally()]));
  for await (const messages of messagesOf(cluster, rooms)) {
    for (const { session, seq, position } of messages) found.get(session)?.add(seq, position);
  }
  let posted = 0;
  for (const { session, posts } of sessions) {
    const { count, digest } = found.get(session)?.sum ?? new Tally().sum;
    if (count !== posts.count) {
      throw new Error(`session ${session} has ${posts.count} posts acknowledged and ${count} in the log`);
    }
    if (digest !== posts.digest) throw new Error(`the posts of session ${session} are not where they were said to be`);
    posted += count;
  }
  return figure([posted]);
}

interface Message {
  readonly session: string;
  readonly seq: number;
  readonly position: number;
  readonly text: string;
}

/** Yields the messages of these rooms. If the log is on disk, stops the servers and reads it from there. */
export async function* messagesOf(
  cluster: BenchCluster,
  rooms: readonly string[],
): AsyncGenerator<readonly Message[], void> {
  const { config } = cluster;
  if (config.storage === 'memory') return yield* pagedMessages(cluster.client, rooms);
  await Promise.all(config.servers.map(({ id }) => cluster.signal(`server ${id}`, 'SIGTERM')));
  const [first] = config.servers;
  if (!first) return;
  for await (const events of storedEvents(config, first)) yield events.filter(({ kind }) => kind === 'message');
}
