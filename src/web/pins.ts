/** The state of the panel that lists the pinned messages of the current room. */

import { fold } from '../chat/names';
import { queryOf } from '../chat/queries';
import { changeList, changeOf, isExpired } from '../client/model/message-changes';
import type { ClientEvent, MessageEvent } from '../client/session/events';
import { changesText } from '../client/session/rooms';
import type { Chat } from './chat';

export interface ShownList {
  /** The listed messages; undefined until the servers have responded. */
  messages: readonly MessageEvent[] | undefined;
  /** Why the last query failed. */
  error?: string | undefined;
  isLoading?: boolean;
  /** Whether an event, such as a pin or an edit, may have outdated the pending query's response. If so, the query is repeated. */
  isStale?: boolean;
}

export class Pins {
  /** The list in the panel. Cleared when the user switches rooms. */
  shown: ShownList | undefined;

  constructor(private readonly chat: Chat) {}

  /** Opens the panel. @param messages shown until the servers respond */
  open(messages?: readonly MessageEvent[]): void {
    this.shown = { messages };
    this.chat.navigation.open({ type: 'pins' });
    void this.load(this.shown);
  }

  onEvent(event: ClientEvent): void {
    const { shown, chat } = this;
    // The response to /pins opens the panel.
    if (event.type === 'answer' && event.what === 'pins' && fold(event.args.room) === chat.model.current.key)
      return this.open(event.messages);
    if (event.type === 'sidebar' && shown) shown.messages &&= shown.messages.filter((one) => !isExpired(one, event));
    if (event.type !== 'room-event' || !shown) return;
    shown.messages &&= changeList(shown.messages, changeOf(event)).filter(({ deleted }) => !deleted);
    if (fold(event.room) !== chat.model.current.key) return;
    const isChanged = event.event === 'pin' || event.event === 'unpin' || event.event === 'erased';
    if (shown.isLoading) shown.isStale ||= isChanged || changesText(event);
    else if (isChanged && chat.navigation.has('pins')) void this.load(shown);
  }

  private async load(list: ShownList): Promise<void> {
    const { chat } = this;
    Object.assign(list, { isLoading: true, isStale: false });
    const answer = await chat.requests.sendQuery(queryOf('pins', { room: chat.model.current.name }));
    if (list !== this.shown) return;
    if (list.isStale) return this.load(list);
    list.isLoading = false;
    list.error = answer.type === 'error' ? answer.message : undefined;
    if (answer.type === 'answer') list.messages = answer.messages;
    chat.redraw();
  }
}
