/** Grants to read all messages and files of one person, so that they get a copy (ADR 91). server/clients/exports.ts serves them. */

import { count, nameOrId, record } from '../../../lib/schema';
import { command, feature, type Result } from '../../rules/feature';
import { findPerson } from '../../rules/nicks';
import { tell } from '../../rules/notices';
import { requireAdmin } from '../../rules/preconditions';
import { table } from '../../state/table';
import { VERSION_0_5 } from '../../values/cluster';
import { HOST_ADMIN, PersonKey } from '../../values/ids';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { refuse } from '../../values/refusals';
import { refuseNonMember } from './people';

const GRANT_MS = 4 * 3_600_000;

/** Each account has at most one grant, which its next export replaces. */
export const ExportGrants = table('export-grants', {
  row: record({
    holder: PersonKey,
    /** The only credential of the holder that may use the grant. */
    device: PersonKey,
    /** The number of the person who is exported. */
    person: count,
    /** The position of the command, which identifies the grant. Only earlier messages and files may be read. */
    position: count,
    /** When the grant expires, on the log's monotonic clock. */
    until: count,
  }),
  key: ({ holder }) => holder,
  bounds: (limits) => ({ rows: limits.people }),
  expiresAt: ({ until }) => until,
  since: VERSION_0_5,
});

const exportPerson = command('export-person', { who: nameOrId }, (request, { who }): Result => {
  const { application, state, person, actor, author } = request;
  const found = findPerson(state, who);
  const isOwn = found?.key === person.key;
  const denied = (isOwn ? undefined : requireAdmin(state, actor, 'other')) ?? (found && refuseNonMember(found));
  if (denied || !found) return denied ?? refuse('no-such-person', who);
  const [position, until] = [state.position + 1, application.monotonicTime + GRANT_MS];
  state.table(ExportGrants).put({ holder: person.key, device: actor.device, person: found.number, position, until });
  application.audit(author, `exported the messages and files of ${found.nick}`);
  const by = person.key === HOST_ADMIN ? 'Somebody with the key of a server' : `The admin ${person.nick}`;
  const text = isOwn
    ? 'You have exported your messages and files. If that was not you, report a stolen device under Devices (/devices).'
    : `${by} has exported your messages and files, including what you wrote in direct messages.`;
  // The notice has no author, so the admin cannot edit or delete it.
  tell(application, found.key, text, NOTICE_SENDER_NICK);
});

export const personExports = feature({
  commands: [{ ...exportPerson, since: VERSION_0_5 }],
  tables: [ExportGrants],
  access: { guests: ['export-person'], accounts: ['export-person'] },
});
