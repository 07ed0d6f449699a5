/** How commands ask a running server something. */
import type { ClusterConfig, ServerConfig } from '../../config/schema';
import type { Change } from '../../paxos/members';
import type { Transport } from '../../protocol/transport/transport';
import { createPeerCodec, type MemberReport, type PeerEnvelope } from '../../protocol/wire/peer';

/** How long to wait for an answer, milliseconds. */
export const ANSWER_TIMEOUT_MS = 1500;

export type Ask = (message: PeerEnvelope['message']) => Promise<PeerEnvelope | 'silent'>;

/** Keeps one connection to the server while `act` asks. */
export function askingServer<Result>(
  { cluster }: ClusterConfig,
  { rep }: ServerConfig,
  transport: Transport,
  act: (ask: Ask) => Promise<Result>,
): Promise<Result> {
  const codec = createPeerCodec(cluster);
  const requester = transport.connectRequester(rep);
  const ask: Ask = async (message) => {
    const question = codec.encodePeer({ from: 0, logId: '', question: 0, wallMs: 0, message });
    const answer = await requester.ask(question, ANSWER_TIMEOUT_MS);
    if (!answer) return 'silent';
    const envelope = codec.decodePeer(answer);
    return 'bad' in envelope ? 'silent' : envelope;
  };
  return act(ask).finally(() => requester.close());
}

/** The reports of those that answer. @param change they are to propose it */
export async function askMembers(
  config: ClusterConfig,
  ids: readonly number[],
  transport: Transport,
  change?: Change,
): Promise<readonly MemberReport[]> {
  const asked = config.servers.filter(({ id }) => ids.includes(id));
  const answers = await Promise.all(
    asked.map((server) => askingServer(config, server, transport, (ask) => ask({ type: 'MembersRequest', change }))),
  );
  return answers.flatMap((answer) =>
    typeof answer !== 'string' && answer.message.type === 'MembersReply' ? [answer.message.report] : [],
  );
}
