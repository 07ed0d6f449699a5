/** The thread that is shown in a panel: a line of the room with all that it answers, and all answers to it. */

import { fold } from '../chat/names';
import { answeredBy, changeList } from '../client/model/changes';
import { ask } from '../client/model/effects';
import type { ClientEvent, MessageEvent, RoomEvent, ThreadEvent } from '../client/session/events';
import { MAX_THREAD_MESSAGES } from '../client/session/limits';
import { isInSameRoom } from '../client/text/recent';
import type { Chat } from './chat';

export type Thread = Pick<ThreadEvent, 'messages' | 'more'>;
type Later = MessageEvent | RoomEvent;

/** How many changes are kept for a thread that is being fetched. */
const MAX_MEANWHILE = 1000;

export class Threads {
  /** It has a line at least. It ends when another room is shown. */
  shown: Thread | undefined;
  /** The servers give a thread line by line, so it may lack what happens meanwhile. `id`: of the question. */
  private asked: { readonly id: string; readonly meanwhile: Later[] } | undefined;

  constructor(private readonly chat: Chat) {}

  /** Whether the panel is open, and has this line. */
  has(index: number | undefined): boolean {
    return this.chat.navigation.panel === 'thread' && this.shown?.messages.some((message) => message.index === index) === true;
  }

  /** Shows the lines that are loaded at once, and asks for the others. */
  open(message: MessageEvent): void {
    const room = this.chat.model.current;
    const found = new Map<number, MessageEvent | undefined>([[message.index, message]]);
    for (const one of found.values()) {
      for (const target of [one?.target ?? [], one?.replies ?? []].flat())
        if (!found.has(target)) found.set(target, answeredBy(room, { target }));
    }
    const messages = [...found.values()].filter((one) => one !== undefined).sort((a, b) => a.index - b.index);
    this.show(atMost(messages, false));
    const id = `thread ${message.position}`;
    this.asked = messages.length < found.size ? { id, meanwhile: [] } : undefined;
    const question = ask({ type: 'thread', room: room.name, index: message.index }, id);
    if (this.asked) this.chat.act((model) => ({ model, effects: [question] }));
  }

  onEvent(event: ClientEvent): void {
    if (event.type === 'thread') return this.onAnswer(event);
    if (event.type !== 'message' && event.type !== 'presence') return;
    if (!event.target && !(event.type === 'presence' && event.event === 'erased')) return;
    if (this.asked && this.asked.meanwhile.length < MAX_MEANWHILE) this.asked.meanwhile.push(event);
    this.shown &&= after(this.shown, event);
  }

  private onAnswer(answer: ThreadEvent): void {
    const { asked, chat } = this;
    if (fold(answer.room) !== chat.model.current.key) return;
    // Without an id, it answers `/thread`.
    if (answer.id && (answer.id !== asked?.id || chat.navigation.panel !== 'thread')) return;
    this.asked = undefined;
    this.show((asked?.meanwhile ?? []).reduce<Thread>(after, answer));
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
  if (isAnswer) return atMost([...messages, event], thread.more);
  return messages === thread.messages ? thread : { messages, more: thread.more };
}

/** Keeps the first line and the latest ones. */
function atMost(messages: readonly MessageEvent[], more: boolean): Thread {
  const dropped = messages.length - MAX_THREAD_MESSAGES;
  return dropped > 0 ? { messages: messages.toSpliced(1, dropped), more: true } : { messages, more };
}
