/**
 * Size limits for every text and list in the replicated state. The fields are taken from the snapshot's schema, so a new field fails the
 * test until it has a limit. The tables of features declare their own limits (`TableDeclaration.bounds`). For each limit,
 * docs/reference/limits.md says whose quota the data counts against, and what frees that quota.
 */

import { Contacts, MAX_CONTACT_METHODS } from '../../../src/chat/features/outbox/contact-methods';
import { Locks, MAX_CLAIMS } from '../../../src/chat/features/programs/locks';
import type { ChatMachine } from '../../../src/chat/machine';
import { ChatFacts, TABLES } from '../../../src/chat/snapshot';
import { maxRoomKeyUnits, Rooms } from '../../../src/chat/state/rooms';
import { type ChatLimits, MAX_CONTACT_METHODS_OF_ONE, MAX_KEYS } from '../../../src/chat/values/limits';
import type { Schema } from '../../../src/lib/schema';

const KEY = 43;

/** The limits, in UTF-16 units or list items. A field whose schema already has a pattern or a small bound needs no entry. */
function boundsOf(limits: ChatLimits): Readonly<Record<string, number>> {
  const name = 2 * limits.nameChars;
  const roomKey = maxRoomKeyUnits(limits);
  return {
    'head.logId': 16,
    'head.chain': 16,
    'head.epochs': 256,
    'head.epochs.id': 8,
    'head.cluster.used': 65_535,
    'people.nick': name,
    'people.away': limits.topicBytes,
    'people.muted.by': name,
    'people.muted.reason': limits.topicBytes,
    'people.inviter': KEY,
    'people.formerNicks': 4,
    'people.formerNicks[]': name,
    'people.formerRooms': limits.roomsPerPerson,
    'people.formerRooms.room': roomKey,
    'people.levels': 512,
    'people.levels.room': roomKey,
    'people.rooms': limits.roomsPerPerson,
    'people.rooms.room': roomKey,
    'people.past': 256,
    'people.past.room': roomKey,
    'markers.read.room': roomKey,
    'markers.delivered.room': roomKey,
    'outsideMentions.item.room': roomKey,
    'locks.claims.room': roomKey,
    'joinLinks.rooms.room': roomKey,
    'rooms.key': roomKey,
    'rooms.name': roomKey,
    'rooms.topic': limits.topicBytes,
    'rooms.founder': KEY,
    'rooms.marks': 64,
    'rooms.moderators': 64,
    'rooms.quiet': 64,
    'rooms.invited': 500,
    'rooms.formerNames.name': name,
    ...Object.fromEntries(
      TABLES.flatMap(({ name, bounds }) =>
        Object.entries({ room: roomKey, ...bounds(limits) }).map(([path, max]) => [`${name}.${path}`, max]),
      ),
    ),
  };
}

/** The texts and lists of a snapshot that have no size limit, here or in their schema. */
export function unboundedFields(limits: ChatLimits): readonly string[] {
  const bounds = boundsOf(limits);
  const fieldsOf = ({ holds }: Schema<unknown>, path: string): readonly string[] => {
    if (holds.kind === 'converted' || holds.kind === 'checked') return fieldsOf(holds.inner, path);
    if (holds.kind === 'text') return holds.pattern || holds.max !== undefined ? [] : [path];
    if (holds.kind === 'record')
      return Object.entries(holds.fields).flatMap(([name, one]) => fieldsOf(one, `${path}.${name}`));
    if (holds.kind !== 'list') return [];
    return [...(holds.max > MAX_KEYS ? [path] : []), ...fieldsOf(holds.item, itemPath(holds.item, path))];
  };
  const all = [{ name: 'head', row: ChatFacts }, ...TABLES].flatMap(({ name, row }) => fieldsOf(row, name));
  return all.filter((path) => bounds[path] === undefined);
}

/** One line for each part of the state that exceeds its limit. */
export function beyondBounds(state: ChatMachine): readonly string[] {
  const bounds = boundsOf(state.limits);
  const found = new Set<string>();
  const check = (what: string, size: number, max = bounds[what] ?? size) => {
    if (size > max) found.add(`${what}: ${size}, at most ${max}`);
  };
  const visit = ({ holds }: Schema<unknown>, row: readonly unknown[], at: number, path: string): void => {
    if (holds.kind === 'converted' || holds.kind === 'checked') visit(holds.inner, row, at, path);
    else if (holds.kind === 'text') check(path, (row[at] as string).length, bounds[path] ?? holds.max);
    else if (holds.kind === 'list') check(path, visitAll(holds.item, row[at] as unknown[], itemPath(holds.item, path)));
    else if (holds.kind === 'record') {
      let place = at;
      for (const [name, field] of Object.entries(holds.fields)) {
        if (place < row.length) visit(field, row, place, `${path}.${name}`);
        place += field.width;
      }
    }
  };
  const visitAll = (item: Schema<unknown>, row: readonly unknown[], path: string): number => {
    for (let at = 0; at < row.length; at += item.width) visit(item, row, at, path);
    return row.length / item.width;
  };
  const walk = state.beginSnapshot();
  for (let chunk = walk.next(1000); chunk; chunk = walk.next(1000)) {
    const [number, kind, row] = chunk as [number, string, unknown[]];
    const list = TABLES.find(({ name }) => name === kind);
    if (number === 0) visit(ChatFacts, row, 0, 'head');
    else if (list) visitAll(list.row, row, kind);
  }
  for (const { declaration, size } of state.tables) check(`${declaration.name}.rows`, size);
  const { limits } = state;
  for (const { key } of state.people.values()) {
    if (state.isUnlimited(key)) continue;
    const sessions = state.sessionsOf(key);
    const sum = (sizes: readonly number[]) => sizes.reduce((all, size) => all + size, 0);
    check('sessions of a person', sessions.length, limits.sessionsPerPerson);
    // Stored command results may reach twice `outcomesPerPerson`. A session that holds no more than its equal share of that limit is never
    // checked, so such sessions can together add the limit once more to what the larger sessions hold.
    check('outcomes of a person', sum(sessions.map(({ outcomes }) => outcomes.size)), 2 * limits.outcomesPerPerson);
    check('rooms that a person has founded', state.table(Rooms).usedBy(key), limits.foundedPerPerson);
    const claims = state
      .table(Locks)
      .find('person', key)
      .flatMap((lock) => lock.claims.filter(({ owner }) => owner === key));
    check('claims of a person and their bots', claims.length, MAX_CLAIMS);
  }
  check(
    'subscriptions',
    state.table(Contacts).used,
    MAX_CONTACT_METHODS + MAX_CONTACT_METHODS_OF_ONE * state.admins.size,
  );
  return [...found];
}

function itemPath({ holds }: Schema<unknown>, path: string): string {
  return holds.kind === 'text' ? `${path}[]` : path;
}
