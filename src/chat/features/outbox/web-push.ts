/**
 * Web Push subscriptions (ADR 46), and when their people were last active. One gateway at a time, the push sender, queues
 * the notifications for new messages and sends the pushes. Which messages notify whom is computed outside the state
 * machine (server/outbox).
 */

import { count, flag, type Of, text, textTo, typed } from '../../../lib/schema';
import type { Application, Request } from '../../rules/application';
import { command, feature, gatewayCommand, query, type Result } from '../../rules/feature';
import { SecurityNotices, securityNoticesOn } from '../../rules/security-notices';
import { isBot } from '../../state/people';
import { conversationKey } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { type PersonKey, SessionId } from '../../values/ids';
import { MAX_CONTACT_METHODS_OF_ONE } from '../../values/limits';
import { PUSH_KEYS } from '../../values/outbox';
import { refuse } from '../../values/refusals';
import {
  Address,
  type ContactMethod,
  Contacts,
  contactMethodsOf,
  isPushForm,
  MAX_CONTACT_METHODS,
  newContactMethod,
  PushSender,
  setContactMethods,
  updateContactMethod,
  updateContactMethods,
} from './contact-methods';
import { NEW_NOTIFICATION, withNotification } from './queue';
import { pushed, pushedUrgent } from './reports-of-format-22';
import { senderOf } from './senders';

/** A person counts as active for this long after interacting with a device. */
export const ACTIVE_MS = 2 * 60_000;

const ENDPOINT = /^https:\/\/[!-~]+$/;
const P256DH = /^B[\w-]{86}$/;
const AUTH = /^[\w-]{22}$/;

/** Removes some of a person's push subscriptions. */
function endPushes(state: ChatState, person: PersonKey, isEnded: (one: ContactMethod) => boolean): undefined {
  return updateContactMethods(state, person, (one) => (isPushForm(one.form) && isEnded(one) ? undefined : one));
}

const SUBSCRIPTION = { endpoint: Address, ...PUSH_KEYS, vapid: textTo(87) };

/**
 * Adds or updates a push subscription. The web app has one per device; IRC clients that share a password have one
 * each. `vapid` is the public key for which the push service created the endpoint.
 */
const subscribe = command('subscribe', SUBSCRIPTION, (request, wanted): Result => {
  const { state, person, actor, credential } = request;
  const { endpoint: address, p256dh, auth, form, vapid } = wanted;
  if (person.role === 'anonymous' || isBot(person)) return refuse('only-members-get-pushes');
  if (!ENDPOINT.test(address) || !P256DH.test(p256dh) || !AUTH.test(auth)) return refuse('bad-subscription');
  if (vapid === '' || vapid !== state.table(PushSender).of().vapid) return refuse('unknown-push-key');
  const device = credential.key;
  const all = contactMethodsOf(state, person.key);
  const before = all.filter((one) => isPushForm(one.form));
  const same = before.find((one) => one.address === address);
  const isReplaced = (one: ContactMethod) => form === 'web' && one.form === 'web' && one.device === device;
  const staying = before.filter((one) => one !== same && !isReplaced(one));
  const evicted = staying.length < MAX_CONTACT_METHODS_OF_ONE ? undefined : evictedBy(request, staying);
  const others = staying.filter((one) => one !== evicted);
  if (others.length === before.length && state.table(Contacts).used >= MAX_CONTACT_METHODS && !state.actsAsAdmin(actor))
    return refuse('too-many-subscriptions', MAX_CONTACT_METHODS);
  const method = { ...(same ?? newContactMethod(state)), device, address, p256dh, auth, form };
  setContactMethods(state, person.key, [...others, method, ...all.filter((one) => !isPushForm(one.form))]);
});

/**
 * Chooses the contact method to evict when a person adds one too many. That is the oldest one of the sending device, or else the oldest one
 * of a device that has no unread security notice. A thief therefore cannot evict the device to which such a notice must be pushed.
 */
function evictedBy({ state, actor, application }: Request, all: readonly ContactMethod[]): ContactMethod | undefined {
  if (!state.isPastFormat(20)) return all[0];
  application.work.chargeScan(actor.person, all.length * state.table(SecurityNotices).count('owner', actor.person));
  const room = conversationKey(actor.person, actor.person);
  const hasNoSecurityNotice = ({ device }: ContactMethod) =>
    securityNoticesOn(state, { ...actor, device }, room).length === 0;
  return all.find(({ device }) => device === actor.device) ?? all.find(hasNoSecurityNotice) ?? all.at(-1);
}

const unsubscribe = command('unsubscribe', { endpoint: Address }, ({ state, person }, one): Result => {
  return endPushes(state, person.key, ({ address }) => address === one.endpoint);
});

/**
 * Makes the gateway the cluster's only sender of push notifications, unless another gateway already is. Also records that the
 * gateway has processed the log up to `position`.
 */
const sendPushes = gatewayCommand(
  'send-pushes',
  { vapid: textTo(87), position: count },
  ({ state }, { vapid, position }, session): Result => {
    if ((senderOf(state, 'web-push') || session) !== session) return refuse('not-push-sender');
    const before = state.table(PushSender).of();
    // If the signing key has changed, remove all push contact methods: a push service accepts only the key for which it
    // created the endpoint.
    if (vapid !== before.vapid)
      for (const { person } of state.table(Contacts).rows()) endPushes(state, person, () => true);
    const reached = Math.max(before.position, Math.min(position, state.position));
    state.table(PushSender).put({ session, vapid, position: reached });
  },
);

const addNotification = gatewayCommand(
  'add-notification',
  NEW_NOTIFICATION,
  ({ state, work }, added, session): Result => {
    if (senderOf(state, 'web-push') !== session) return refuse('not-push-sender');
    work.addOutcomes(added.to.length);
    for (const number of added.to) updateContactMethod(state, number, (one) => withNotification(state, one, added));
  },
);

/** The log entry that says that a person is using this session's device, or has stopped using it if `on` is false. */
export const Active = typed('active', { session: SessionId, on: flag });
export type Active = Of<typeof Active>;

/**
 * Records on which device a person is active. A report that they have stopped using a device is ignored unless that session was recently
 * active. Otherwise a screen that turns off long after its last use would update the time of their last activity.
 */
export function applyActive({ state, work, time: at }: Application, { session, on }: Active): void {
  work.addOutcomes(1);
  const { person = '', device = '' } = state.sessions.get(session) ?? {};
  const active = state.table(Contacts).get(person)?.active;
  const wasHere = active?.on && active.session === session && at - active.at < ACTIVE_MS;
  if (active && (on || wasHere)) state.table(Contacts).merge({ person, active: { session, device, at, on } });
}

const ownPush = query('push', {
  summary: 'the VAPID key, and whether this device gets pushes; no row if no gateway has ever sent any',
  row: { vapid: text, subscribed: flag },
  answer: ({ state, person, actor: { device } }) => {
    const { vapid } = state.table(PushSender).of();
    const subscribed = contactMethodsOf(state, person).some((one) => one.device === device);
    return vapid === '' ? [] : [{ vapid, subscribed }];
  },
  format: ([row]) => [`this device gets ${row?.subscribed ? '' : 'no '}push notifications`],
});

export const webPush = feature({
  commands: [subscribe, unsubscribe, sendPushes, addNotification, pushed, pushedUrgent],
  queries: [ownPush],
  tables: [Contacts, PushSender],
  triggers: {
    deviceLockedOut: (state, key, device) => endPushes(state, key, (one) => one.device === device),
  },
  access: { guests: ['subscribe', 'unsubscribe', 'push'] },
});
