/**
 * Profiles: a person's display name, title, photo and time zone (ADR 57). A change emits no event, so the history holds none of
 * it, and erasing a person only has to drop a row.
 */

import { addTo, removeFrom } from '../../lib/multimap';
import {
  count,
  flag,
  listOf,
  type Of,
  optional,
  record,
  text,
  textTo,
  type ValuesOf,
  withDefault,
} from '../../lib/schema';
import { mayManageBot, noSuchRoom, readableRoom, refuseMuted, requireAdmin } from '../access/preconditions';
import { visiblePerson } from '../access/visibility';
import { command, feature, query, type Result } from '../feature';
import { Name, PersonKey } from '../ids';
import { MAX_PROFILE_NICKS } from '../limits';
import { skeletonsOf } from '../names';
import { AT_SIGN, cleanProfileText, MAX_PROFILE_UNITS, simplify, skeletonsOfName } from '../people/display-names';
import { findPresent } from '../people/nicks';
import type { Person } from '../people/people';
import { mayInvite } from '../quotas/allowances';
import { refuse } from '../refusals';
import { KeyedTable } from '../state/keyed-table';
import type { ChatState } from '../state/state';
import type { TableFormat } from '../state/table';
import { Pushes } from './push';
import { refuseTimeZone, Settings, TimeZone } from './settings';

/** A field is '' if it is not set. The time zone is stored in `Settings`, because quiet hours use it too. */
const StoredProfile = record({
  key: PersonKey,
  name: textTo(MAX_PROFILE_UNITS),
  title: textTo(MAX_PROFILE_UNITS),
  photo: textTo(64),
});
type StoredProfile = Of<typeof StoredProfile>;
type ProfileFields = Omit<StoredProfile, 'key'>;
const EMPTY: ProfileFields = { name: '', title: '', photo: '' };

interface NameForms {
  /** For searching. */
  readonly simple: string;
  /** Two names look alike if they share one of these. */
  readonly skeletons: readonly string[];
  /** The skeletons of the nicks that the name looks like. */
  readonly asNicks: readonly string[];
}

export class Profiles extends KeyedTable<StoredProfile> {
  static readonly format: TableFormat<StoredProfile> = {
    name: 'profiles',
    row: StoredProfile,
    check: ({ key }, snapshot) => snapshot.oncePerPerson('profile', key),
  };

  /** The people whose `profileRow` may have changed in the last round. Not part of the replicated state. */
  readonly changed = new Set<PersonKey>();
  // Two indexes of the names. Applying a round must not use them, as they depend on the Unicode version.
  private readonly forms = new Map<PersonKey, NameForms>();
  private readonly bySkeleton = new Map<string, Set<PersonKey>>();

  override restore(rows: readonly StoredProfile[]): void {
    super.restore(rows);
    for (const row of rows) this.index(row.key, row.name);
  }

  of(key: PersonKey): ProfileFields {
    return this.byKey.get(key) ?? EMPTY;
  }

  /** Changes the given fields. It accepts any text, such as an identity provider's: a name is cut off at its first `@`. */
  set(key: PersonKey, change: { readonly [Field in keyof ProfileFields]?: string | undefined }): void {
    const before = this.of(key);
    const name = cleanProfileText((change.name ?? before.name).split(AT_SIGN, 1).join());
    const row = {
      key,
      name,
      title: cleanProfileText(change.title ?? before.title),
      photo: change.photo ?? before.photo,
    };
    if (row.name || row.title || row.photo) this.byKey.set(key, row);
    else this.byKey.delete(key);
    if (name !== before.name) this.index(key, name);
    this.changed.add(key);
    this.state.note(`profile ${JSON.stringify(row)}`);
  }

  /**
   * The name to show for a person; '' if they have none. It ends with the nick, as in `Bob Okafor (@bob)`, if it could be taken for
   * somebody else's name or nick. For non-members it always does, or they could find out who is in the chat by trying names.
   */
  displayNameOf({ key, nick, role }: Person): string {
    const { skeletons, asNicks = [] } = this.forms.get(key) ?? {};
    if (!skeletons) return '';
    const isOwn = (one: string) => this.bySkeleton.get(one)?.size === 1;
    const isDistinct =
      (role === 'member' || role === 'admin') &&
      skeletons.length > 0 &&
      skeletons.every(isOwn) &&
      !asNicks.some((one) => this.state.nicks.hasOtherLike(one, key));
    return this.of(key).name + (isDistinct ? '' : ` (@${nick})`);
  }

  /** The people whose name contains each word of a text, ignoring case and accents. */
  namedLike(text: string): ReadonlySet<PersonKey> {
    const words = [...new Set(simplify(text.slice(0, MAX_PROFILE_UNITS)).split(/[ -]/))];
    const found = new Set<PersonKey>();
    for (const [key, { simple }] of this.forms) if (words.every((word) => simple.includes(word))) found.add(key);
    return found;
  }

  private index(key: PersonKey, name: string): void {
    const [before, spellings] = [this.forms.get(key)?.skeletons ?? [], skeletonsOfName(name)];
    const joinedBy = (separator: string) => spellings.map((words) => words.join(separator));
    const skeletons = joinedBy('');
    for (const one of before) removeFrom(this.bySkeleton, one, key);
    this.touchNamesakes([...before, ...skeletons]);
    for (const one of skeletons) addTo(this.bySkeleton, one, key);
    if (name === '') this.forms.delete(key);
    else this.forms.set(key, { simple: simplify(name), skeletons, asNicks: ['', '-', '_', '.'].flatMap(joinedBy) });
  }

