/**
 * Groups of people, such as `@oncall` (ADR 80). A mention can name a group or a person, so group names never clash with
 * usernames, nor group IDs with those of people.
 */

import { count, countFrom, listOf, type Of, optional, record, text } from '../../lib/schema';
import { MAX_FALLBACK_MINUTES, MAX_IN_USER_GROUP, MAX_USER_GROUP_MANAGERS, MAX_USER_GROUPS } from '../values/limits';
import { Nicks } from './nick-index';
import { type Tables, table } from './table';

const UserGroup = record({
  number: count,
  name: text,
  /** The numeric IDs of the group's members. */
  members: listOf(count, MAX_IN_USER_GROUP),
  /** The numeric IDs of the people and bots who may change the group's members, in addition to admins. */
  managers: listOf(count, MAX_USER_GROUP_MANAGERS),
  /** The group that is paged too if this one leaves an urgent message unacknowledged for `afterMinutes`. */
  fallback: optional(record({ group: count, afterMinutes: countFrom(1, MAX_FALLBACK_MINUTES) })),
});
export type UserGroup = Of<typeof UserGroup>;

class GroupNames {
  readonly names = new Nicks();

  update(before: UserGroup | undefined, after: UserGroup | undefined): void {
    const holderOf = (group: UserGroup | undefined) => group && { nick: group.name, key: String(group.number) };
    this.names.update(holderOf(before), holderOf(after));
  }
}

export const UserGroups = table('userGroups', {
  row: UserGroup,
  key: ({ number }) => String(number),
  indexes: { person: ({ members, managers }) => [...new Set([...members, ...managers])] },
  customIndex: () => new GroupNames(),
  bounds: (limits) => ({ rows: MAX_USER_GROUPS, name: 2 * limits.nameChars }),
  firstFormat: 21,
});

export function groupNumbered(state: Tables, number: number): UserGroup | undefined {
  return state.table(UserGroups).get(String(number));
}

/** The group with this name, in any case. */
export function groupNamed(state: Tables, name: string): UserGroup | undefined {
  const groups = state.table(UserGroups);
  return groups.size === 0 ? undefined : groups.get(groups.customIndex.names.holderOf(name) ?? '');
}
