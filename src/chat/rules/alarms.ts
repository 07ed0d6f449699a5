/** Alarms about new ways into an account (ADR 70). Read markers are shared by all devices, so an alarm overrides them on some. */

import { count, listOf, type Of, oneOf, optional, record } from '../../lib/schema';
import { type Credential, Credentials, MAX_DEVICES, MAX_DEVICES_EVER } from '../state/credentials';
import { conversationKey } from '../state/rooms';
import type { ChatState } from '../state/state';
import { type MessageId, table } from '../state/table';
import type { Actor } from '../values/actor';
import { VERSION_0_5 } from '../values/cluster';
import { PersonKey } from '../values/ids';
import type { Request } from './application';

/** What raises an alarm besides a new credential: a change of the e-mail address, an export of a person, and a sign-out that leaves a way in. */
const Action = record({ kind: oneOf(['mail', 'export', 'sign-out']), credential: count });
export type Action = Of<typeof Action>;

const Alarm = record({
  /** The ID of the new credential. An action takes one from the same sequence. */
  id: count,
  owner: PersonKey,
  /** The notice in the owner's conversation with themselves. */
  index: count,
  /** The IDs of the credentials that have read it, but may not dismiss it. */
  seenBy: listOf(count, MAX_DEVICES),
  action: optional(Action),
});
type Alarm = Of<typeof Alarm>;

/** The alarms that nobody has dismissed. */
export const Alarms = table('alarms', {
  row: Alarm,
  key: ({ id }) => String(id),
  indexes: { owner: ({ owner }) => owner },
  bounds: (limits) => ({ rows: limits.people * (MAX_DEVICES_EVER + 3) }),
  deleteOn: { personRemoved: ['owner'], personForgotten: ['owner'] },
  since: VERSION_0_5,
});

/** Whether an alarm is unread on a credential: one that is older than the new credential, and did not make it. */
export function isUnreadOn(state: ChatState, { id }: Credential, alarm: Alarm): boolean {
  return id < alarm.id && !alarm.seenBy.includes(id) && id !== makerOf(state, alarm).id;
}

/** The alarms that an actor's credential has in the room with this key. */
export function alarmsOn(state: ChatState, { person, device }: Actor, room: string): readonly Alarm[] {
  const own = room === conversationKey(person, person) && state.credentialWithKey(device);
  const all = own ? state.table(Alarms).find('owner', person) : [];
  return all.filter((alarm) => own && isUnreadOn(state, own, alarm));
}

export function isAlarmOn(state: ChatState, actor: Actor, { room, index }: MessageId): boolean {
  return alarmsOn(state, actor, room).some((alarm) => alarm.index === index);
}

/**
 * Ends the alarms up to a message on the sender's credential. They end everywhere only if it and the maker are two devices, because
 * a stolen device may hold any token, password, passkey or code.
 * @param isRead false if the message has only been delivered
 */
export function acknowledgeAlarms({ state, actor, application }: Request, marker: MessageId, isRead: boolean): void {
  const [alarms, own] = [state.table(Alarms), state.credentialWithKey(actor.device)];
  if (!own || marker.room !== conversationKey(actor.person, actor.person)) return;
  application.work.chargeScan(actor.person, alarms.count('owner', actor.person));
  const mayDismiss = isRead && own.kind === 'device' && own.scope === 'full';
  for (const alarm of alarmsOn(state, actor, marker.room).filter(({ index }) => index <= marker.index)) {
    if (mayDismiss && makerOf(state, alarm).kind === 'device') alarms.delete(String(alarm.id));
    else alarms.put({ ...alarm, seenBy: [...alarm.seenBy, own.id].slice(-MAX_DEVICES) });
  }
}

function makerOf(state: ChatState, { id, action }: Alarm): Credential {
  const credentials = state.table(Credentials);
  return credentials.of(String(action?.credential ?? credentials.of(String(id)).parent));
}
