/** A push as the service worker of the page reads it (web/worker/push.ts). */
import { eventsOf } from '../../chat/events';
import type { MessageEvent } from '../../client/session/events';
import { eventOf } from '../../client/session/rooms';
import { isOfSafari, noteOf, type PagePush, tagOf } from '../../client/text/notes';
import type { DuePush, EndedCall } from '../../protocol/wire/pushes';
import type { PushMessage } from './sender';

/** undefined: the push is about calls that are over. */
export function messageOf({ message }: DuePush): MessageEvent | undefined {
  const [event] = eventsOf(message).map(eventOf);
  return event?.type === 'message' ? event : undefined;
}

export function pageMessage(push: DuePush): PushMessage {
  const message = messageOf(push);
  const isTold = ({ why }: EndedCall) => (isOfSafari(push.endpoint) ? why === 'deleted' : why !== 'quietly');
  const close = push.ended.filter(isTold).map(tagOf);
  const said: PagePush | undefined = message ? noteOf(message, push.nick) : close.length > 0 ? { close } : undefined;
  return { payload: said ? JSON.stringify(said) : '', ended: push.ended.map(({ position }) => position) };
}
