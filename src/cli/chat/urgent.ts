/**
 * Follows a message of `synod post --urgent`: prints who is being paged, and with --wait, waits for an acknowledgement.
 */

import type { RowsOf } from '../../chat/api/queries';
import { HOUR_MS } from '../../chat/values/limits';
import { mentionedName } from '../../chat/values/mentions';
import type { WhichRoom } from '../../chat/values/room-address';
import { formatUrgency, isOpen, type Urgency } from '../../chat/values/urgency';
import { answerLines } from '../../client/text/events';
import { sanitizeLine } from '../../client/text/sanitize';
import { EXIT, ExitError } from '../../lib/exit';
import { settledWithin, systemClock } from '../../lib/machine';
import { tell } from '../common/context';
import type { UserSession } from './user-session';

/**
 * How often to refetch the urgent message while waiting for an acknowledgement. Events alone are not enough, because none arrives if the
 * message expires or the user has left its room.
 */
const RECHECK_MS = 30_000;

export interface UrgentOutcome {
  readonly index: number;
  /** Undefined if the message is deleted. */
  readonly urgency: Urgency | undefined;
  readonly unreachable: RowsOf<'unreachable'>;
}

export async function followUrgent(
  user: UserSession,
  room: string,
  position: number,
  waits: boolean,
): Promise<UrgentOutcome> {
  let changed = Promise.withResolvers<void>();
  user.listen((event) => {
    if (event.type === 'ended' || (event.type === 'room-event' && /^(urgency|delete)$/.test(event.event)))
      changed.resolve();
    // After a post, the session automatically looks up mentioned names that match nobody. Print the names that it finds.
    if (event.type === 'answer' && event.what === 'absent')
      answerLines({ ...event, rows: event.rows.filter(({ typed }) => typed) }).forEach(tell);
  });
  const { index } = await user.done(user.session.sendQuery({ type: 'place', room, time: 0, position }));
  const fetch = async (where: WhichRoom) => {
    const found = await user.session.messageAt(where, index);
    if (found?.type === 'error')
      throw new ExitError(EXIT.failure, `the urgent message was posted, but its state is unknown: ${found.message}`);
    return found?.position === position && !found.deleted ? found : undefined;
  };
  let message = await user.inTime(fetch(room));
  const { text = '', mentions = [], groups = [], roomId = room } = message ?? {};
  const nicks = [...mentions, ...groups].map((one) => mentionedName(text, one));
  const unreachable = await user.query('unreachable', { room, nicks, urgent: true });
  answerLines(unreachable).forEach(tell);
  let told = '';
  // Do not wait if the message has paged nobody so far, so that the calling script can try another way at once.
  const hasPaged = isPaging(message?.urgency);
  const giveUpAtMs = systemClock.monotonicMs() + HOUR_MS;
  while (waits && hasPaged && message?.urgency && isOpen(message.urgency) && message.urgency.state !== 'unanswered') {
    // An alert goes on paging after an hour, but the calling script must get its chance to try another way.
    if (systemClock.monotonicMs() >= giveUpAtMs)
      return { index, urgency: { ...message.urgency, state: 'unanswered', called: [] }, unreachable: unreachable.rows };
    const state = formatUrgency(message.urgency);
    if (state !== told) tell(state);
    told = state;
    await settledWithin(RECHECK_MS, changed.promise);
    changed = Promise.withResolvers<void>();
    // Fetch without a timeout, because the escalation continues after an outage of the cluster.
    message = await fetch(roomId);
  }
  return { index, urgency: message?.urgency, unreachable: unreachable.rows };
}

/** Whether somebody is being paged, or an alert's card is held for a page that will come. */
function isPaging(urgency: Urgency | undefined): boolean {
  return Boolean(urgency?.called?.length) || (urgency?.state === 'held' && isOpen(urgency));
}

/**
 * The line that reports success.
 * @throws ExitError unless somebody is being paged or will be, or the message is acknowledged, snoozed or resolved
 */
export function verdictOf({ urgency }: UrgentOutcome): string {
  if (!urgency) throw new ExitError(EXIT.unanswered, 'the urgent message was deleted');
  const state = sanitizeLine(formatUrgency(urgency));
  if (['acknowledged', 'resolved'].includes(urgency.state) || isPaging(urgency)) return state;
  if (urgency.state === 'unanswered')
    throw new ExitError(EXIT.unanswered, 'nobody has acknowledged the urgent message within an hour');
  throw new ExitError(
    EXIT.nobodyPaged,
    `the message was posted, but is not paging anybody (${state}); reach somebody in another way`,
  );
}
