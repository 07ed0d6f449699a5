/** The panel that lists the pinned messages. A click on a message shows it in the room. */

import { answeredBy, pinnedMessages } from '../../ui/message-changes';
import { idOrName } from '../../ui/rooms';
import type { Chat } from '../core/chat';
import { sentence } from '../core/notice-text';
import { Empty, MessageCard } from './message-card';
import { Panel } from './panel';

export function PinsView({ chat }: { chat: Chat }) {
  const { current } = chat.model;
  const room = idOrName(chat.model, current.name);
  const answer = chat.client.state.rows.get({ what: 'pins', args: { room } });
  const cards = pinnedMessages(chat.model);
  const error = current.pinned.some((index) => current.quoted.get(index) === 'gone')
    ? 'a message is missing'
    : answer?.refusal;
  return (
    <Panel chat={chat} title="Pinned messages">
      <div class="cards">
        {error && (
          <Empty icon="alert" title="The list could not be loaded">
            {sentence(error)}
          </Empty>
        )}
        {answer &&
          !error &&
          current.pinned.every((target) => answeredBy(current, { target })) &&
          cards.length === 0 && (
            <Empty icon="thread" title="Nothing here yet">
              To keep a message here, choose Pin in its menu.
            </Empty>
          )}
        <ul>
          {cards.map((message) => (
            <MessageCard key={message.position} chat={chat} message={message} />
          ))}
        </ul>
      </div>
    </Panel>
  );
}
