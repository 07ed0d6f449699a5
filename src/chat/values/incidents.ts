/** An incident: a loss of data, a disk that was reverted, or a repair (ADR 72). */
import { attempt } from '../../lib/attempt';
import { toDate } from '../../lib/format';
import { fromRow, type Of, oneOf, record, text, textTo, toRow } from '../../lib/schema';

/** How the query `health` begins the text of an incident, which an admin can acknowledge. */
export const INCIDENT_PREFIX = 'Incident: ';

export const INCIDENT_KINDS = ['loss', 'revert', 'repair'] as const;

/** `id` is the same whichever server reports the incident, and however often. `text` is one or more sentences, without the last stop. */
export const INCIDENT_FIELDS = { id: textTo(128), kind: oneOf(INCIDENT_KINDS), text };
export const Incident = record(INCIDENT_FIELDS);
export type Incident = Of<typeof Incident>;

/** An incident as the query `health` lists it. */
export function formatIncident(incident: Incident): string {
  return `${INCIDENT_PREFIX}${incident.text}.`;
}

/** How the ID of an incident begins whose server has set aside what may be a last copy. */
const LAST_COPY = 'last copy ';

/** An incident that keeps erasures away from the data that its server has set aside, until it is acknowledged (ADR 37). */
export function lastCopyIncident(id: string, kind: Incident['kind'], text: string, folder: string): Incident {
  const kept = `The last copy may be in ${folder}, which may also have deleted messages`;
  return { id: LAST_COPY + id, kind, text: `${text}. ${kept}. Once this is acknowledged, an erasure deletes it` };
}

export function isAboutLastCopy({ id }: Incident): boolean {
  return id.startsWith(LAST_COPY);
}

export function adviceOn(kind: Incident['kind']): string {
  return kind === 'repair'
    ? 'check that disk, and replace it if this happens again'
    : 'see docs/how-to/recover.md, and then acknowledge it, with synod acknowledge or /cluster acknowledge';
}

/** A time span in UTC, because the text is the same for all readers. @param sinceMs 0 if the beginning is unknown */
export function formatSpan(sinceMs: number, untilMs: number): string {
  const moment = (ms: number) => toDate(ms).toISOString().slice(0, 19).replace('T', ' ');
  return sinceMs === 0 ? `before ${moment(untilMs)} UTC` : `between ${moment(sinceMs)} and ${moment(untilMs)} UTC`;
}

/** A line of the note `incidents`, in which a command leaves its findings for the server's next start. */
export function encodeIncident(incident: Incident): string {
  return `${JSON.stringify(toRow(Incident, incident))}\n`;
}

/** Decodes the note `incidents`. Damaged lines are left out. */
export function incidentsIn(note = ''): readonly Incident[] {
  return note.split('\n').flatMap((line) => attempt(() => fromRow(Incident, JSON.parse(line), 'incident')) ?? []);
}
