/** Urgent messages (ADR 81): the state below each one, and the banner for a user who is being called. */

import { useContext } from 'preact/hooks';
import { isOpen } from '../../chat/values/urgency';
import type { MessageEvent } from '../../client/session/events';
import { urgencyText } from '../../client/text/names';
import { sanitizeLine } from '../../client/text/sanitize';
import { currentCall, formatCall } from '../../ui/calls';
import { goToMessage } from '../../ui/goto';
import type { DisplayedMessage } from '../../ui/room-model';
import type { Chat } from '../core/chat';
import { Icon } from '../core/icon';
import { Profiles } from './avatar';

/** A key that types nothing on any keyboard, so that nobody acknowledges by accident while writing. */
export const ACKNOWLEDGE_KEY = 'F2';

type Message = Pick<MessageEvent, 'room' | 'index'>;

export function acknowledge(chat: Chat, { room, index }: Message): void {
  chat.post({ type: 'acknowledge', room, index });
}

/** The state in words. @param props.which the message to acknowledge; undefined until it is posted */
export function UrgentState({
  chat,
  message,
  which,
}: {
  chat: Chat;
  message: DisplayedMessage;
  which?: Message | undefined;
}) {
  const text = urgencyText(useContext(Profiles), message, chat.model.time);
  if (text === '' || message.deleted) return null;
  const { urgency } = message;
  return (
    <div class="urgency" data-state={urgency?.state}>
      <p>
        <Icon name={urgency?.state === 'acknowledged' || urgency?.state === 'resolved' ? 'check' : 'alert'} />
        <bdi>{sanitizeLine(text)}</bdi>
      </p>
      {which && isOpen(urgency) && (
        <button
          type="button"
          class={message.author === chat.model.person ? undefined : 'primary danger'}
          onClick={() => acknowledge(chat, which)}
        >
          Acknowledge
        </button>
      )}
    </div>
  );
}

/** Stays until somebody acknowledges. Its text is a new element at each repetition, so that a screen reader reads it again. */
export function CallBanner({ chat }: { chat: Chat }) {
  const { model, navigation } = chat;
  const call = currentCall(model);
  if (!call) return null;
  const { message } = call;
  const waiting = model.calls.filter(({ state }) => state === 'waiting').length;
  const show = () => {
    navigation.beforeJump(model.current.name);
    if (message) chat.act((now) => goToMessage(now, message));
  };
  return (
    <div class="call">
      <button type="button" class="item" onClick={show}>
        <Icon name="alert" />
        <span key={message?.urgency?.time} role="alert">
          <b>Urgent{waiting > 1 && ` (1 of ${waiting})`}:</b> <bdi>{sanitizeLine(formatCall(model, call))}</bdi>
          <span class="sr-only"> Press {ACKNOWLEDGE_KEY} to acknowledge it.</span>
        </span>
      </button>
      {/* The next call takes this place, and the second half of a double click must not acknowledge it. */}
      <button type="button" onClick={({ detail }) => detail < 2 && acknowledge(chat, call)}>
        Acknowledge <kbd>{ACKNOWLEDGE_KEY}</kbd>
      </button>
    </div>
  );
}
