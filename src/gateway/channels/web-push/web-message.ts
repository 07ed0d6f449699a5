/** Formats a push for the web app's service worker (web/worker/push.ts). */

import { eventsOf } from '../../../chat/values/events';
import type { MessageEvent } from '../../../client/session/events';
import { eventOf } from '../../../client/session/log-events';
import { isSafariEndpoint, noteOf, tagOf, type WebAppPush } from '../../../client/text/notifications';
import type { EndedNotification } from '../../../protocol/wire/outbox';
import type { Notification } from '../channel';

/** The content of one push to a device. */
export interface PushMessage {
  /** The push payload; '' if nothing needs to be sent. */
  readonly payload: string;
  /** The log positions of the notifications that this push dismisses. */
  readonly ended: readonly number[];
}

/** The message that a push announces; undefined if the push only dismisses earlier notifications. */
export function messageOf({ messages }: Notification): MessageEvent | undefined {
  const [event] = eventsOf(messages).map(eventOf);
  return event?.type === 'message' ? event : undefined;
}

export function webMessage(push: Notification): PushMessage {
  const message = messageOf(push);
  const needsDismissal = ({ why }: EndedNotification) =>
    isSafariEndpoint(push.address) ? why === 'deleted' : why !== 'quietly';
  const close = push.ended.filter(needsDismissal).map(tagOf);
  const content: WebAppPush | undefined = message
    ? noteOf(message, push.nick, push.kind === 'reminder')
    : close.length > 0
      ? { close }
      : undefined;
  return { payload: content ? JSON.stringify(content) : '', ended: push.ended.map(({ position }) => position) };
}
