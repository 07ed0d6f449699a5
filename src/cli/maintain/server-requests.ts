/** Sends requests from a command directly to a running server. */
import type { ClusterConfig, ServerConfig } from '../../config/schema';
import type { Change } from '../../paxos/members';
import type { Transport } from '../../protocol/transport/transport';
import { createPeerCodec, type MemberReport, type PeerEnvelope } from '../../protocol/wire/peer';

/** How long to wait for an answer, milliseconds. */
export const ANSWER_TIMEOUT_MS = 1500;

export type SendRequest = (message: PeerEnvelope['message']) => Promise<PeerEnvelope | 'silent'>;

/** Connects to the server, passes `act` a function that sends requests, and disconnects when `act` settles. */
export function withServer<Result>(
  { cluster }: ClusterConfig,
  { rep }: ServerConfig,
  transport: Transport,
  act: (sendRequest: SendRequest) => Promise<Result>,
): Promise<Result> {
  const codec = createPeerCodec(cluster);
  const requester = transport.connectRequester(rep);
  const sendRequest: SendRequest = async (message) => {
    const payload = codec.encodePeer({ from: 0, logId: '', requestId: 0, wallMs: 0, message });
    const answer = await requester.sendRequest(payload, ANSWER_TIMEOUT_MS);
    if (!answer) return 'silent';
    const envelope = codec.decodePeer(answer);
    return 'bad' in envelope ? 'silent' : envelope;
  };
  return act(sendRequest).finally(() => requester.close());
}

/** Returns the membership reports of those servers in `ids` that answer. @param change a membership change for them to propose */
export async function requestMembers(
  config: ClusterConfig,
  ids: readonly number[],
  transport: Transport,
  change?: Change,
): Promise<readonly MemberReport[]> {
  const requested = config.servers.filter(({ id }) => ids.includes(id));
  const answers = await Promise.all(
    requested.map((server) =>
      withServer(config, server, transport, (sendRequest) => sendRequest({ type: 'MembersRequest', change })),
    ),
  );
  return answers.flatMap((answer) =>
    typeof answer !== 'string' && answer.message.type === 'MembersReply' ? [answer.message.report] : [],
  );
}
