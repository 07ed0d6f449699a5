/** Formats a push for the web app's service worker (web/worker/push.ts). */
import { eventsOf } from '../../chat/events';
import type { MessageEvent } from '../../client/session/events';
import { eventOf } from '../../client/session/rooms';
import { isOfSafari, noteOf, type PagePush, tagOf } from '../../client/text/notes';
import type { DuePush, EndedCall } from '../../protocol/wire/pushes';
import type { PushMessage } from './sender';

/** The message that a push announces; undefined if the push only dismisses earlier notifications. */
export function lineOf({ line }: DuePush): MessageEvent | undefined {
  const [event] = eventsOf(line).map(eventOf);
  return event?.type === 'message' ? event : undefined;
}

export function pageMessage(push: DuePush): PushMessage {
  const line = lineOf(push);
  const isTold = ({ why }: EndedCall) => (isOfSafari(push.endpoint) ? why === 'deleted' : why !== 'quietly');
  const close = push.ended.filter(isTold).map(tagOf);
  const said: PagePush | undefined = line ? noteOf(line, push.nick) : close.length > 0 ? { close } : undefined;
  return { payload: said ? JSON.stringify(said) : '', ended: push.ended.map(({ position }) => position) };
}
