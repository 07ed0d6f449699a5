/** The panel that lists selected messages, such as the pinned ones. A click on a message shows it in the room. */

import { messageListOf, type QueryKind } from '../../chat/queries';
import { withoutIgnored } from '../../client/text/relevance';
import type { Chat } from '../chat';
import type { ShownList } from '../message-lists';
import { focusSoon } from './focus';
import { Empty, MessageCard, Panel } from './panel';

export function showMessageList(chat: Chat, what: QueryKind): void {
  chat.messageLists.open(what);
  focusSoon('.panel h2');
}

export function MessageListView({ chat, list: { what, messages, error } }: { chat: Chat; list: ShownList }) {
  const { title = '', hint } = messageListOf(what) ?? {};
  const cards = withoutIgnored(chat.model.settings.ignored, messages ?? []);
  return (
    <Panel chat={chat} title={title}>
      <div class="cards">
        {error && (
          <Empty icon="alert" title="The list could not be loaded">
            {chat.formatNotice(error)}
          </Empty>
        )}
        {!error && messages && cards.length === 0 && (
          <Empty icon="thread" title="Nothing here yet">
            {hint}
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
