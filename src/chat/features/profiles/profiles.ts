/**
 * Profiles: a person's names, title, photo and time zone (ADR 57). A change emits no event, so the history holds none of
 * it, and erasing a person only has to drop a row.
 */

import { addTo, removeFrom } from '../../../lib/multimap';
import {
  count,
  flag,
  listOf,
  nameOrId,
  type Of,
  optional,
  record,
  text,
  textTo,
  type ValuesOf,
  withDefault,
} from '../../../lib/schema';
import { CountingMap } from '../../../lib/steps';
import { mayInvite } from '../../rules/allowances';
import { command, feature, query, type Result } from '../../rules/feature';
import { findPresent } from '../../rules/nicks';
import { mayManageBot, noSuchRoom, readableRoom, refuseMuted, requireAdmin } from '../../rules/preconditions';
import { visiblePerson } from '../../rules/visibility';
import type { Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import {
  AT_SIGN,
  cleanProfileText,
  comparableName,
  displayNameOf,
  type FullName,
  LIKE_WHOLE_ROOM,
  MAX_PROFILE_UNITS,
  simplify,
  skeletonsOfName,
} from '../../values/display-names';
import { Name, PersonKey } from '../../values/ids';
import { MAX_PROFILE_NICKS } from '../../values/limits';
import { fold } from '../../values/names';
import { refuse } from '../../values/refusals';
import { refuseTimeZone, Settings, TimeZone } from '../settings/settings';

/** A field is '' if it is not set. The time zone is stored in `Settings`, because quiet hours use it too. */
const StoredProfile = record({
  key: PersonKey,
  name: textTo(MAX_PROFILE_UNITS),
  /** The full name; '' if none was given. Screens show `name`. */
  realName: textTo(MAX_PROFILE_UNITS),
  title: textTo(MAX_PROFILE_UNITS),
  photo: textTo(64),
});
type StoredProfile = Of<typeof StoredProfile>;

interface NameForms {
  /** The display name and the full name, for searches and mentions. */
  readonly simple: readonly string[];
  /** The name's Unicode confusable skeletons. Two names look alike if they share one. */
  readonly skeletons: readonly string[];
  /** The confusable skeletons of the name when it is read as a nick, to detect a name that imitates somebody's nick. */
  readonly asNicks: readonly string[];
}

export const Profiles = table('profiles', {
  row: StoredProfile,
  key: ({ key }) => key,
  indexes: { name: ({ name, realName }) => [...new Set([name, realName].map(comparableName))].filter(Boolean) },
  customIndex: () => new NameIndex(),
  defaults: { key: '', name: '', realName: '', title: '', photo: '' },
  bounds: (limits) => ({ rows: limits.people }),
  deleteOn: { personForgotten: ['key'], personErased: ['key'] },
});

/**
 * An index of people by display name and full name. It depends on the Unicode version, so the replicated state machine
 * must not use it.
 */
class NameIndex {
  readonly forms = new CountingMap<PersonKey, NameForms>();
  /** People by their `simple` names without spaces, so that a typed mention can be looked up after each further word. */
  readonly byName = new Map<string, Set<PersonKey>>();
  readonly bySkeleton = new Map<string, Set<PersonKey>>();

  update(before: StoredProfile | undefined, after: StoredProfile | undefined): void {
    if (before?.name === after?.name && before?.realName === after?.realName) return;
    const { key } = (after ?? before) as StoredProfile;
    for (const one of this.forms.get(key)?.skeletons ?? []) removeFrom(this.bySkeleton, one, key);
    for (const one of this.forms.get(key)?.simple ?? []) removeFrom(this.byName, one.replaceAll(' ', ''), key);
    this.forms.delete(key);
    if (!after?.name) return;
    const forms = formsOf(after);
    for (const one of forms.simple) addTo(this.byName, one.replaceAll(' ', ''), key);
    for (const one of forms.skeletons) addTo(this.bySkeleton, one, key);
    this.forms.set(key, forms);
  }
}

function formsOf({ name, realName }: StoredProfile): NameForms {
  const spellings = skeletonsOfName(name);
  const joinedBy = (separator: string) => spellings.map((words) => words.join(separator));
  const simple = [...new Set([name, realName].map(simplify))].filter(Boolean);
  return { simple, skeletons: joinedBy(''), asNicks: ['', '-', '_', '.'].flatMap(joinedBy) };
}

/** Changes the given fields. It accepts any text, such as an identity provider's: a name is cut off at its first `@`. */
export function updateProfile(
  state: ChatState,
  key: PersonKey,
  change: Partial<Record<'name' | 'realName' | 'title' | 'photo', string | undefined>>,
): void {
  const profiles = state.table(Profiles);
  const before = profiles.of(key);
  const clean = (given: string) => cleanProfileText(given.split(AT_SIGN, 1).join());
  const realName = clean(change.realName ?? before.realName);
  const name = clean(change.name ?? before.name) || realName;
  const title = cleanProfileText(change.title ?? before.title);
  const photo = change.photo ?? before.photo;
  if (name || title || photo) profiles.put({ key, name, realName, title, photo });
  else profiles.delete(key);
}

/**
 * A person's display name, if they have one. It is marked as ambiguous if it could be taken for somebody else's name or nick. The names of
 * guests and other non-members are always marked. Otherwise they could try out names, and learn from the mark who is in the chat.
 */
export function fullNameOf(state: ChatState, { key, role }: Person): FullName | undefined {
  const { forms, bySkeleton } = state.table(Profiles).customIndex;
  const { skeletons, asNicks = [] } = forms.get(key) ?? {};
  if (!skeletons) return undefined;
  const isDistinct =
    (role === 'member' || role === 'admin') &&
    skeletons.length > 0 &&
    !LIKE_WHOLE_ROOM.test(state.table(Profiles).of(key).name) &&
    skeletons.every((one) => bySkeleton.get(one)?.size === 1) &&
    !asNicks.some((one) => state.nicks.hasOtherLike(one, key));
  return { fullName: state.table(Profiles).of(key).name, ambiguous: !isDistinct || undefined };
}

/** The people whose names contain each word of a text, ignoring case and accents. */
export function namedLike(state: ChatState, text: string): ReadonlySet<PersonKey> {
  const words = [...new Set(simplify(text.slice(0, MAX_PROFILE_UNITS)).split(/[ -]/))];
  const found = new Set<PersonKey>();
  for (const [key, { simple }] of state.table(Profiles).customIndex.forms)
    if (words.every((word) => simple.some((name) => name.includes(word)))) found.add(key);
  return found;
}

/**
 * Sets fields of a profile; '' clears a field. A member may also change the profile of an invitee whose unused link
 * they created.
 */
const setProfile = command(
  'set-profile',
  {
    name: optional(text),
    realName: optional(text),
    title: optional(text),
    timeZone: optional(TimeZone),
    who: withDefault(nameOrId, ''),
  },
  ({ application, state, person, actor, author }, { name, realName, title, timeZone, who }): Result => {
    const found = who === '' ? person : findPresent(state, who);
    const isOwn =
      'key' in found &&
      (found.key === person.key ||
        mayManageBot(state, actor, found) ||
        (found.state === 'invited' && state.codeOf(found.key)?.creator === person.key));
    const denied = isOwn ? refuseMuted(state, person.key) : requireAdmin(state, actor, 'change-profiles');
    if (denied) return denied;
    if (!('key' in found)) return found;
    if (found.role === 'anonymous') return refuse('anonymous-profile');
    if ([name, realName, title].some((one = '') => one.length > MAX_PROFILE_UNITS))
      return refuse('profile-too-long', MAX_PROFILE_UNITS);
    if (AT_SIGN.test([name, realName].join())) return refuse('at-sign-in-name');
    // Refuse only a new name that looks like `@channel`. An unchanged one, which an import or an identity provider has
    // set, may stay.
    const before = state.table(Profiles).of(found.key);
    const isRefused = (one: string) => LIKE_WHOLE_ROOM.test(one) && one !== before.name && one !== before.realName;
    if ([name ?? '', realName ?? ''].map(cleanProfileText).some(isRefused)) return refuse('name-like-whole-room');
    const settings = state.table(Settings);
    if (timeZone !== undefined && timeZone !== settings.of(found.key).timeZone) {
      const refusal = refuseTimeZone(state, timeZone, settings.of(found.key).quietHours !== undefined);
      if (refusal) return refusal;
      settings.merge({ key: found.key, timeZone });
    }
    updateProfile(state, found.key, { name, realName, title });
    // The audit room is never erased, so it must not quote the profile.
    if (!isOwn) application.audit(author, `changed the profile of ${found.nick}`);
  },
).publish("set your display name, full name, title or time zone; with `who`, your bot's or, as an admin, anybody's");

/** What clients know about a person. `name` is as the person entered it, and `displayName` as `displayNameOf` shows it. */
export const PROFILE_ROW = {
  nick: text,
  person: count,
  name: text,
  displayName: text,
  realName: optional(text),
  title: text,
  timeZone: text,
  photo: text,
  admin: flag,
  guest: flag,
  mayInvite: flag,
};
/** The row of the query for one profile, which adds the status. Lists of profiles leave that out, because a status may be long. */
const WHOLE_ROW = { ...PROFILE_ROW, status: optional(text), statusUntil: optional(count), removed: optional(flag) };
export type Profile = ValuesOf<typeof WHOLE_ROW>;

export function profileRow(state: ChatState, person: Person): Profile {
  const { key, nick, number, role } = person;
  const profiles = state.table(Profiles);
  const { name, realName, title, photo } = profiles.of(key);
  const { timeZone } = state.table(Settings).of(key);
  return {
    nick,
    person: number,
    name,
    displayName: displayNameOf(nick, fullNameOf(state, person)),
    realName: (realName !== name && realName) || undefined,
    title,
    timeZone,
    photo,
    admin: state.isAdmin(key),
    guest: role === 'guest',
    mayInvite: mayInvite(state, person),
  };
}

export function formatProfile({ name, realName, title, timeZone, status }: Profile): string {
  return (
    [name, realName, title, timeZone, status && `status: ${status}`].filter(Boolean).join(' · ') || 'no profile yet'
  );
}

export function formatProfiles(rows: readonly Profile[]): readonly string[] {
  return rows.length === 0 ? ['nobody was found'] : rows.map((row) => `${row.nick}: ${formatProfile(row)}`);
}

const list = query('profiles', {
  summary: "the profiles of some people, of a room's members, or else your own",
  args: { nicks: optional(listOf(Name, MAX_PROFILE_NICKS)), room: optional(text) },
  row: PROFILE_ROW,
  abridged: 'title',
  advice: 'ask for people by their usernames',
  answer: (context, { nicks, room = '' }) => {
    const { state, person, actor } = context;
    const named = nicks?.map((nick) => visiblePerson(state, actor, nick)?.key) ?? [person];
    const keys = room ? readableRoom(context, room)?.members : [...new Set(named)];
    return (
      keys?.flatMap((key = '') => state.people.get(key) ?? []).map((one) => profileRow(state, one)) ?? noSuchRoom(room)
    );
  },
  format: formatProfiles,
});

const single = query('profile', {
  summary: "somebody's profile and status, or no row if there is no such person",
  args: { nick: nameOrId },
  row: WHOLE_ROW,
  scope: ({ state, actor }, { nick }) => {
    const found = visiblePerson(state, actor, nick);
    // Subscribers with the same arguments and scope share one computed result, and keeping it up to date is not charged
    // to anybody's query budget. To bound the number of such results, return a scope for only two ways of naming a
    // person: their numeric ID and their case-folded nick.
    return found && (nick === found.number || nick === fold(found.nick)) ? found.number : undefined;
  },
  answer: ({ state, actor }, { nick }) =>
    [visiblePerson(state, actor, nick) ?? []].flat().map((one) => ({
      ...profileRow(state, one),
      ...(one.away && { status: one.away, statusUntil: one.awayUntil }),
      ...(one.state === 'removed' && { removed: true }),
    })),
  format: formatProfiles,
});

export const profiles = feature({
  commands: [setProfile],
  queries: [list, single],
  tables: [Profiles],
  access: { guests: ['set-profile', 'profiles', 'profile'] },
});
