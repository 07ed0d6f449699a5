/** Alarms about new ways into an account (ADR 70). Read markers are shared by all devices, so an alarm overrides them on some. */

import { count, record } from '../../lib/schema';
import { PersonKey } from '../ids';
import { VERSION_0_5 } from '../log/cluster';
import { conversationKey } from '../rooms/rooms';
import type { ChatState } from '../state/state';
import { type MessageId, table } from '../state/table';
import { type Credential, Credentials, MAX_DEVICES_EVER } from './credential-table';
import type { Actor } from './scopes';

/** The alarms that nobody has dismissed. `id` is the new credential's. `index`: the notice in its owner's conversation with themselves. */
export const Alarms = table('alarms', {
  row: record({ id: count, owner: PersonKey, index: count }),
  key: ({ id }) => String(id),
  indexes: { owner: ({ owner }) => owner },
  bounds: (limits) => ({ rows: limits.people * MAX_DEVICES_EVER }),
  deleteOn: { personRemoved: ['owner'], personForgotten: ['owner'] },
  since: VERSION_0_5,
});

/**
 * Whether `row` gets the alarm about `added`, and may dismiss it. A thief controls the credential that made `added`, and may find
 * the tokens and passwords of that credential on the same machine.
 */
export function getsAlarm(row: Credential, added: Credential): boolean {
  const isIndependent = row.id !== added.parent && (row.kind === 'device' || row.parent !== added.parent);
  return row.scope === 'full' && row.id < added.id && isIndependent;
}

/** The alarms that an actor's credential has in the room with this key. */
export function alarmsOn(state: ChatState, { person, device }: Actor, room: string) {
  const own = room === conversationKey(person, person) && state.credentialWithKey(device);
  const all = own ? state.table(Alarms).find('owner', person) : [];
  return all.filter(({ id }) => own && getsAlarm(own, state.table(Credentials).of(String(id))));
}

export function isAlarmOn(state: ChatState, actor: Actor, { room, index }: MessageId): boolean {
  return alarmsOn(state, actor, room).some((alarm) => alarm.index === index);
}
