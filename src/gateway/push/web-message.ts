/** Formats a push for the web app's service worker (web/worker/push.ts). */

import { eventsOf } from '../../chat/values/events';
import type { MessageEvent } from '../../client/session/events';
import { eventOf } from '../../client/session/log-events';
import { isSafariEndpoint, noteOf, tagOf, type WebAppPush } from '../../client/text/notifications';
import type { DuePush, EndedNotification } from '../../protocol/wire/pushes';
import type { PushMessage } from './sender';

/** The message that a push announces; undefined if the push only dismisses earlier notifications. */
export function messageOf({ message }: DuePush): MessageEvent | undefined {
  const [event] = eventsOf(message).map(eventOf);
  return event?.type === 'message' ? event : undefined;
}

export function webMessage(push: DuePush): PushMessage {
  const message = messageOf(push);
  const needsDismissal = ({ why }: EndedNotification) =>
    isSafariEndpoint(push.endpoint) ? why === 'deleted' : why !== 'quietly';
  const close = push.ended.filter(needsDismissal).map(tagOf);
  const content: WebAppPush | undefined = message
    ? noteOf(message, push.nick, push.isReminder)
    : close.length > 0
      ? { close }
      : undefined;
  return { payload: content ? JSON.stringify(content) : '', ended: push.ended.map(({ position }) => position) };
}
