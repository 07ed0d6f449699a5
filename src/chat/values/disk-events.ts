/**
 * A disk event is something that happened to a server's data and that admins should know of: a loss of data, a disk
 * that was reverted to an older state, or a repair (ADR 72). Losses and reverts are shown until an admin acknowledges
 * them.
 */
import { attempt } from '../../lib/attempt';
import { toDate } from '../../lib/format';
import { fromRow, type Of, oneOf, record, text, textTo, toRow } from '../../lib/schema';

/** The prefix that marks a disk event in the result of the query `health`. Clients offer to acknowledge such lines. */
export const DISK_EVENT_PREFIX = 'Incident: ';

export const DISK_EVENT_KINDS = ['loss', 'revert', 'repair'] as const;

/**
 * `id` is the same whichever server reports the disk event, and however often. `text` is one or more sentences, without
 * the final full stop.
 */
export const DISK_EVENT_FIELDS = { id: textTo(128), kind: oneOf(DISK_EVENT_KINDS), text };
export const DiskEvent = record(DISK_EVENT_FIELDS);
export type DiskEvent = Of<typeof DiskEvent>;

/** Formats a disk event for the result of the query `health`. */
export function formatDiskEvent(diskEvent: DiskEvent): string {
  return `${DISK_EVENT_PREFIX}${diskEvent.text}.`;
}

/** Picks the formatted disk events from the rows of the query `health`. */
export function shownDiskEvents(rows: readonly { readonly alerts: readonly string[] }[]): readonly string[] {
  return rows.flatMap(({ alerts }) => alerts).filter((line) => line.startsWith(DISK_EVENT_PREFIX));
}

/**
 * The prefix of a disk event's ID if the server has moved files aside that may be the only remaining copy of some data.
 */
const LAST_COPY = 'last copy ';

/**
 * Creates a disk event about files that were moved aside to `folder`, and may be the only remaining copy of some data. When deleted
 * messages are erased from disk, such files are normally deleted too. These are kept until an admin has acknowledged the event (ADR 37).
 */
export function lastCopyDiskEvent(id: string, kind: DiskEvent['kind'], text: string, folder: string): DiskEvent {
  const kept = `The last copy may be in ${folder}, which may also have deleted messages`;
  return { id: LAST_COPY + id, kind, text: `${text}. ${kept}. Once this is acknowledged, an erasure deletes it` };
}

export function isAboutLastCopy({ id }: DiskEvent): boolean {
  return id.startsWith(LAST_COPY);
}

export function adviceOn(kind: DiskEvent['kind']): string {
  return kind === 'repair'
    ? 'check that disk, and replace it if this happens again'
    : 'see docs/how-to/recover.md, and then acknowledge it, with synod acknowledge or /cluster acknowledge';
}

/** Formats a time span in UTC, because all readers get the same text. `sinceMs` is 0 if the beginning is unknown. */
export function formatSpan(sinceMs: number, untilMs: number): string {
  const moment = (ms: number) => toDate(ms).toISOString().slice(0, 19).replace('T', ' ');
  return sinceMs === 0 ? `before ${moment(untilMs)} UTC` : `between ${moment(sinceMs)} and ${moment(untilMs)} UTC`;
}

/**
 * Encodes one line of the file `incidents`, in which an offline command leaves disk events for the server to report at
 * its next start.
 */
export function encodeDiskEvent(diskEvent: DiskEvent): string {
  return `${JSON.stringify(toRow(DiskEvent, diskEvent))}\n`;
}

/** Decodes the disk events in the file `incidents`. Damaged lines are skipped. */
export function diskEventsIn(note = ''): readonly DiskEvent[] {
  return note.split('\n').flatMap((line) => attempt(() => fromRow(DiskEvent, JSON.parse(line), 'incident')) ?? []);
}
