/** The commands that manage groups of people, such as `@oncall` (ADR 80). chat/notify.ts notifies the members of a mentioned group. */

import {
  count,
  countFrom,
  flag,
  listOf,
  nameOrId,
  nested,
  oneOf,
  optional,
  text,
  withDefault,
} from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { command, feature, listed, query, type Result } from '../../rules/feature';
import { findPresent, refuseNick } from '../../rules/nicks';
import { mayManageGroup, refuseOnCall, senderName, withFallbacks } from '../../rules/paging-rights';
import { requireAdmin } from '../../rules/preconditions';
import { maySeeGroups } from '../../rules/visibility';
import { AlertGroups } from '../../state/alerts';
import { isBot, type Person } from '../../state/people';
import { presentAndFutureMembers, Schedules, scheduleOf } from '../../state/schedules';
import type { ChatState } from '../../state/state';
import { groupNamed, groupNumbered, type UserGroup, UserGroups } from '../../state/user-groups';
import { Name, type PersonRef } from '../../values/ids';
import {
  DEFAULT_FALLBACK_MINUTES,
  MAX_FALLBACK_MINUTES,
  MAX_IN_USER_GROUP,
  MAX_USER_GROUP_MANAGERS,
  MAX_USER_GROUPS,
} from '../../values/limits';
import { WHOLE_ROOM_NAME } from '../../values/mentions';
import { nickName } from '../../values/names';
import { type Refusal, refuse } from '../../values/refusals';
import { type AdminResult, adminCommand } from '../rooms/moderation';
import { tellOfWindows } from './handovers';

/** How many members of a group the audit log names. */
const MAX_AUDITED_NAMES = 16;

/** The sender of a command or a query. */
export type Asker = Pick<Request, 'state' | 'actor'>;

export const withoutAt = (name: string) => name.replace(/^@/, '');

/**
 * Whether a person may be in a group. An invitee may, even before joining. An anonymous user may not, because anybody
 * can take their name later.
 */
export const mayBeMember = (person: Person) => person.role !== 'anonymous' && !isBot(person);
export const mayBeManager = ({ role }: Person) => role === 'admin' || role === 'member' || role === 'bot';

function findGroup(state: ChatState, name: string): UserGroup | Refusal {
  return groupNamed(state, withoutAt(name)) ?? refuse('no-such-group', withoutAt(name));
}

/** Finds a group that the sender may manage. If it does not exist and they may create it, returns a new one with the number 0. */
export function groupToManage({ state, actor }: Asker, written: string): UserGroup | Refusal {
  const name = withoutAt(written);
  const known = maySeeGroups(state, actor) ? groupNamed(state, name) : undefined;
  if (known) return mayManageGroup(state, actor, known) ? known : refuse('only-group-managers', known.name);
  const refusal = requireAdmin(state, actor, 'create-groups');
  if (refusal) return refusal;
  if (state.table(UserGroups).size >= MAX_USER_GROUPS) return refuse('too-many-groups', MAX_USER_GROUPS);
  if (WHOLE_ROOM_NAME.test(name)) return refuse('name-for-whole-room', name);
  const shown = nickName(name, state.limits) as string;
  return refuseNick(state, name, '') ?? { number: 0, name: shown, members: [], managers: [], fallback: undefined };
}

/**
 * Looks up these people, without duplicates. Returns a refusal for the first who does not exist, or whom `refuseOne`
 * refuses.
 */
function findAll(
  { state, actor }: Asker,
  nicks: readonly PersonRef[],
  refuseOne: (person: Person) => Result,
): readonly Person[] | Refusal {
  const people = new Set<Person>();
  for (const nick of nicks) {
    const found = findPresent(state, typeof nick === 'string' ? withoutAt(nick) : nick, actor);
    if ('code' in found) return found;
    const refusal = refuseOne(found);
    if (refusal) return refusal;
    people.add(found);
  }
  return [...people];
}

export function findMembers(asker: Asker, nicks: readonly PersonRef[]): readonly Person[] | Refusal {
  return findAll(asker, nicks, (one) => (mayBeMember(one) ? undefined : refuse('not-for-groups', one.nick)));
}

export function formatNames(people: readonly Person[]): string {
  const more = people.length > MAX_AUDITED_NAMES ? ` and ${people.length - MAX_AUDITED_NAMES} more` : '';
  const named = people.slice(0, MAX_AUDITED_NAMES).map(({ nick }) => nick);
  return `${named.join(', ') || 'nobody'}${more}`;
}

const setGroup = command(
  'set-group',
  { group: Name, nicks: listOf(nameOrId, MAX_IN_USER_GROUP), change: optional(oneOf(['add', 'remove'])) },
  (request, { group: name, nicks, change }): Result => {
    const { application, state, actor, author } = request;
    const known = maySeeGroups(state, actor) ? groupNamed(state, withoutAt(name)) : undefined;
    if (!known && change === 'remove') return refuse('no-such-group', withoutAt(name));
    const group = groupToManage(request, name);
    if ('code' in group) return group;
    if (scheduleOf(state, group)) return refuse('group-has-schedule', group.name);
    application.work.chargeScan(actor.person, nicks.length);
    const named = findMembers(request, nicks);
    if ('code' in named) return named;
    const kept = change ? group.members.flatMap((one) => state.personNumbered(one) ?? []) : [];
    application.work.chargeScan(actor.person, kept.length);
    const people = change === 'remove' ? kept.filter((one) => !named.includes(one)) : [...new Set([...kept, ...named])];
    if (people.length > MAX_IN_USER_GROUP) return refuse('group-full', MAX_IN_USER_GROUP);
    const members = people.map(({ number }) => number);
    // Do nothing if the members are unchanged. A script that follows an on-call schedule may send this every minute,
    // which must not fill the audit log.
    if (known?.members.length === members.length && members.every((one) => known.members.includes(one))) return;
    const added = members.filter((one) => !group.members.includes(one));
    const refusal = known && refuseOnCall(state, known.number, added);
    if (refusal) return refusal;
    state.table(UserGroups).put({ ...group, number: known?.number ?? state.newNumber(), members });
    application.audit(author, `set the members of @${group.name} to ${formatNames(people)}`);
    tellOfWindows(
      request,
      group,
      people.filter(({ number }) => added.includes(number)),
    );
  },
).publish(
  'replace the members of a group, or with `change` add or remove some; for admins and its managers. An admin also creates a group this way',
);

