/** The note `incidents`: what was found while a server was stopped. The server reports it at its next start. */
import { Incident } from '../../chat/features/notifications/incidents';
import { attempt } from '../../lib/attempt';
import { fromRow, toRow } from '../../lib/schema';
import type { Disk } from '../journal/disk';
import { readNote, writeNote } from '../journal/folder';

/** Decodes the note. Lines that are damaged are left out. */
export function incidentsIn(note = ''): readonly Incident[] {
  return note.split('\n').flatMap((line) => attempt(() => fromRow(Incident, JSON.parse(line), 'incident')) ?? []);
}

/** @throws system errors */
export async function noteIncident(disk: Disk, incident: Incident): Promise<void> {
  const all = [...incidentsIn(await readNote(disk, 'incidents')), incident];
  await writeNote(disk, 'incidents', all.map((one) => `${JSON.stringify(toRow(Incident, one))}\n`).join(''));
}
