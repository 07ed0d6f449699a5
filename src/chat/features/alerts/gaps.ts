/**
 * Tells the chat afterwards of a *gap*: a time in which a gateway reached no majority, and so refused the monitors' requests
 * (ADR 104). The reports of several gateways are collected for a moment, so that they become one message.
 */

import { sha256 } from '#crypto';
import { counted, formatDuration, formatUtcMinute } from '../../../lib/format';
import { count, flag, listOf, type Of, optional, record } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { feature, gatewayCommand, type Now, type Result } from '../../rules/feature';
import { tellAdmins } from '../../rules/notices';
import { pagingRoomsOf, senderName, trustedGroupOf } from '../../rules/paging-rights';
import { AlertGroups, Alerts } from '../../state/alerts';
import { PagingClock, TrackedAlerts } from '../../state/paging';
import type { Person } from '../../state/people';
import type { Room } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { alertKey, GAP_KEY_PREFIX } from '../../values/alerts';
import { maxCardBytes } from '../../values/cards';
import { MAX_MEMBERS } from '../../values/cluster';
import { withoutCommand } from '../../values/ids';
import { MINUTE_MS } from '../../values/limits';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { GAP_REPORT, type GapAlert, HostName, MAX_GAP_ALERTS } from '../../values/standby';
import { shorten } from '../../values/text';
import { whyUnableToReport } from '../on-call/coverage';
import { onFiring } from '../on-call/ownership';
import { reviewAlerts } from '../on-call/responses';
import { standbyList } from '../on-call/standby-list';
import { applyReport, refuseOneMoreRoom } from './reports';

/** How long the first report waits for those of the other gateways, and for the monitors that send their alerts again. */
const COLLECT_MS = 15_000;
/** The gateways that start together with the servers report within this time. */
const STARTUP_MS = 5 * MINUTE_MS;

/**
 * `postAt` is when the row is posted, on the log's monotonic clock. The row of the author 0 then stays without it, to
 * recognize a late report of the same gap.
 */
const Gap = record({ ...GAP_REPORT, hosts: listOf(HostName, MAX_MEMBERS), postAt: optional(count) });
type Gap = Of<typeof Gap>;

export const Gaps = table('gapReports', {
  row: Gap,
  key: ({ author }) => String(author),
  indexes: { author: ({ author }) => author, waiting: ({ postAt }) => (postAt === undefined ? undefined : 1) },
  bounds: (limits) => ({ rows: limits.people + 1 }),
  deleteOn: { personErased: ['author'], personForgotten: ['author'] },
  firstFormat: 22,
});

/** `wasOff`: the gateway did not run in this time. That is a gap only if the servers have just come back from a stop too. */
const REPORT = { host: HostName, ...GAP_REPORT, wasOff: optional(flag) };

const reportGap = gatewayCommand('report-gap', REPORT, (application, report): Result => {
  const { state, time, monotonicTime } = application;
  const { host, author, to, wasOff } = report;
  const { skipped } = state.table(PagingClock).of();
  // A quiet chat writes nothing, so the log alone cannot tell when its servers stopped.
  const from = wasOff ? Math.max(report.from, skipped.from) : report.from;
  if (wasOff && (time > skipped.to + STARTUP_MS || from >= Math.min(to, skipped.to))) return;
  const gaps = state.table(Gaps);
  const stored = gaps.get(String(author));
  const isPosted = stored && stored.postAt === undefined && from <= stored.to && stored.from <= to;
  if (isPosted || (author > 0 && !state.personNumbered(author))) return;
  const before = stored?.postAt === undefined ? undefined : stored;
  // The latest report about an alert counts. One that was answered at one gateway needs no page because of another.
  const merged = new Map(before?.refused.map((one) => [one.key, one]));
  for (const one of report.refused) {
    const other = merged.get(one.key) ?? one;
    const latest = other.at > one.at ? other : one;
    const isAnswered = [one, other].some((each) => each.isAnswered && each.isFiring);
    merged.set(one.key, { ...latest, isAnswered, isUnanswered: latest.isUnanswered && !isAnswered });
  }
  const alerts = [...merged.values()].sort((a, b) => Number(b.isUnanswered) - Number(a.isUnanswered));
  gaps.put({
    author,
    from: Math.min(from, before?.from ?? from),
    to: Math.max(to, before?.to ?? to),
    hosts: [...new Set([...(before?.hosts ?? []), host])].sort().slice(0, MAX_MEMBERS),
    refused: alerts.slice(0, MAX_GAP_ALERTS),
    total: Math.max(report.total, before?.total ?? 0, alerts.length),
    hasMoreUnanswered: [
      report.hasMoreUnanswered,
      before?.hasMoreUnanswered,
      alerts[MAX_GAP_ALERTS]?.isUnanswered,
    ].includes(true),
    postAt: before?.postAt ?? monotonicTime + COLLECT_MS,
  });
});

