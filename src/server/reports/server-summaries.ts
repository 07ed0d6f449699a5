/**
 * Summarises the state of all servers, as far as this server knows it from their messages. Clients show the result as
 * an overview of the cluster.
 */
import type { PeerView, ReplicaView } from '../../paxos/view';
import type { ServerSummary, SummaryState } from '../../protocol/wire/client';
import type { ServerStatus } from '../../protocol/wire/peer';
import type { ServerContext } from '../state/context';

/**
 * A connected peer is shown as silent after this many election timeouts. The limit is generous, because peers send few
 * messages while there is no leader.
 */
const SILENT_TIMEOUTS = 3;
/**
 * A peer whose connection has closed is shown as silent after this many heartbeat intervals. Until then, messages that
 * it sent earlier may still arrive.
 */
const CLOSED_HEARTBEATS = 2;

/** Summarises the state of every server, including this one, in order of server ID. */
export function serverSummaries(context: ServerContext): readonly ServerSummary[] {
  const { options, clients, startedAtMs } = context;
  const view = context.view();
  const nowMs = context.nowMs();
  const max = Math.max(view.committed, ...view.peers.map(({ committed }) => committed));
  const own = {
    id: options.id,
    state: context.state(),
    committed: view.committed,
    lag: max - view.committed,
    clients: clients.size,
    silentMs: 0,
    erased: context.erasedOn(options.id),
  };
  const others = view.peers.map((peer) => {
    const silentMs = Math.round(nowMs - Math.max(peer.lastHeardMs, startedAtMs));
    const { id, committed } = peer;
    const state = stateOf(peer, silentMs, view, context);
    // The clients of a silent server have moved to others.
    const served = state === 'silent' ? 0 : peer.clients;
    return { id, state, committed, lag: max - committed, clients: served, silentMs, erased: context.erasedOn(id) };
  });
  return [own, ...others].sort((one, other) => one.id - other.id);
}

function stateOf(peer: PeerView, silentMs: number, view: ReplicaView, context: ServerContext): SummaryState {
  const { paxos, server } = context.options.limits;
  const timeoutMs = peer.connected ? SILENT_TIMEOUTS * paxos.electionTimeoutMs : CLOSED_HEARTBEATS * paxos.heartbeatMs;
  if (silentMs >= timeoutMs) return 'silent';
  if (!peer.voting) return 'recovering';
  if (context.differing().includes(peer.id)) return 'differs';
  if (view.leader === peer.id) return 'leader';
  return peer.committed + server.servingLagRounds < view.committed ? 'catching-up' : 'follower';
}

/**
 * The state that this server reports for itself.
 * @param permille the progress of a restore from a peer; undefined if none is running
 */
export function ownState(view: ReplicaView, permille: number | undefined, serving: boolean): ServerStatus['state'] {
  if (permille !== undefined) return 'restoring';
  // `peers` is the members without this server. If the two lists are equally long, this server is not a member.
  if (view.peers.length === view.servers.length) return 'new';
  if (view.standing !== 'voter') return view.standing;
  return view.role === 'follower' && !serving ? 'catching-up' : view.role;
}
