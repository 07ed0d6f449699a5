/** Sends requests from a command directly to a running server. */
import type { BackupReport } from '../../chat/values/backup-report';
import type { ClusterConfig, ServerConfig } from '../../config/schema';
import { systemClock } from '../../lib/machine';
import type { Requester, Transport } from '../../protocol/transport/transport';
import { createPeerCodec, type PeerEnvelope } from '../../protocol/wire/peer';

/** How long to wait for an answer, milliseconds. */
export const ANSWER_TIMEOUT_MS = 1500;
/** How many times a server's clock is sampled. The sample with the shortest round trip is used. */
const CLOCK_READINGS = 5;

type PeerMessage = PeerEnvelope['message'];

/** Resolves with the server's reply; undefined if there is no valid one in time. */
export type SendRequest = (message: PeerMessage) => Promise<PeerEnvelope | undefined>;

/** The part of a transport that requests to servers and balancers need. */
export type Connecting = Pick<Transport, 'connectRequester' | 'connectDealer'>;

/**
 * Wraps a transport so that connections to responsive servers are reused, which saves a DNS lookup and a handshake per
 * request.
 */
export function keepingRequesters(transport: Transport): Connecting {
  const idle = new Map<string, Requester>();
  const connectRequester = (address: string): Requester => {
    const requester = idle.get(address) ?? transport.connectRequester(address);
    idle.delete(address);
    let answer: Uint8Array | undefined;
    return {
      sendRequest: async (payload, timeoutMs) => {
        answer = await requester.sendRequest(payload, timeoutMs);
        return answer;
      },
      close: () => (answer && !idle.has(address) ? idle.set(address, requester) : requester.close()),
    };
  };
  return { connectRequester, connectDealer: transport.connectDealer.bind(transport) };
}

/** Connects to the server, passes `act` a function that sends requests, and disconnects when `act` settles. */
export function withServer<Result>(
  { cluster }: ClusterConfig,
  { rep }: ServerConfig,
  transport: Connecting,
  act: (sendRequest: SendRequest) => Promise<Result>,
): Promise<Result> {
  const codec = createPeerCodec(cluster);
  const requester = transport.connectRequester(rep);
  const sendRequest: SendRequest = async (message) => {
    const payload = codec.encodePeer({ from: 0, logId: '', requestId: 0, wallMs: 0, message });
    const answer = await requester.sendRequest(payload, ANSWER_TIMEOUT_MS);
    if (!answer) return undefined;
    const envelope = codec.decodePeer(answer);
    return 'bad' in envelope ? undefined : envelope;
  };
  return act(sendRequest).finally(() => requester.close());
}

/** Estimates a server's clock offset, assuming that it read its clock halfway through the round trip (Cristian, 1989). */
export async function clockOf(sendRequest: SendRequest) {
  let best: { readonly aheadMs: number; readonly errorMs: number } | undefined;
  for (let reading = 0; reading < CLOCK_READINGS; reading += 1) {
    const sentMs = systemClock.monotonicMs();
    const answer = await sendRequest({ type: 'StatusRequest' });
    if (!answer) break;
    const errorMs = (systemClock.monotonicMs() - sentMs) / 2;
    if (!best || errorMs < best.errorMs) best = { aheadMs: answer.wallMs + errorMs - systemClock.wallMs(), errorMs };
  }
  return best;
}

/**
 * Measures the round-trip time from this host to each server. Servers that do not answer are left out of the result.
 */
export async function roundTripsTo(config: ClusterConfig, servers: readonly ServerConfig[], transport: Connecting) {
  const measure = async (server: ServerConfig) => {
    // Try twice, because the first request to a distant server may time out during the handshake.
    const clock = await withServer(config, server, transport, async (send) => (await clockOf(send)) ?? clockOf(send));
    return clock ? [{ server: server.id, ms: Math.ceil(2 * clock.errorMs) }] : [];
  };
  return (await Promise.all(servers.map(measure))).flat();
}

/** Sends `request` to the servers with these IDs, in parallel. @returns the replies of type `replyType` that arrive in time */
export async function requestFrom<Type extends PeerMessage['type']>(
  config: ClusterConfig,
  transport: Connecting,
  ids: readonly number[],
  request: PeerMessage,
  replyType: Type,
) {
  const servers = ids.flatMap((id) => config.servers.filter((server) => server.id === id));
  const answers = await Promise.all(servers.map((one) => withServer(config, one, transport, (send) => send(request))));
  return answers
    .map((answer) => answer?.message)
    .filter((reply): reply is Extract<PeerMessage, { type: Type }> => reply?.type === replyType);
}

/** Returns the membership reports of those servers in `ids` that answer. */
export async function requestMembers(config: ClusterConfig, ids: readonly number[], transport: Connecting) {
  const replies = await requestFrom(config, transport, ids, { type: 'MembersRequest' }, 'MembersReply');
  return replies.map(({ report }) => report);
}

/** Returns the gaps in the coverage and the health of the channels as the first of these servers sees them; undefined if it does not answer. */
export async function requestCoverage(config: ClusterConfig, ids: readonly number[], transport: Connecting) {
  const [reply] = await requestFrom(config, transport, ids.slice(0, 1), { type: 'CoverageRequest' }, 'CoverageReply');
  return reply && { gaps: reply.gaps, channels: reply.channels, watchdogFailures: reply.watchdogFailures };
}

/**
 * Asks servers for their disk events and backup results.
 * @param report a backup's result, which each server records
 */
export function requestHealth(
  config: ClusterConfig,
  ids: readonly number[],
  transport: Connecting,
  report?: BackupReport,
) {
  return requestFrom(config, transport, ids, { type: 'FullHealthRequest', report }, 'FullHealthReply');
}
