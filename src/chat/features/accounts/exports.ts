/**
 * An export grant is a temporary permission to read everything that is stored about one person, so that they can be given a
 * copy of their data (ADR 91). server/clients/exports.ts serves the data.
 */

import { count, listOf, nameOrId, record } from '../../../lib/schema';
import { command, feature, type Result } from '../../rules/feature';
import { findPerson } from '../../rules/nicks';
import { tell } from '../../rules/notices';
import { requireAdmin } from '../../rules/preconditions';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { HOST_ADMIN, PersonKey } from '../../values/ids';
import { HOUR_MS } from '../../values/limits';
import { refuse } from '../../values/refusals';
import { sendActionNotice } from '../credentials/sign-in';
import { refuseNonMember } from './people';

const GRANT_MS = 4 * HOUR_MS;
/** How many exports one account may start within `GRANT_MS`. */
export const MAX_EXPORTS = { member: 5, admin: 50 } as const;

/** The export grants. Each account has at most one, which its next export replaces. */
export const ExportGrants = table('exportGrants', {
  row: record({
    holder: PersonKey,
    /** The only credential of the holder that may use the grant. */
    device: PersonKey,
    /** The numeric ID of the person whose data may be exported. */
    person: count,
    /** The position of the command, which identifies the grant. Only earlier messages and files may be read. */
    position: count,
    /** When the grant expires, on the log's monotonic clock. */
    until: count,
    /** When the holder started their recent exports, on the log's monotonic clock, for the rate limit. */
    sentAt: listOf(count, MAX_EXPORTS.admin),
  }),
  key: ({ holder }) => holder,
  bounds: (limits) => ({ rows: limits.people }),
  expiresAt: ({ until }) => until,
  firstFormat: 21,
});

const exportPerson = command('export-person', { who: nameOrId }, (request, { who }): Result => {
  const { application, state, person, actor, author, credential } = request;
  const found = findPerson(state, who);
  const isOwn = found?.key === person.key;
  const denied = (isOwn ? undefined : requireAdmin(state, actor, 'other')) ?? (found && refuseNonMember(found));
  if (denied || !found) return denied ?? refuse('no-such-person', who);
  const grants = state.table(ExportGrants);
  const now = application.monotonicTime;
  const recent = grants.get(person.key)?.sentAt.filter((at) => at > now - GRANT_MS) ?? [];
  const allowance = MAX_EXPORTS[state.actsAsAdmin(actor) ? 'admin' : 'member'];
  if (recent.length >= allowance) return refuse('too-many-exports', allowance, GRANT_MS / HOUR_MS);
  const grant = { holder: person.key, device: actor.device, person: found.number, position: state.position + 1 };
  grants.put({ ...grant, until: now + GRANT_MS, sentAt: [...recent, now] });
  const hasRecords = state.isPastFormat(21);
  const parts = hasRecords ? 'messages, files and other data' : 'messages and files';
  application.audit(author, `exported the ${parts} of ${found.nick}`);
  const what = isOwn ? `your ${parts}` : `the ${parts} of ${found.nick}`;
  const warning = `You have exported ${what}. If that was not you, report a stolen device under Devices (/devices).`;
  sendActionNotice(application, credential, 'export', warning);
  const by = person.key === HOST_ADMIN ? 'Somebody with the key of a server' : `The admin ${person.nick}`;
  const more = hasRecords ? ' The copy also has your activity, settings, devices and contact methods.' : '';
  const text = `${by} has exported your messages and files, including what you wrote in direct messages.${more}`;
  // The notice has no author, so the admin cannot edit or delete it.
  if (!isOwn) tell(application, found.key, text);
});

/** Ends the grants of format 21. They would now read more than the messages and files of which their people were told. */
export function endEarlierExports(state: ChatState): void {
  const grants = state.table(ExportGrants);
  grants.deleteAll(grants.rows());
}

export const personExports = feature({
  commands: [exportPerson],
  tables: [ExportGrants],
  access: { guests: ['export-person'], accounts: ['export-person'] },
});
