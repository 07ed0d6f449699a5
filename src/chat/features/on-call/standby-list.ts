/** Builds the list from which a gateway pages while it reaches no majority (ADR 104). It follows the coverage of the trusted webhooks. */

import { sha256 } from '#crypto';
import { getOrInsert } from '../../../lib/multimap';
import { text } from '../../../lib/schema';
import { query } from '../../rules/feature';
import { pagingRoomsOf, thresholdOf, trustedGroupOf } from '../../rules/paging-rights';
import { isLockedOut } from '../../rules/visibility';
import { AlertGroups, Alerts } from '../../state/alerts';
import { Heartbeats } from '../../state/heartbeats';
import { type Owner, PagingSettings, TrackedAlerts, toWallTime } from '../../state/paging';
import type { Person } from '../../state/people';
import type { Room } from '../../state/rooms';
import { peopleIn, Schedules, scheduleOf } from '../../state/schedules';
import type { ChatState } from '../../state/state';
import { type UserGroup, UserGroups } from '../../state/user-groups';
import type { Threshold } from '../../values/alerts';
import { VERSION_0_6 } from '../../values/cluster';
import { lookupIdOf } from '../../values/codes';
import { DAY_MS, MAX_PAGED } from '../../values/limits';
import { STANDBY_LIST, type StandbyLevel, type StandbyPerson, type StandbyWebhook } from '../../values/standby';
import { channelOf, isPushForm } from '../outbox/contact-methods';
import { MailService, MailSettings } from '../outbox/mail-state';
import { confirmedMethodsOf, Pagers } from '../outbox/pager-state';
import { Settings } from '../settings/settings';
import { isPaged, levelsOf, type Recipient, reachesSomebody, recipientIn } from './coverage';
import { ownedUntil } from './ownership';
import { availabilityIn, type Shift, shiftsOf, takeovers } from './shifts';

/** These bounds keep the list within one answer. An owned alert that is left out pages again, which is the safe side. */
const MAX_ON_CALL = 2 * MAX_PAGED;
const MAX_OWNED_OF_ALL = 1000;
const MAX_SHIFTS = 16;
/** A gateway pages only the admins once its list is a day old, so it needs no later shifts. */
const SHIFTS_AHEAD_MS = 2 * DAY_MS;

/** A failing contact method is listed too, because it may work again during the outage. */
function personOf(state: ChatState, { key, number, nick }: Person): StandbyPerson {
  const usable = confirmedMethodsOf(state, key).filter(({ device }) => !state.credentialWithKey(device)?.isUnconfirmed);
  const methods = usable.map((method) => {
    const { number: id, address, p256dh, auth, form } = method;
    return { id, channel: channelOf(method), address, keys: isPushForm(form) ? { p256dh, auth, form } : undefined };
  });
  return { person: number, nick, timeZone: state.table(Settings).of(key).timeZone, methods };
}

function snoozedUntil(state: ChatState, author: number): number {
  const { snooze } = state.table(PagingSettings).of(String(author));
  return snooze ? toWallTime(state, snooze.until) : 0;
}

const numbersOfPaged = (recipients: readonly Recipient[]) =>
  recipients.filter(isPaged).map(({ person }) => person.number);

/**
 * The next changes of a group's member. The state's time stands still in a quiet chat, but not beyond the schedule's `dueAt`,
 * so they are counted from there.
 */
function comingShifts(state: ChatState, group: UserGroup): readonly Shift[] | undefined {
  const schedule = scheduleOf(state, group);
  if (!schedule) return undefined;
  const until = Math.max(state.time, schedule.dueAt) + SHIFTS_AHEAD_MS;
  return takeovers(shiftsOf(schedule, availabilityIn(state), until)).slice(0, MAX_SHIFTS);
}

/** Works out whom the senders of one list page. Each gateway asks every second, so what they share is computed only once. */
class Routes {
  private readonly shiftsByGroup = new Map<UserGroup, readonly Shift[] | undefined>();
  private readonly byGroupAndRoom = new Map<string, { levels: readonly StandbyLevel[]; isCovered: boolean }>();

  constructor(private readonly state: ChatState) {}

  /** The groups that a trusted sender pages, and whether a page would reach somebody in them. */
  of(author: number) {
    const [room] = pagingRoomsOf(this.state, author);
    const first = trustedGroupOf(this.state, author);
    if (!room || !first) return { room, levels: [], isCovered: false };
    return { room, ...getOrInsert(this.byGroupAndRoom, `${first.number} ${room.key}`, () => this.from(first, room)) };
  }

  private from(first: UserGroup, room: Room) {
    const { state } = this;
    const groups = levelsOf(state, first, room, true);
    const levels = groups.map(({ group, afterMs, recipients }): StandbyLevel => {
      const coming = getOrInsert(this.shiftsByGroup, group, () => comingShifts(state, group));
      const shifts = coming?.map(({ from, person }) => ({
        from,
        people: numbersOfPaged([recipientIn(state, state.personNumbered(person) as Person, room, true)]),
      }));
      return { afterMs, people: numbersOfPaged(recipients), shifts };
    });
    return { levels, isCovered: groups.some(reachesSomebody) };
  }
}

