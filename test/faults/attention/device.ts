/** An open client of the person under test (the reader), on a simulated cluster. */

import { stripVTControlCharacters } from 'node:util';
import type { Client } from '../../../src/client/session/client';
import type { ClientEvent } from '../../../src/client/session/events';
import { view } from '../../../src/terminal/screen';
import type { WindowState, WindowUpdated } from '../../../src/terminal/state/state';
import { openWindow, update } from '../../../src/terminal/update';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { countsOf } from '../../../src/ui/attention';
import { andThen, type Effect, passToSession, type Updated } from '../../../src/ui/effects';
import { lastLoggedEntry } from '../../../src/ui/messages';
import type { ChatModel } from '../../../src/ui/model';
import { onEvent } from '../../../src/ui/on-event';
import { findRoom } from '../../../src/ui/rooms';
import { afterChange } from '../../../src/ui/update';
import { Host } from '../simulator/process';
import type { PushRun } from '../simulator/push-run';

/** The room that a client is switched to between steps. It is not under test, so showing it marks no tested message as read. */
export const IDLE_ROOM = 'lobby';

/** One terminal window or web app. A terminal runs the real reducer, and its screen is checked. For the web app, only its model is run. */
export class Device {
  readonly client: Client;
  private state: WindowState;

  constructor(
    run: PushRun,
    key: number,
    readonly kind: 'terminal' | 'web',
  ) {
    const opened = openWindow({ nick: '', room: IDLE_ROOM, greeting: [] }, { columns: 160, rows: 60 }, 0);
    this.state = opened.model;
    this.client = run.client(run.cluster.process(new Host(kind)), key, {
      history: 3,
      onEvent: (event) => this.onEvent(event),
    });
    this.perform(opened);
  }

  get model(): ChatModel {
    return this.state.chat;
  }

  /** Applies a user action or an event to the client's model, as if the screen were large enough to show all loaded messages. */
  act(change: (model: ChatModel) => Updated, cause?: ClientEvent): void {
    const { model: chat, effects } = andThen(change(this.model), (next) =>
      afterChange(this.model, next, ({ current }) => [1, lastLoggedEntry(current)?.index ?? 0], cause),
    );
    this.perform({ model: { ...this.state, chat }, effects } as WindowUpdated);
  }

  counts(name: string): { unread: number; mentions: number } {
    if (this.kind === 'web') {
      const room = findRoom(this.model, name);
      const { unread = 0, mentions = 0 } = room ? countsOf(room) : {};
      return { unread, mentions };
    }
    const list = stripVTControlCharacters(view(this.state, UNICODE_GLYPHS).rooms.join('\n'));
    const [, unread = 0, mentions = 0] = new RegExp(`${name}\\b *(\\d+)? *(?:!(\\d+))?`).exec(list) ?? [];
    return { unread: Number(unread), mentions: Number(mentions) };
  }

  private onEvent(event: ClientEvent): void {
    if (this.kind === 'web') this.act((model) => onEvent(model, event), event);
    else this.perform(update(this.state, { type: 'client', event }, 0));
  }

  private perform({ model, effects }: WindowUpdated): void {
    this.state = model;
    for (const effect of effects) passToSession(this.client, effect as Effect, model.chat);
  }
}