function isDue(state: ChatState, { monotonicTime }: Now): boolean {
  return state
    .table(Gaps)
    .find('waiting', 1)
    .some(({ postAt = 0 }) => postAt <= monotonicTime);
}

/** Whether a monitor has sent an alert again, and the chat has taken it, since the gap in which it was refused. */
function hasArrived(state: ChatState, { author, from }: Gap, room: Room, { key, isFiring, at }: GapAlert): boolean {
  const alert = state.table(Alerts).get(alertKey(author, room.key, key));
  if (alert?.state === 'firing') return isFiring && alert.lastAt >= from;
  return alert !== undefined && alert.lastAt >= at;
}

/** Lists a webhook's refused alerts. The titles are in code spans, because they are a monitor's text and not Markdown. */
function linesOf(state: ChatState, gap: Gap, room: Room): readonly string[] {
  const lines = gap.refused.map((alert) => {
    const fate = hasArrived(state, gap, room, alert)
      ? 'has arrived since'
      : alert.isFiring
        ? 'not stored'
        : 'resolved; not stored';
    return `- \`${alert.title.replace(/[`\s]/g, ' ').trim() || alert.key.replace(/[`\s]/g, ' ')}\`: ${fate}`;
  });
  return [...lines, ...(gap.total > lines.length ? [`- and ${gap.total - lines.length} more`] : [])];
}

/**
 * Posts the collected reports: one message in each room of a paging webhook, and one without titles to the admins. If only some
 * webhooks' requests have failed, which their own flood can cause, just their rooms are told.
 */
function postGap(application: Application): void {
  const { state } = application;
  if (!isDue(state, application)) return;
  const gaps = state.table(Gaps);
  const reports = gaps.find('waiting', 1).sort((a, b) => a.author - b.author);
  const from = Math.min(...reports.map((one) => one.from));
  const to = Math.max(...reports.map((one) => one.to));
  const hosts = [...new Set(reports.flatMap((one) => one.hosts))].sort().slice(0, MAX_MEMBERS);
  const isOutage = reports.some(({ author }) => author === 0);
  gaps.deleteAll(reports);
  if (isOutage) gaps.put({ author: 0, from, to, hosts, refused: [], total: 0, hasMoreUnanswered: false });

  const when = `from ${formatUtcMinute(from)} to ${formatUtcMinute(to).replace(formatUtcMinute(from).slice(0, 11), '')} UTC (${formatDuration(to - from)})`;
  const head = isOutage
    ? `The chat is back. ${hosts.join(', ')} reached no majority of the servers ${when}, so monitors could not report there.`
    : `${hosts.join(', ')} could not store some alerts ${when}.`;
  const paging = state
    .table(AlertGroups)
    .rows()
    .flatMap(({ author }) => (isOutage && author > 0 && trustedGroupOf(state, author) ? author : []));
  const rooms = new Set(
    [...paging, ...reports.map(({ author }) => author).filter(Boolean)].flatMap((one) =>
      pagingRoomsOf(state, one).slice(0, 1),
    ),
  );
  for (const room of [...rooms].sort((a, b) => a.id - b.id)) {
    const own = reports.filter(
      ({ author, total }) => author > 0 && total > 0 && pagingRoomsOf(state, author)[0]?.key === room.key,
    );
    const lists = own.map((gap) =>
      [`Refused alerts of ${senderName(state, gap.author)}:`, ...linesOf(state, gap, room)].join('\n'),
    );
    const text = shorten([head, ...lists].join('\n\n'), state.limits.textBytes);
    application.addEvent(room, withoutCommand(NOTICE_SENDER_NICK), { kind: 'message', text, bot: true });
    for (const gap of own) pageForUnanswered(application, gap, room);
    for (const gap of own) recordOwned(application, gap, room);
  }
  const requests = reports.find(({ author }) => author === 0)?.total ?? 0;
  const alerts = reports.reduce((sum, { author, total }) => sum + (author > 0 ? total : 0), 0);
  const ofRequests = requests > 0 ? ` At least ${counted(requests, 'request')} to webhooks got 503.` : '';
  const ofAlerts = alerts > 0 ? ` The rooms of the paging webhooks list ${counted(alerts, 'refused alert')}.` : '';
  if (isOutage) tellAdmins(application, `${head}${ofRequests}${ofAlerts}`);
}

