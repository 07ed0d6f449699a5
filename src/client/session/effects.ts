/** The side effects that a session returns to its caller: frames to send, events to emit and state to save. */
import type { ClientRequest } from '../../protocol/wire/client';
import type { ClientFrame } from '../../protocol/wire/frames';
import { type ClientEvent, type ConnectionState, errorEvent, NO_ORIGIN } from './events';
import type { SavedSession } from './saved-session';

/** `client.ts` performs these effects in order. */
export type SessionEffect =
  /** Sends a frame to the balancer, which forwards `request`, if there is one, to the client's server. */
  | { readonly type: 'send'; readonly frame: ClientFrame; readonly request?: ClientRequest }
  /** Like `send`, but the frame is sent once the request has been signed asynchronously. */
  | { readonly type: 'send-signed'; readonly frame: ClientFrame; readonly request: Promise<ClientRequest> }
  /** The cluster has confirmed nothing for some time, so another balancer or gateway should be tried. */
  | { readonly type: 'stall' }
  | { readonly type: 'event'; readonly event: ClientEvent }
  /**
   * Saves the session before the following effects are performed. `saved` is undefined if nothing is left to resume.
   */
  | { readonly type: 'save'; readonly saved: SavedSession | undefined };

/** The parts of a session add their effects here; the session returns them from each call. */
export class EffectQueue {
  private effects: SessionEffect[] = [];
  private lastStatus: { readonly state: ConnectionState; readonly server: number; readonly reason: string } | undefined;

  send(frame: ClientFrame, request?: ClientRequest | Promise<ClientRequest>): void {
    if (request && 'then' in request) this.effects.push({ type: 'send-signed', frame, request });
    else this.effects.push(request ? { type: 'send', frame, request } : { type: 'send', frame });
  }

  /** Saves the session before all other effects of this step, because they may depend on it. */
  saveFirst(saved: SavedSession | undefined): void {
    this.effects.unshift({ type: 'save', saved });
  }

  reportStall(): void {
    this.effects.push({ type: 'stall' });
  }

  emit(event: ClientEvent): void {
    this.effects.push({ type: 'event', event });
  }

  /** Emits an `error` event. `origin` identifies the command or query that failed. */
  emitError(code: string, message: string, origin = NO_ORIGIN): void {
    this.emit(errorEvent(code, message, origin));
  }

  /** Emits a `status` event if the connection's state has changed. */
  emitStatus(state: ConnectionState, server: number, reason: string, connected?: number): void {
    const last = this.lastStatus;
    if (last && last.state === state && last.server === server && last.reason === reason) return;
    this.lastStatus = { state, server, reason };
    this.emit({ type: 'status', state, server, reason, ...(connected !== undefined && { connected }) });
  }

  take(): readonly SessionEffect[] {
    const { effects } = this;
    this.effects = [];
    return effects;
  }
}