const setManagers = adminCommand(
  'set-group-managers',
  { group: Name, nicks: listOf(nameOrId, MAX_USER_GROUP_MANAGERS) },
  (request, { group: name, nicks }): AdminResult => {
    const group = findGroup(request.state, name);
    if ('code' in group) return group;
    request.application.work.chargeScan(request.actor.person, nicks.length);
    const people = findAll(request, nicks, (one) =>
      mayBeManager(one) ? undefined : refuse('not-a-manager', one.nick),
    );
    if ('code' in people) return people;
    request.state.table(UserGroups).put({ ...group, managers: people.map(({ number }) => number) });
    return `allowed ${formatNames(people)} to set the members of @${group.name}`;
  },
).publish('replace the people and bots who may set the members of a group; for admins');

const setFallback = adminCommand(
  'set-group-fallback',
  {
    group: Name,
    fallback: withDefault(Name, ''),
    afterMinutes: withDefault(countFrom(1, MAX_FALLBACK_MINUTES), DEFAULT_FALLBACK_MINUTES),
  },
  ({ state }, { group: name, fallback: other, afterMinutes }): AdminResult => {
    const group = findGroup(state, name);
    if ('code' in group) return group;
    const next = other === '' ? undefined : findGroup(state, other);
    if (next && 'code' in next) return next;
    if (next === group) return refuse('own-fallback');
    const added = withFallbacks(state, next).flatMap((one) =>
      one === group ? [] : presentAndFutureMembers(state, one),
    );
    const refusal = refuseOnCall(state, group.number, added);
    if (refusal) return refusal;
    state.table(UserGroups).put({ ...group, fallback: next && { group: next.number, afterMinutes } });
    if (!next) return `removed the fallback of @${group.name}`;
    return `made @${next.name} the fallback of @${group.name}, after ${afterMinutes} min`;
  },
).publish('choose the group that is paged too if nobody acknowledges an urgent message in time; for admins');

const removeGroup = adminCommand('remove-group', { group: Name }, ({ state }, { group: name }): AdminResult => {
  const groups = state.table(UserGroups);
  const group = findGroup(state, name);
  if ('code' in group) return group;
  const dependent = groups.rows().find(({ fallback }) => fallback?.group === group.number);
  if (dependent) return refuse('group-is-fallback', group.name, dependent.name);
  const rules = state.table(AlertGroups).rows();
  const [rule] = rules.filter((one) => one.group === group.number).sort((a, b) => a.author - b.author);
  if (rule) return refuse('group-gets-alerts', group.name, senderName(state, rule.author));
  groups.delete(UserGroups.key(group));
  state.table(Schedules).delete(UserGroups.key(group));
  return `removed the group @${group.name}`;
}).publish('remove a group, which frees its name; for admins');

const Listed = listOf(nested({ person: count, nick: text }));

const list = query('groups', {
  summary: 'the groups by name, with their members, managers and fallback; or the one with a name or a number',
  args: { group: optional(nameOrId) },
  row: {
    id: count,
    name: text,
    members: Listed,
    managers: Listed,
    fallback: optional(nested({ name: text, afterMinutes: count })),
    mayManage: flag,
  },
  advice: 'give the name of a group',
  answer: ({ state, actor }, { group: which }) => {
    if (!maySeeGroups(state, actor)) return [];
    const one = typeof which === 'string' ? groupNamed(state, withoutAt(which)) : groupNumbered(state, which ?? 0);
    const groups = which === undefined ? state.table(UserGroups).rows() : [one ?? []].flat();
    const named = (person: number) => ({ person, nick: state.personNumbered(person)?.nick ?? '' });
    return groups
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map((group) => {
        const { number: id, name, members, managers, fallback } = group;
        const next = fallback && groupNumbered(state, fallback.group);
        return {
          ...{ id, name, members: members.map(named), managers: managers.map(named) },
          fallback: next && { name: next.name, afterMinutes: fallback.afterMinutes },
          mayManage: mayManageGroup(state, actor, group),
        };
      });
  },
  format: (rows) =>
    listed('groups', rows, ({ name, members, managers, fallback }) => [
      `@${name}: ${members.map(({ nick }) => nick).join(', ') || 'nobody'}`,
      ...(fallback ? [`  after ${fallback.afterMinutes} min, urgent messages also go to @${fallback.name}`] : []),
      ...(managers.length > 0 ? [`  managed by ${managers.map(({ nick }) => nick).join(', ')}`] : []),
    ]),
});

function leaveGroups(state: ChatState, { number }: Person): void {
  const groups = state.table(UserGroups);
  const stays = (person: number) => person !== number;
  for (const group of groups.find('person', number))
    groups.put({ ...group, members: group.members.filter(stays), managers: group.managers.filter(stays) });
}

export const userGroups = feature({
  commands: [setGroup, setManagers, setFallback, removeGroup],
  queries: [list],
  tables: [UserGroups],
  triggers: { personRemoved: leaveGroups, personForgotten: leaveGroups },
  access: { guests: ['groups'] },
});