  /** Reports the people who gain or lose their only lookalike. Names that several people share are shown with nicks anyway. */
  private touchNamesakes(skeletons: readonly string[]): void {
    for (const keys of skeletons.map((one) => this.bySkeleton.get(one)))
      if (keys?.size === 1) for (const key of keys) this.changed.add(key);
  }

  onRoundStart(): void {
    if (this.changed.size > 0) this.changed.clear();
  }

  onPersonChanged({ key, nick, formerNicks }: Person): void {
    this.changed.add(key);
    if (this.forms.size > 0)
      this.touchNamesakes([nick, ...formerNicks.slice(-1)].flatMap((one) => skeletonsOf(one.replace(/[_.-]/g, ''))));
  }

  onPersonErased(number: number): void {
    this.onPersonForgotten(this.state.personNumbered(number)?.key ?? '');
  }

  onPersonForgotten(key: PersonKey): void {
    if (this.byKey.has(key)) this.set(key, EMPTY);
    this.changed.add(key);
  }
}

/**
 * Changes the given fields; '' clears one. With `who`, an admin changes anybody's profile, and a member that of their bot, or of
 * an invitee whose unused link they created.
 */
const setProfile = command(
  'set-profile',
  { name: optional(text), title: optional(text), timeZone: optional(TimeZone), who: withDefault(text, '') },
  ({ application, state, person, author }, { name, title, timeZone, who }): Result => {
    const found = who === '' ? person : findPresent(state, who);
    const isOwn =
      'key' in found &&
      (found.key === person.key ||
        mayManageBot(state, person, found) ||
        (found.state === 'invited' && found.codeBy === person.key));
    const denied = isOwn ? refuseMuted(state, person.key) : requireAdmin(state, person.key, 'change-profiles');
    if (denied) return denied;
    if (!('key' in found)) return found;
    if (found.role === 'anonymous') return refuse('anonymous-profile');
    if ([name, title].some((one = '') => one.length > MAX_PROFILE_UNITS))
      return refuse('profile-too-long', MAX_PROFILE_UNITS);
    if (AT_SIGN.test(name ?? '')) return refuse('at-sign-in-name');
    const settings = state.table(Settings);
    if (timeZone !== undefined && timeZone !== settings.of(found.key).timeZone) {
      const refusal = refuseTimeZone(timeZone, settings.of(found.key).quietHours !== undefined);
      if (refusal) return refusal;
      settings.set(found.key, { timeZone });
      state.table(Pushes).touch(found.key);
    }
    state.table(Profiles).set(found.key, { name, title });
    // The audit room is never erased, so it must not quote the profile.
    if (!isOwn) application.audit(author, `changed the profile of ${found.nick}`);
  },
);

/** What clients know about a person. `name` is as the person entered it, and `displayName` as `displayNameOf` shows it. */
export const PROFILE_ROW = {
  nick: text,
  person: count,
  name: text,
  displayName: text,
  title: text,
  timeZone: text,
  photo: text,
  guest: flag,
  mayInvite: flag,
};
export type Profile = ValuesOf<typeof PROFILE_ROW>;

export function profileRow(state: ChatState, person: Person): Profile {
  const [{ key, nick, number, role }, profiles] = [person, state.table(Profiles)];
  const [{ name, title, photo }, { timeZone }] = [profiles.of(key), state.table(Settings).of(key)];
  const displayName = profiles.displayNameOf(person);
  return {
    nick,
    person: number,
    name,
    displayName,
    title,
    timeZone,
    photo,
    guest: role === 'guest',
    mayInvite: mayInvite(state, person),
  };
}

export function formatProfile({ name, title, timeZone }: Profile): string {
  return [name, title, timeZone].filter(Boolean).join(' · ') || 'no profile yet';
}

export function formatProfiles(rows: readonly Profile[]): readonly string[] {
  return rows.length === 0 ? ['nobody was found'] : rows.map((row) => `${row.nick}: ${formatProfile(row)}`);
}

/** After this query, the server also sends the session each profile that changes (server/clients/profile-updates.ts). */
const list = query('profiles', {
  summary: "the profiles of some people, of a room's members, or else your own",
  args: { nicks: optional(listOf(Name, MAX_PROFILE_NICKS)), room: optional(text) },
  row: PROFILE_ROW,
  abridged: 'title',
  advice: 'ask for people by their usernames',
  answer: (context, { nicks, room = '' }) => {
    const { state, person } = context;
    const named = nicks?.map((nick) => visiblePerson(state, person, nick)?.key) ?? [person];
    const keys = room ? readableRoom(context, room)?.members : [...new Set(named)];
    return (
      keys?.flatMap((key = '') => state.people.get(key) ?? []).map((one) => profileRow(state, one)) ?? noSuchRoom(room)
    );
  },
  format: formatProfiles,
});

export const profiles = feature({
  commands: [setProfile],
  queries: [list],
  tables: [Profiles],
});
