/** Web Push (ADR 46): devices subscribe, and one gateway sends. What these commands do is in pushes.ts, which clients do not load. */
import { count, flag, listOf, oneOf, text, textTo } from '../../lib/schema';
import { command, feature, internal, query, type Result } from '../feature';

/** The longest address of a push service. */
const MAX_ENDPOINT_UNITS = 1024;
/** How many nicks a subscription may ignore, and the longest of them. */
export const MAX_IGNORED = 64;
export const MAX_IGNORED_UNITS = 64;
/** How many lines a subscription keeps that wait to be pushed, or to be taken off the screen. */
export const MAX_CALLS = 32;
/** How many subscriptions one `add-call` names. That bounds its work. */
export const MAX_CALLED = 256;

/** Where the pushes of a subscription go, and how they are encrypted and written. */
export const DESTINATION = {
  endpoint: textTo(MAX_ENDPOINT_UNITS),
  /** The keys of RFC 8291, in base64url. */
  p256dh: textTo(87),
  auth: textTo(22),
  /** `irc-redact`: for an IRC client that understands REDACT. */
  form: oneOf(['page', 'irc', 'irc-redact']),
};
/** Nicks whose lines are not pushed. */
export const Ignored = listOf(textTo(MAX_IGNORED_UNITS), MAX_IGNORED);

/** A line that calls for somebody. `room`: its key. */
export const CALLED_LINE = { room: textTo(1024), index: count, position: count, time: count };
/** With `isDeleted` the line no longer calls. `to`: the numbers of subscriptions. */
export const NEW_CALL = { ...CALLED_LINE, isDeleted: flag, to: listOf(count, MAX_CALLED) };

/** `vapid`: the public key for which the push service has made the endpoint. */
const subscribe = command(
  'subscribe',
  { ...DESTINATION, vapid: textTo(87), ignored: Ignored },
  (request, wanted): Result => request.state.pushes.subscribe(request, wanted),
);

const unsubscribe = command('unsubscribe', { endpoint: DESTINATION.endpoint }, ({ state, person }, one): Result => {
  state.pushes.end(person.key, ({ endpoint }) => endpoint === one.endpoint);
  return undefined;
});

/** The session of a sender belongs to no person. */
const ofPerson = (): Result => ({ code: 'not-allowed', message: 'only a door sends pushes' });

/** The session is the sender from now on, unless another one is. All calls of the lines up to `position` were added. */
const sendPushes = command('send-pushes', { vapid: textTo(87), position: count }, ofPerson);
const addCall = command('add-call', NEW_CALL, ofPerson);
/** What became of a push. `shown`: the position of its line, or 0. `ended`: the positions of the calls that it has ended. */
const pushed = command(
  'pushed',
  { subscription: count, result: oneOf(['done', 'failed', 'gone']), shown: count, ended: listOf(count, MAX_CALLS) },
  ofPerson,
);

/** One row, if a gateway has ever been the sender. `subscribed`: whether the device that asks is. */
const ownPush = query(
  'push',
  { vapid: text, subscribed: flag },
  {
    answer: ({ state: { pushes }, person, device }) => {
      const { vapid } = pushes.sender;
      const subscribed = pushes.of(person)?.subscriptions.some((one) => one.device === device) ?? false;
      return vapid === '' ? [] : [{ vapid, subscribed }];
    },
    words: ([row]) => [`this device gets ${row?.subscribed ? '' : 'no '}pushes`],
  },
);

export const push = feature({
  commands: [internal(subscribe), internal(unsubscribe), internal(sendPushes), internal(addCall), internal(pushed)],
  queries: [ownPush],
});
