/**
 * A security notice tells a person that a new credential can access their account, or that something else sensitive was
 * done with it (ADR 70). Read markers are shared by all of a person's devices, so a thief could hide a notice by
 * reading it. A notice therefore stays unread on the person's older credentials, whatever the marker says, until one of
 * them dismisses it.
 */

import { count, listOf, type Of, oneOf, optional, record } from '../../lib/schema';
import { type Credential, Credentials, MAX_DEVICES, MAX_DEVICES_EVER } from '../state/credentials';
import { conversationKey } from '../state/rooms';
import type { ChatState } from '../state/state';
import { type MessageId, table } from '../state/table';
import type { Actor } from '../values/actor';
import { PersonKey } from '../values/ids';
import type { Request } from './application';

/**
 * What causes a security notice other than a new credential: a change of the e-mail address or a pager, an export of a person's
 * data, or a sign-out that leaves a working credential behind.
 */
const Action = record({ kind: oneOf(['mail', 'export', 'sign-out', 'pager']), credential: count });
export type Action = Of<typeof Action>;

const SecurityNotice = record({
  /** The ID of the new credential. A notice about an action takes an unused ID from the same sequence. */
  id: count,
  owner: PersonKey,
  /** The index of the notice's message in the owner's conversation with themselves. */
  index: count,
  /** The IDs of the credentials that have read the notice, but are not trusted to dismiss it for the others. */
  seenBy: listOf(count, MAX_DEVICES),
  action: optional(Action),
});
type SecurityNotice = Of<typeof SecurityNotice>;

/** The security notices that nobody has dismissed. */
export const SecurityNotices = table('alarms', {
  row: SecurityNotice,
  key: ({ id }) => String(id),
  indexes: { owner: ({ owner }) => owner },
  bounds: (limits) => ({ rows: limits.people * (MAX_DEVICES_EVER + 4) }),
  deleteOn: { personRemoved: ['owner'], personForgotten: ['owner'] },
  firstFormat: 21,
});

/**
 * Whether a security notice is unread on a credential. That applies only to credentials that are older than the notice,
 * and did not cause it.
 */
export function isUnreadOn(state: ChatState, { id }: Credential, notice: SecurityNotice): boolean {
  return id < notice.id && !notice.seenBy.includes(id) && id !== makerOf(state, notice).id;
}

/** The security notices in this room that are unread on the actor's credential. */
export function securityNoticesOn(
  state: ChatState,
  { person, device }: Actor,
  room: string,
): readonly SecurityNotice[] {
  const own = room === conversationKey(person, person) && state.credentialWithKey(device);
  const all = own ? state.table(SecurityNotices).find('owner', person) : [];
  return all.filter((notice) => own && isUnreadOn(state, own, notice));
}

export function isSecurityNoticeOn(state: ChatState, actor: Actor, { room, index }: MessageId): boolean {
  return securityNoticesOn(state, actor, room).some((notice) => notice.index === index);
}

/**
 * Marks the security notices up to `marker` as read on the sender's credential. A notice is dismissed on all of the
 * person's credentials only if it is read on a device, and was also caused by a device. Tokens, passwords, passkeys and
 * codes are not trusted in either role, because a thief could have found any of them on one stolen device.
 * @param isRead false if the notice was only delivered to an IRC client, and perhaps not read
 */
export function acknowledgeSecurityNotices(
  { state, actor, application }: Request,
  marker: MessageId,
  isRead: boolean,
): void {
  const notices = state.table(SecurityNotices);
  const own = state.credentialWithKey(actor.device);
  if (!own || marker.room !== conversationKey(actor.person, actor.person)) return;
  application.work.chargeScan(actor.person, notices.count('owner', actor.person));
  const mayDismiss = isRead && own.kind === 'device' && own.scope === 'full';
  for (const notice of securityNoticesOn(state, actor, marker.room).filter(({ index }) => index <= marker.index)) {
    if (mayDismiss && makerOf(state, notice).kind === 'device') notices.delete(String(notice.id));
    else notices.put({ ...notice, seenBy: [...notice.seenBy, own.id].slice(-MAX_DEVICES) });
  }
}

function makerOf(state: ChatState, { id, action }: SecurityNotice): Credential {
  const credentials = state.table(Credentials);
  return credentials.of(String(action?.credential ?? credentials.of(String(id)).parent));
}
