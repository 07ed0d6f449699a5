/** Builds the commands with which gateways have reported their attempts in stored rounds up to format 22. */

import type { Command, CommandOf } from '../../../src/chat/api/commands';
import type { NotificationKind } from '../../../src/chat/values/outbox';

const MAIL_RESULTS = {
  accepted: 'accepted',
  skipped: 'skipped',
  rejected: 'refused',
  ended: 'refused',
  retry: 'deferred',
  unavailable: 'unreachable',
} as const;

/** @param kind that of the notification whose attempt is reported */
export function asStoredReport(report: CommandOf<'report-attempt'>, kind: NotificationKind): Command {
  const { channel, id, result, detail, sent } = report;
  const time = kind === 'page' ? sent[0]?.time : undefined;
  const ended = report.ended.map(({ position }) => position);
  const all = [...new Set([...sent.map(({ position }) => position), ...ended])];
  if (channel === 'mail') {
    const problem = result === 'accepted' ? '' : detail;
    return { type: 'mailed', id, result: MAIL_RESULTS[result], problem, ended: all, time };
  }
  const outcomes = {
    accepted: { result: 'done', shown: sent[0]?.position ?? 0, ended },
    skipped: { result: 'done', shown: 0, ended: all },
    rejected: { result: 'done', shown: 0, ended: all },
    ended: { result: 'gone', shown: 0, ended: [] },
    retry: { result: 'failed', shown: 0, ended: [] },
    unavailable: { result: 'failed', shown: 0, ended: [] },
  } as const;
  const pushed = { subscription: id, ...outcomes[result] };
  return time === undefined ? { type: 'pushed', ...pushed } : { type: 'pushed-call', ...pushed, time };
}