/** Lists some of a sender's firing alerts that have an owner. It reads no others, because a storm leaves thousands. */
function ownedAlerts(state: ChatState, author: number, max: number): StandbyWebhook['owned'] {
  const tracked = state.table(TrackedAlerts);
  const keys: string[] = [];
  for (const key of tracked.keys('firingWithOwner', author)) {
    if (keys.length === max) break;
    keys.push(key);
  }
  return keys.sort().map((key) => {
    const alert = tracked.of(key);
    const owner = alert.owner as Owner;
    const reported = alert.alwaysPages && !owner.snoozedUntil ? state.table(Alerts).get(key) : undefined;
    const until = toWallTime(state, ownedUntil(state, owner, alert));
    return { key: alert.key, severity: owner.severity, until, reportedAt: reported?.lastAt };
  });
}

function webhooksOf(state: ChatState, routes: Routes, admins: readonly Person[]): readonly StandbyWebhook[] {
  const rules = state.table(AlertGroups).rows();
  const trusted = rules.filter(
    ({ author }) => author > 0 && trustedGroupOf(state, author) && !isLockedOut(state, author),
  );
  return trusted.flatMap(({ author }) => {
    const threshold = thresholdOf(state, author) as Threshold;
    const { key, nick } = state.personNumbered(author) as Person;
    const { room, levels, isCovered } = routes.of(author);
    if (!room) return [];
    const standIns = isCovered ? [] : admins;
    return {
      ...{ author, nick, threshold, snoozedUntil: snoozedUntil(state, author) },
      hasHeartbeat: state.table(Heartbeats).has(key) || undefined,
      secretIds: state
        .credentialsOf(key)
        .flatMap((one) => (state.isUsable(one) && one.hash ? lookupIdOf(one.hash) : [])),
      levels: [...levels, { afterMs: 0, people: standIns.map(({ number }) => number) }],
      mayShowTitles: !room.options.includes('invite-only') || standIns.every(({ rooms }) => rooms.has(room.key)),
      owned: ownedAlerts(state, author, Math.floor(MAX_OWNED_OF_ALL / trusted.length)),
    };
  });
}

/** Whether the last round has changed who is paged. A gateway learns of smaller changes when it next asks. */
export function hasNewStandbyList(state: ChatState): boolean {
  const confirmed = state.table(Pagers).changesOf('unconfirmedUntil', 'removedUntil', 'method');
  const addresses = state.table(MailSettings).changesOf('setAt');
  return [
    state.table(AlertGroups).changes,
    state.table(UserGroups).changes,
    state.table(Schedules).changes,
    confirmed,
    addresses,
  ].some(({ length }) => length > 0);
}

export const standbyList = query('standby-list', {
  since: VERSION_0_6,
  summary: 'whom a gateway pages while it reaches no majority; no row if the list still has the digest that is known',
  args: { known: text },
  row: STANDBY_LIST,
  isForGateways: true,
  answer: ({ state }, { known }) => {
    const everyAdmin = [...state.admins].map((key) => state.people.get(key) as Person);
    const admins = everyAdmin.filter(({ number }) => !isLockedOut(state, number)).sort((a, b) => a.number - b.number);
    const routes = new Routes(state);
    const webhooks = webhooksOf(state, routes, admins);
    const ownLevels = routes.of(0).levels;
    const levels = [...ownLevels, ...webhooks.flatMap((one) => one.levels)].sort((a, b) => a.afterMs - b.afterMs);
    const onCall = [
      ...new Set([...levels, ...levels.flatMap(({ shifts = [] }) => shifts)].flatMap(({ people }) => people)),
    ].map((one) => state.personNumbered(one) as Person);
    const reachable = (people: readonly Person[]) =>
      people.map((one) => personOf(state, one)).filter(({ methods }) => methods.length > 0);
    // Somebody who hands over during an outage may have been paged in it, and must be told when it is over.
    const inRotations = state.table(Schedules).rows().flatMap(peopleIn).filter(availabilityIn(state));
    const colleagues = inRotations.sort((a, b) => a - b).map((one) => state.personNumbered(one) as Person);
    const kept = reachable([...new Set([...onCall, ...colleagues.slice(0, MAX_ON_CALL)])]).slice(0, MAX_ON_CALL);
    const otherAdmins = admins.filter(({ number }) => !kept.some(({ person }) => person === number));
    const list = {
      people: [...kept, ...reachable(otherAdmins).slice(0, MAX_PAGED)],
      admins: admins.map(({ number }) => number),
      ...{ webhooks, ownLevels, ownSnoozedUntil: snoozedUntil(state, 0) },
      withTexts: state.table(MailService).of().withTexts,
    };
    const digest = sha256(new TextEncoder().encode(JSON.stringify(list)));
    return digest === known ? [] : [{ ...list, digest }];
  },
  format: () => [],
});
