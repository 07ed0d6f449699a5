/** The connection's status. Pure. */

import type { StatusEvent } from '../session/events';
import { noEffects, type Updated } from './effects';
import type { ChatModel } from './model';
import { querySidebar } from './sidebar';

/** How long the first connection may take before an alarm is shown, milliseconds. */
const CONNECT_MS = 5000;
/** The longer time allowed for the first connection if this command also starts the cluster, as `synod demo` does. */
const START_MS = 30_000;

export function firstConnection(
  time: number,
  startsCluster = false,
): Pick<ChatModel, 'connection' | 'troubleSince' | 'connecting'> {
  return {
    connection: { type: 'status', state: 'connecting', server: 0, reason: 'looking for the cluster' },
    troubleSince: time,
    connecting: startsCluster
      ? { what: 'starting the cluster', until: time + START_MS }
      : { what: 'connecting', until: time + CONNECT_MS },
  };
}

export function onStatus(model: ChatModel, connection: StatusEvent): Updated {
  const isOnline = connection.state === 'online';
  const next = {
    ...model,
    connection,
    troubleSince: isOnline ? undefined : (model.troubleSince ?? model.time),
    connecting: isOnline ? undefined : model.connecting,
  };
  if (!isOnline || !model.connecting) return noEffects(next);
  // The row of the room on screen comes first, so that opening it does not wait until all rooms are counted.
  return { model: next, effects: [querySidebar(model.current.name), querySidebar('')] };
}