/** Pages for the refused alerts that nobody has answered, with one alert of their webhook that ends when it is acknowledged. */
function pageForUnanswered(application: Application, gap: Gap, room: Room): void {
  const { state } = application;
  const { author, hasMoreUnanswered } = gap;
  const missed = gap.refused.filter((one) => one.isUnanswered && !hasArrived(state, gap, room, one));
  // If all listed alerts have arrived since, their monitor sends again, and so the others will arrive too.
  const isMoreMissed = hasMoreUnanswered && !gap.refused.every((one) => hasArrived(state, gap, room, one));
  const webhook = state.personNumbered(author) as Person;
  const rule = state.table(AlertGroups).get(String(author));
  if ((missed.length === 0 && !isMoreMissed) || !rule) return;
  if (whyUnableToReport(state, author) || refuseOneMoreRoom(state, webhook, room.key)) return;
  // The key depends on the missed alerts, or the answer to an earlier gap's card would cover new ones unseen.
  const subject = JSON.stringify([missed.map((one) => one.key).sort(), isMoreMissed && gap.from]);
  const key = GAP_KEY_PREFIX + sha256(new TextEncoder().encode(subject));
  // Each gap pages, also if the alert about the last one has just been acknowledged.
  const trackedKey = alertKey(author, room.key, key);
  if (!state.table(TrackedAlerts).get(trackedKey)?.isFiring) state.table(TrackedAlerts).delete(trackedKey);
  const title = `Not stored: ${missed[0]?.title ?? 'further alerts'}${missed.length > 1 || isMoreMissed ? ', and more' : ''}`;
  const advice =
    'The chat refused this during an outage, and the monitor has not sent it again. Look at the monitor, and then acknowledge.';
  const alerts = [{ key, state: 'firing', severity: rule.severity, label: '' }] as const;
  const card = {
    title: shorten(title, maxCardBytes(state.limits) / 2),
    text: shorten(advice, maxCardBytes(state.limits) / 2),
  };
  applyReport(application, withoutCommand(webhook.nick, author), room.key, { alerts, card, urgent: false });
}

/** Records the refused reports of owned alerts. Each may have been a new outage, which pages when the acknowledgement expires. */
function recordOwned(application: Application, gap: Gap, room: Room): void {
  const { state } = application;
  const quiet = gap.refused.filter((one) => one.isFiring && !one.isUnanswered && !hasArrived(state, gap, room, one));
  const owned = quiet
    .flatMap(({ key }) => state.table(TrackedAlerts).get(alertKey(gap.author, room.key, key)) ?? [])
    .filter(({ isFiring, owner }) => isFiring && owner);
  for (const alert of owned) onFiring(application, alert, alert.alwaysPages, 'either');
  reviewAlerts(application, owned);
}

export const gaps = feature({
  commands: [reportGap],
  queries: [standbyList],
  tables: [Gaps],
  timedWork: { order: 10, isDue, run: postGap },
});
