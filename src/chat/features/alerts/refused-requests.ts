/** Tells a webhook's owner that a gateway refuses its requests, which few senders show to anybody (ADR 106). */

import { count, countFrom, type Of, oneOf, record, textTo } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { command, type Result } from '../../rules/feature';
import { tell, tellAdmins } from '../../rules/notices';
import { alertGroupOf } from '../../rules/paging-rights';
import { isBot } from '../../state/people';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { MAX_REFUSAL_UNITS } from '../../values/alerts';
import { VERSION_0_6 } from '../../values/cluster';
import { HOST_ADMIN } from '../../values/ids';
import { DAY_MS, HOUR_MS, MAX_STRING_BYTES, MINUTE_MS } from '../../values/limits';
import { refuse } from '../../values/refusals';
import { refuseText, shorten } from '../../values/text';

/** A gap ends only this long after the last refusal, because a monitor may have some requests accepted and others refused. */
const QUIET_MS = 10 * MINUTE_MS;

const HttpStatus = countFrom(400, 599);

/**
 * A `notice` row holds back further notices to the owner, and a `gap` row is a gap in the coverage of a paging webhook. `at`
 * is the time of the refusal and `endsAt` the end of the row, both on the log's monotonic clock.
 */
const Refused = record({ author: count, kind: oneOf(['notice', 'gap']), status: HttpStatus, at: count, endsAt: count });
type Refused = Of<typeof Refused>;

const keyOf = ({ author, kind }: Pick<Refused, 'author' | 'kind'>) => `${author} ${kind}`;

export const RefusedRequests = table('refusedRequests', {
  row: Refused,
  key: keyOf,
  indexes: { author: ({ author }) => author },
  bounds: (limits) => ({ rows: 2 * limits.people }),
  expiresAt: ({ endsAt }) => endsAt,
  deleteOn: { personRemoved: ['author'], personForgotten: ['author'] },
  since: VERSION_0_6,
});

const FIELDS = { status: HttpStatus, reason: textTo(MAX_REFUSAL_UNITS) };

const report = command('request-refused', FIELDS, ({ application, state, person }, { status, reason }): Result => {
  const refusal = isBot(person) ? refuseText(reason, { textBytes: MAX_STRING_BYTES }) : refuse('only-webhooks');
  if (refusal) return refusal;
  const refused = state.table(RefusedRequests);
  const row = { author: person.number, status, at: application.monotonicTime };
  if (alertGroupOf(state, person.number)) refused.put({ ...row, kind: 'gap', endsAt: row.at + DAY_MS });
  if (refused.has(keyOf({ ...row, kind: 'notice' }))) return;
  refused.put({ ...row, kind: 'notice', endsAt: row.at + HOUR_MS });
  // The reason can quote the request, so it is shown as code.
  const text = `A request to ${person.nick} was refused with the status ${status}: \`${reason.replace(/[`\s]/g, ' ').trim()}\`. Check its sender. You are told of this at most once an hour.`;
  if (person.inviter === HOST_ADMIN) tellAdmins(application, text);
  else tell(application, person.inviter, shorten(text, state.limits.textBytes));
});

export const reportRefusal = { ...report, since: VERSION_0_6 };

/** The last refusal of a paging webhook's requests; undefined if that gap is over. */
export function openRefusalOf(state: ChatState, author: number): Refused | undefined {
  return state.table(RefusedRequests).get(keyOf({ author, kind: 'gap' }));
}

/** Lets a webhook's gap end, because an alert or a heartbeat of it has been accepted. */
export function onRequestAccepted({ state }: Application, author: number): void {
  const row = openRefusalOf(state, author);
  if (row && row.endsAt > row.at + QUIET_MS) state.table(RefusedRequests).put({ ...row, endsAt: row.at + QUIET_MS });
}
