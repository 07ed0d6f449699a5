/** The panel that lists the pinned messages. A click on a message shows it in the room. */

import { answeredBy } from '../../client/model/message-changes';
import { idOrName } from '../../client/model/rooms';
import { withoutIgnored } from '../../client/text/relevance';
import type { Chat } from '../chat';
import { rowsOf, useSubscription } from '../dialogs/queries';
import { sentence } from '../notice-text';
import { focusSoon } from './focus';
import { Empty, MessageCard, Panel } from './panel';

export function showPins(chat: Chat): void {
  chat.navigation.open({ type: 'pins' });
  focusSoon('.panel h2');
}

export function PinsView({ chat }: { chat: Chat }) {
  const { current, settings } = chat.model;
  const room = idOrName(chat.model, current.name);
  const { rows, refusal } = rowsOf<'pins'>(useSubscription(chat, { what: 'pins', args: { room } }));
  const messages = rows?.flatMap(({ index }) => answeredBy(current, { target: index }) ?? []) ?? [];
  const cards = withoutIgnored(settings.ignored, messages).filter(({ deleted }) => !deleted);
  const error = rows?.some(({ index }) => current.quoted.get(index) === 'gone') ? 'a message is missing' : refusal;
  return (
    <Panel chat={chat} title="Pinned messages">
      <div class="cards">
        {error && (
          <Empty icon="alert" title="The list could not be loaded">
            {sentence(error)}
          </Empty>
        )}
        {messages.length === rows?.length && cards.length === 0 && (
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
