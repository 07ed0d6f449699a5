/** The state of the cluster pane (F2), which polls the client's server while it is open. Pure. */

import type { ClusterEvent, ErrorEvent } from '../../client/session/events';
import { noEffects, sendQuery } from '../../ui/effects';
import type { ClusterPane, WindowState, WindowUpdated } from '../state/state';

/** The ID of the pane's query, which distinguishes its answer from that of `/cluster`. */
export const CLUSTER_PANE_ID = 'cluster pane';
export const POLL_MS = 250;
/**
 * How many past reports are kept. An election is over within one poll, so the pane compares with earlier reports to
 * show what has recently changed.
 */
const KEPT_REPORTS = 32;

export const EMPTY_PANE: ClusterPane = { reports: [], isRequested: false };

export function toggleCluster(state: WindowState): WindowUpdated {
  return queryCluster({ ...state, cluster: state.cluster && !state.overlay ? undefined : EMPTY_PANE });
}

export function queryCluster(state: WindowState): WindowUpdated {
  const { cluster, chat } = state;
  if (!cluster || cluster.isRequested || chat.connection.server === 0) return noEffects(state);
  return {
    model: { ...state, cluster: { ...cluster, isRequested: true } },
    effects: [sendQuery({ type: 'cluster' }, CLUSTER_PANE_ID)],
  };
}

/** Stores a report, and opens the pane if it answers `/cluster`. After an error, the next poll tries again. */
export function onClusterAnswer(state: WindowState, event: ClusterEvent | ErrorEvent): WindowState {
  if (!state.cluster && event.id === CLUSTER_PANE_ID) return state;
  const { reports } = state.cluster ?? EMPTY_PANE;
  const added = event.type === 'cluster' ? [{ ...event, time: state.chat.time }] : [];
  return { ...state, cluster: { reports: [...reports, ...added].slice(-KEPT_REPORTS), isRequested: false } };
}
