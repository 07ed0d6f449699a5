/**
 * Answers the requests of `synod backup`. That tool fetches data in the same way as a lagging server, but has no server
 * ID and takes no part in Paxos.
 */
import type { RequestId } from '../../paxos/effects';
import type { PaxosReply } from '../../paxos/messages';
import type { Replica } from '../../paxos/replica';
import type { PeerEnvelope } from '../../protocol/wire/peer';
import type { FileSender } from '../peers/file-sender';
import type { ServerContext } from '../state/context';

/** The sender ID that marks a request from `synod backup`. */
export const BACKUP = 0;
const TYPES = ['FindSnapshot', 'FetchChunk', 'RequestValue', 'Forward'] as const;

export type BackupRequest = Extract<PeerEnvelope['message'], { readonly type: (typeof TYPES)[number] }>;

export function isBackupMessage(
  envelope: PeerEnvelope,
): envelope is PeerEnvelope & { readonly message: BackupRequest } {
  return envelope.from === BACKUP && TYPES.some((type) => type === envelope.message.type);
}

export function answerBackup(
  context: ServerContext,
  replica: Pick<Replica, 'committedValues'>,
  files: FileSender,
  request: BackupRequest,
  requestId: RequestId,
): void {
  const reply = (message: PaxosReply) => context.send({ type: 'reply', to: BACKUP, requestId, message });
  switch (request.type) {
    case 'FindSnapshot':
      return files.onFindSnapshot(BACKUP, requestId);
    case 'FetchChunk':
      return files.onFetchChunk(BACKUP, request, requestId);
    case 'Forward':
      context.propose(request.commands);
      return reply({ type: 'Taken', serial: request.serial });
    case 'RequestValue': {
      const { from } = request;
      const { first, committed } = context.view();
      const { pageRounds, pageBytes } = context.options.limits.paxos;
      let bytes = 0;
      const values = replica.committedValues(from, from < first ? 0 : pageRounds).filter(({ value }, at) => {
        bytes += value.length;
        return at === 0 || bytes <= pageBytes;
      });
      return reply({ type: 'Values', from, values, committed, first });
    }
  }
}
