/** The panel that lists the pinned messages. A click on a message shows it in the room. */

import { withoutIgnored } from '../../client/text/relevance';
import type { Chat } from '../chat';
import { sentence } from '../notice-text';
import type { ShownList } from '../pins';
import { focusSoon } from './focus';
import { Empty, MessageCard, Panel } from './panel';

export function showPins(chat: Chat): void {
  chat.pins.open();
  focusSoon('.panel h2');
}

export function PinsView({ chat, list: { messages, error } }: { chat: Chat; list: ShownList }) {
  const cards = withoutIgnored(chat.model.settings.ignored, messages ?? []);
  return (
    <Panel chat={chat} title="Pinned messages">
      <div class="cards">
        {error && (
          <Empty icon="alert" title="The list could not be loaded">
            {sentence(error)}
          </Empty>
        )}
        {!error && messages && cards.length === 0 && (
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
