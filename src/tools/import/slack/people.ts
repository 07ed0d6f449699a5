/** Converts the users of a Slack export to people, with no more rights than they had there. Pure. */

import { isTimeZone } from '../../../chat/features/settings/quiet-hours';
import { EMAIL_ADDRESS } from '../../../chat/rules/identity-state';
import { YEAR_10000 } from '../../../chat/rules/preconditions';
import { addCount, pushTo } from '../../../lib/multimap';
import { type RecordOf, shown } from '../../export/records';
import type { ImportReport } from '../build/report';
import { SLACKBOT, type User } from './authors';

const UNSUPPORTED_FIELDS = ['status_text', 'status_emoji', 'phone', 'skype', 'pronouns', 'start_date'];

/** @returns the people by their Slack IDs */
export function peopleOf(users: readonly User[], report: ImportReport): Map<string, RecordOf<'person'>> {
  const people = new Map<string, RecordOf<'person'>>();
  const home = homeOf(users);
  const addresses = addressesOf(users, report);
  for (const user of users) {
    const { id, profile, tz, deleted } = user;
    const role = roleOf(user, home);
    report.imported('people', deleted ? 'deactivated, as removed people' : `with the role ${role}`);
    const until = Math.floor(1000 * (profile?.guest_expiration_ts ?? 0));
    report.lost(shown(user.name ?? id), {
      'an unknown time zone': tz && !isTimeZone(tz),
      'a status, phone number or other field of a profile':
        UNSUPPORTED_FIELDS.filter((field) => profile?.[field]).length + Object.keys(profile?.fields ?? {}).length,
    });
    people.set(id, {
      type: 'person',
      nick: id,
      role,
      until: role === 'guest' && until > 0 ? Math.min(until, YEAR_10000 - 1) : undefined,
      // Bots are imported as removed, because their tokens stay at Slack. `synod bot add` with the same name revives
      // the account.
      removed: deleted || role === 'bot',
      name: profile?.display_name,
      realName: profile?.real_name ?? user.real_name,
      title: profile?.title,
      timeZone: tz && isTimeZone(tz) ? tz : undefined,
      email: addresses.get(id),
    });
  }
  return people;
}

function roleOf(user: User, home: User | undefined): RecordOf<'person'>['role'] {
  if (user.is_bot || user.id === SLACKBOT) return 'bot';
  const organization = user.enterprise_user?.enterprise_id;
  const isInternal =
    !user.team_id ||
    user.team_id === home?.team_id ||
    (organization && organization === home?.enterprise_user?.enterprise_id);
  // People of other organizations (Slack Connect) saw only the channels that were shared with them.
  if (user.is_restricted || user.is_ultra_restricted || user.is_stranger || !isInternal) return 'guest';
  return user.is_admin || user.is_owner || user.is_primary_owner ? 'admin' : 'member';
}

/**
 * Finds a user who belongs to the exported workspace, in order to recognize users of other organizations. The export
 * does not name its workspace, so this takes the one with the most users among those that have an owner or admin.
 */
function homeOf(users: readonly User[]): User | undefined {
  const known = users.filter(({ team_id, is_stranger }) => team_id && !is_stranger);
  const sizes = new Map<string | undefined, number>();
  for (const { team_id } of known) addCount(sizes, team_id, 1);
  known.sort((a, b) => (sizes.get(b.team_id) ?? 0) - (sizes.get(a.team_id) ?? 0));
  return known.find((user) => user.is_primary_owner || user.is_owner || user.is_admin) ?? known[0];
}

/**
 * The e-mail address to import for each user. At single sign-on an address identifies one account, so a shared address
 * is kept only if exactly one of its users is active.
 */
function addressesOf(users: readonly User[], report: ImportReport): ReadonlyMap<string, string> {
  const holders = new Map<string, User[]>();
  for (const user of users)
    if (user.profile?.email && !user.is_bot) pushTo(holders, user.profile.email.toLowerCase(), user);
  const kept = new Map<string, string>();
  for (const [email, all] of holders) {
    const [owner, rival] = all.length > 1 ? all.filter(({ deleted }) => !deleted) : all;
    for (const user of all) {
      if (user === owner && !rival && EMAIL_ADDRESS.test(email)) {
        kept.set(user.id, email);
        report.imported('addresses');
      } else report.skipped('addresses', 'invalid, or shared by several people', shown(user.name ?? user.id));
    }
  }
  return kept;
}
