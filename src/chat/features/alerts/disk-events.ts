/**
 * Disk events: losses of data, reverted disks and repairs on the servers (ADR 72). Servers report them through the log,
 * so that the admins are told of each only once, and the record outlives the server that saw it.
 */

import { count, flag, record, text, typed } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { feature } from '../../rules/feature';
import { tellAdmins } from '../../rules/notices';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { adviceOn, DISK_EVENT_FIELDS, type DiskEvent, formatDiskEvent } from '../../values/disk-events';
import { shorten } from '../../values/text';
import { type AdminResult, adminCommand } from '../rooms/moderation';
import { alertAdmins } from './admin-alerts';

/** How long a repair is shown as a warning, unless an admin acknowledges it sooner. */
export const REPAIR_SHOWN_MS = 24 * 3_600_000;
const MAX_DISK_EVENTS = 64;

export const ReportDiskEvent = typed('incident', DISK_EVENT_FIELDS);

/**
 * The disk events that servers have reported. `at` is the time of the report, on the log's monotonic clock. Members
 * cannot fill this table: the most that they can cause is one unacknowledged report of a reverted disk.
 */
export const DiskEvents = table('incidents', {
  row: record({ ...DISK_EVENT_FIELDS, at: count, isAcknowledged: flag }),
  key: ({ id }) => id,
  bounds: (limits) => ({ rows: MAX_DISK_EVENTS, text: limits.textBytes }),
  firstFormat: 21,
});

/**
 * Records a disk event, and notifies every admin. It is skipped if the round's work budget is spent; its server
 * proposes it again until the table has it.
 */
export function applyDiskEvent(application: Application, { id, kind, text }: DiskEvent): void {
  const { state, work, monotonicTime: at } = application;
  const diskEvents = state.table(DiskEvents);
  if (diskEvents.has(id) || work.isSpent) return;
  const all = diskEvents.rows();
  // If the table is full, drop a repair first. A loss of data is kept longer, even if it was acknowledged, because its
  // server would report it again if the row were gone.
  const oldest = all.find((one) => one.kind === 'repair') ?? all.find((one) => one.isAcknowledged) ?? all[0];
  if (oldest && all.length >= MAX_DISK_EVENTS) diskEvents.delete(oldest.id);
  diskEvents.put({ id, kind, text: shorten(text, state.limits.textBytes), at, isAcknowledged: false });
  tellOf(application, { id, kind, text }, 'firing');
}

/**
 * Notifies the admins of a disk event. A loss or revert is an alert until it is acknowledged. A repair is already over,
 * so it is only a message.
 */
function tellOf(application: Application, { id, kind, text }: DiskEvent, state: 'firing' | 'resolved'): void {
  const card = {
    title: kind === 'loss' ? 'Data were lost' : 'A disk was reverted',
    text: `${text}. What to do: ${adviceOn(kind)}.`,
  };
  const alerts = [{ key: id, state, severity: 'critical', label: '' }] as const;
  const message = state === 'firing' ? `Health notice: ${card.text}` : `Acknowledged: ${text}.`;
  const urgent = state === 'firing' && application.state.isPastFormat(21);
  if (kind !== 'repair') alertAdmins(application, { alerts, card, cardKey: id, urgent }, message);
  else if (state === 'firing') tellAdmins(application, message);
}

/** Returns the unacknowledged disk events, without repairs that are too old to show. `now` is on the log's monotonic clock. */
export function openDiskEvents(state: ChatState, now: number): readonly DiskEvent[] {
  return state
    .table(DiskEvents)
    .rows()
    .filter(({ kind, at, isAcknowledged }) => !isAcknowledged && (kind !== 'repair' || now < at + REPAIR_SHOWN_MS))
    .map(({ id, kind, text }) => ({ id, kind, text }));
}

function acknowledgeDiskEvents(application: Application, isMeant: (diskEvent: DiskEvent) => boolean): void {
  const diskEvents = application.state.table(DiskEvents);
  for (const row of diskEvents.rows().filter((one) => !one.isAcknowledged && isMeant(one))) {
    diskEvents.put({ ...row, isAcknowledged: true });
    tellOf(application, row, 'resolved');
  }
}

const acknowledge = adminCommand('acknowledge-incidents', {}, ({ application }): AdminResult => {
  acknowledgeDiskEvents(application, () => true);
  return 'acknowledged the incidents of the disks';
}).publish('take the losses, reverts and repairs of disks off the health notices; for admins');

/**
 * The command that acknowledges one disk event. `shown` is the event's text as the query `health` has shown it to the
 * admin, so that an event which the admin has not seen is not acknowledged by accident.
 */
const acknowledgeOne = adminCommand(
  'acknowledge-incident',
  { shown: text },
  ({ application }, { shown }): AdminResult => {
    acknowledgeDiskEvents(application, (diskEvent) => formatDiskEvent(diskEvent) === shown);
    return 'acknowledged an incident of the disks';
  },
);

export const diskEvents = feature({
  commands: [acknowledge, acknowledgeOne],
  tables: [DiskEvents],
  access: { accounts: ['acknowledge-incidents', 'acknowledge-incident'] },
});
