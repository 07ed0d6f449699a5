/** The "Save for later" dialog, which adds a message to the user's inbox, with or without a reminder. */

import type { MessageEvent } from '../../client/session/events';
import { dateTimeOf, parseFutureTime } from '../../client/text/dates';
import type { Chat } from '../core/chat';
import { canNotify } from './bell';
import { timeOf } from './day';
import { Modal } from './modal';

const MORNING = timeOf(parseFutureTime('tomorrow', 0) ?? 0);
const PRESETS = {
  'Save to my inbox, without a reminder': '',
  'Remind me in an hour': '1h',
  [`Remind me tomorrow at ${MORNING}`]: 'tomorrow',
  [`Remind me on Monday at ${MORNING}`]: 'monday',
};

export function Later({ chat, message: { room, index } }: { chat: Chat; message: MessageEvent }) {
  const choose = (when: string) => {
    const at = when === '' ? 0 : parseFutureTime(when, chat.model.time);
    if (at === undefined) return chat.toasts.add('Choose a time in the future.', true);
    chat.navigation.close();
    chat.post({ type: 'later', room, index, at, on: true });
  };
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault();
    choose(String(new FormData(event.target as HTMLFormElement).get('at')).replace('T', ' '));
  };
  const suggested = dateTimeOf(parseFutureTime('tomorrow', chat.model.time) ?? 0);
  return (
    <Modal chat={chat} class="prompt" title="Save for later">
      {Object.entries(PRESETS).map(([label, when]) => (
        <button key={label} type="button" onClick={() => choose(when)}>
          {label}
        </button>
      ))}
      <form class="choices" onSubmit={onSubmit}>
        <input name="at" type="datetime-local" aria-label="Another time" required defaultValue={suggested} />
        <button type="submit">Remind me then</button>
      </form>
      {!canNotify(chat.model) && (
        <small>Notifications are off in this browser, so look for reminders in your inbox.</small>
      )}
    </Modal>
  );
}
