/**
 * A real client on a simulated cluster, with the UI model that the terminal and the web app share. Being unfocused, it marks nothing read.
 */

import type { Client } from '../../../src/client/session/client';
import type { ClientEvent } from '../../../src/client/session/events';
import { andThen, noEffects, passToSession, type Updated } from '../../../src/ui/effects';
import type { ChatModel } from '../../../src/ui/model';
import { onEvent } from '../../../src/ui/on-event';
import { NO_ROOM, showRoom } from '../../../src/ui/rooms';
import { continueSearch, startSearch } from '../../../src/ui/search';
import { closeThread, openThread } from '../../../src/ui/thread';
import { afterChange, opening } from '../../../src/ui/update';
import { Host, type VirtualProcess } from '../simulator/process';
import type { PushRun } from '../simulator/push-run';

export class Window {
  readonly process: VirtualProcess;
  readonly client: Client;
  /** The client's UI state. The startup effects that `opening` returns are dropped, as they would join a room and so change the chat. */
  model: ChatModel = {
    ...opening({ nick: '', room: NO_ROOM, greeting: [] }, 0).model,
    focused: false,
    hasButtons: true,
  };
  private skippedMs = 0;

  constructor(
    run: PushRun,
    readonly key: number,
  ) {
    this.process = run.cluster.process(new Host('window'));
    this.client = run.client(this.process, key, {
      history: 50,
      onEvent: (event) => this.act((model) => onEvent(model, event), event),
      onProfiles: (profiles) => this.act((model) => noEffects({ ...model, profiles })),
    });
  }

  get isIdle(): boolean {
    const { ended, unanswered, unconfirmed } = this.client.state;
    return (
      ended || (!this.process.isPaused && this.model.connection.state === 'online' && unanswered + unconfirmed === 0)
    );
  }

  /** Shows a room, and the thread of the message with this index unless that is 0. */
  show(room: string, index = 0): void {
    this.act((model) => (index ? openThread(model, room, index) : noEffects(showRoom(closeThread(model), room))));
  }

  showList(list: ChatModel['list']): void {
    this.act((model) => noEffects({ ...model, list }));
  }

  search(text: string): void {
    this.act((model) => startSearch(model, text));
  }

  continueSearch(): void {
    this.act(continueSearch);
  }

  /** Advances the model's clock by a second, so that it sends any query that it was holding back to limit its request rate. */
  tick(): void {
    this.skippedMs += 1000;
    if (!this.client.state.ended) this.act(noEffects);
  }

  act(change: (model: ChatModel) => Updated, cause?: ClientEvent): void {
    const changed = change({ ...this.model, time: this.process.clock.wallMs() + this.skippedMs });
    const { model, effects } = andThen(changed, (next) => afterChange(this.model, next, () => undefined, cause));
    this.model = model;
    for (const effect of effects) passToSession(this.client, effect, model);
  }
}
