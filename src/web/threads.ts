/** The state of the thread panel. A thread is a message with the messages that it replies to, and all their replies. */

import { fold } from '../chat/names';
import { MAX_THREAD_MESSAGES } from '../chat/replies';
import { sendQuery } from '../client/model/effects';
import { answeredBy, changeList } from '../client/model/message-changes';
import type { ClientEvent, MessageEvent, RoomEvent, ThreadEvent } from '../client/session/events';
import { isInSameRoom } from '../client/text/recent-messages';
import type { Chat } from './chat';

export type Thread = Pick<ThreadEvent, 'messages' | 'more'>;
type Later = MessageEvent | RoomEvent;

/** The maximum number of events buffered while a thread is being fetched. */
const MAX_MEANWHILE = 1000;

export class Threads {
  /** The thread in the panel, with at least one message. Cleared when another room is shown. */
  shown: Thread | undefined;
  /** The pending thread query. `meanwhile` buffers edits and replies that arrive before its response, which may lack them. */
  private requested: { readonly id: string; readonly meanwhile: Later[] } | undefined;

  constructor(private readonly chat: Chat) {}

  /** Whether the thread panel is open and contains the message with this index. */
  has(index: number | undefined): boolean {
    if (this.chat.navigation.panel !== 'thread' || !this.shown) return false;
    return this.shown.messages.some((message) => message.index === index);
  }

  /** Opens a message's thread: shows the messages that are already loaded, and queries the servers for the rest. */
  open(message: MessageEvent): void {
    const room = this.chat.model.current;
    const found = new Map<number, MessageEvent | undefined>([[message.index, message]]);
    for (const one of found.values()) {
      for (const target of [one?.target ?? [], one?.replies ?? []].flat())
        if (!found.has(target)) found.set(target, answeredBy(room, { target }));
    }
    const messages = [...found.values()].filter((one) => one !== undefined).sort((a, b) => a.index - b.index);
    this.show(capped(messages, false));
    const id = `thread ${message.position}`;
    this.requested = messages.length < found.size ? { id, meanwhile: [] } : undefined;
    if (this.requested) this.chat.execute(sendQuery({ type: 'thread', room: room.name, index: message.index }, id));
  }

  onEvent(event: ClientEvent): void {
    if (event.type === 'thread') return this.onAnswer(event);
    if (event.type !== 'message' && event.type !== 'room-event') return;
    if (!event.target && !(event.type === 'room-event' && event.event === 'erased')) return;
    if (this.requested && this.requested.meanwhile.length < MAX_MEANWHILE) this.requested.meanwhile.push(event);
    this.shown &&= after(this.shown, event);
  }

  private onAnswer(answer: ThreadEvent): void {
    const { requested, chat } = this;
    if (fold(answer.room) !== chat.model.current.key) return;
    // A response without an ID comes from a typed `/thread` command, and is always shown.
    if (answer.id && (answer.id !== requested?.id || chat.navigation.panel !== 'thread')) return;
    this.requested = undefined;
    this.show((requested?.meanwhile ?? []).reduce<Thread>(after, answer));
  }

  private show(thread: Thread): void {
    this.shown = thread;
    if (this.chat.navigation.panel === 'thread') this.chat.redraw();
    else this.chat.navigation.open({ type: 'thread' });
  }
}

function after(thread: Thread, event: Later): Thread {
  const messages = changeList(thread.messages, event);
  const isAnswer =
    event.type === 'message' &&
    messages.some((message) => message.index === event.target && isInSameRoom(message, event)) &&
    !messages.some((message) => message.index === event.index);
  if (isAnswer) return capped([...messages, event], thread.more);
  return messages === thread.messages ? thread : { messages, more: thread.more };
}

/** Truncates a thread to `MAX_THREAD_MESSAGES`, keeping the first message and the latest ones. */
function capped(messages: readonly MessageEvent[], more: boolean): Thread {
  const dropped = messages.length - MAX_THREAD_MESSAGES;
  return dropped > 0 ? { messages: messages.toSpliced(1, dropped), more: true } : { messages, more };
}
