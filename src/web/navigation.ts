/**
 * What lies over the room, and which rooms were shown before it. The history of the browser has one entry for each of these steps, so that
 * Back undoes the last one instead of leaving the page.
 */

import type { MessageEvent } from '../client/session/events';
import type { Sheet } from './dialogs/dialog';
import { screenSize } from './screen';

/** Beside the room on a wide screen, in its place on others. One is open at most. */
export type Panel = { readonly type: 'thread' | 'search' | 'inbox' | 'members' };

/** Over everything else. Only the last one is shown. `near`: what has opened it. */
export type Overlay =
  | { readonly type: 'sidebar' | 'switcher' | 'new-conversation' | 'keys' }
  | { readonly type: 'sheet'; readonly sheet: Sheet }
  | { readonly type: 'picture' | 'delete'; readonly message: MessageEvent }
  | { readonly type: 'message-menu'; readonly message: MessageEvent; readonly near: DOMRect }
  | { readonly type: 'levels' | 'settings'; readonly near: DOMRect }
  | { readonly type: 'emoji'; readonly choose: (emoji: string) => void; readonly near: DOMRect }
  | { readonly type: 'text'; readonly text: string };

export type Layer = Panel | Overlay;

/** The person has left this room, and the layers of the steps before. */
type Left = { readonly type: 'left'; readonly room: string };
type Step = Layer | Left;

const PANELS = ['thread', 'search', 'inbox', 'members'];
/** Browsers keep 50 entries. */
const MAX_STEPS = 40;

export function isPanel(layer: Layer): layer is Panel {
  return PANELS.includes(layer.type);
}

export class Navigation {
  private steps: readonly Step[] = [];
  /** Tells our entries from those that the page made before it was loaded again. */
  private readonly load = crypto.randomUUID();
  /** How many entries of ours the history has up to its present one. */
  private depth = 0;
  /** The history goes back because we told it to. That takes a moment. */
  private isRewinding = false;
  private isSteppingBack = false;

  /** @param showRoom returns whether the room is still there */
  constructor(
    private readonly showRoom: (room: string) => boolean,
    private readonly onChange: () => void,
  ) {
    history.replaceState(this.entry, '');
    addEventListener('popstate', () => this.onPopState());
  }

  get panel(): Panel['type'] | undefined {
    return this.layers.find(isPanel)?.type;
  }

  get overlay(): Overlay | undefined {
    return this.layers.findLast((layer): layer is Overlay => !isPanel(layer));
  }

  /** Whether the last layer is a sheet that was opened from another one. */
  get isSheetOnSheet(): boolean {
    return this.layers.at(-1)?.type === 'sheet' && this.layers.at(-2)?.type === 'sheet';
  }

  get coversRoom(): boolean {
    return this.layers.some((layer) => layer.type === 'sidebar' || (isPanel(layer) && screenSize() !== 'wide'));
  }

  /** A panel takes the place of all that is open. */
  open(layer: Layer): void {
    this.change(isPanel(layer) ? [layer] : [...this.layers, layer]);
  }

  /** Closes the last layer. */
  close(): void {
    this.change(this.layers.slice(0, -1));
  }

  closeAll(which: (layer: Layer) => boolean): void {
    if (this.layers.some(which)) this.change(this.layers.filter((layer) => !which(layer)));
  }

  /** Closes all that hides the room, but sheets: those know when they are done. */
  uncover(): void {
    this.closeAll((layer) => (isPanel(layer) ? screenSize() !== 'wide' : layer.type !== 'sheet'));
  }

  /** The person goes to a line. If a list of lines covers the room, Back returns to it. */
  lookAway(room: string): void {
    this.closeAll((layer) => !isPanel(layer));
    if (this.coversRoom) this.change([], [...this.steps, { type: 'left', room }]);
  }

  /** Another room is shown now. @param room the one before; undefined if there is no way back to it */
  leave(room: string | undefined): void {
    if (this.isSteppingBack) return;
    const { earlier } = this;
    const isNoted = room === undefined || (earlier.at(-1) as Left | undefined)?.room === room;
    const kept = this.layers.filter((layer) => layer.type !== 'thread' && !('message' in layer));
    this.change(kept, isNoted ? earlier : [...earlier, { type: 'left', room }]);
  }

  /** The link in the address was followed. */
  forgetLink(): void {
    history.replaceState(this.entry, '', location.pathname);
    this.change(this.layers);
  }

  private get earlier(): readonly Step[] {
    return this.steps.slice(0, this.steps.findLastIndex(({ type }) => type === 'left') + 1);
  }

  private get layers(): readonly Layer[] {
    return this.steps.slice(this.earlier.length) as Layer[];
  }

  private get entry() {
    return { load: this.load, depth: this.depth };
  }

  private change(layers: readonly Layer[], earlier = this.earlier): void {
    this.steps = [...earlier, ...layers].slice(-MAX_STEPS);
    // Often one layer closes and the next opens, which leaves the history as it is.
    queueMicrotask(() => this.tellHistory());
    this.onChange();
  }

  /** Not while the address has a link: Back would follow it again. */
  private tellHistory(): void {
    if (this.isRewinding || location.hash !== '') return;
    const { length } = this.steps;
    while (this.depth < length) {
      this.depth += 1;
      history.pushState(this.entry, '');
    }
    this.isRewinding = this.depth > length;
    if (this.isRewinding) history.go(length - this.depth);
  }

  private onPopState(): void {
    const [wasAsked, state] = [this.isRewinding, history.state as Navigation['entry'] | null];
    this.isRewinding = false;
    // A click on a link, or an address that was typed, makes an entry without a state.
    this.depth = !state ? this.depth + 1 : state.load === this.load ? state.depth : 0;
    history.replaceState(this.entry, '');
    if (state && state.load !== this.load) return history.back();
    this.isSteppingBack = true;
    while (!wasAsked && this.steps.length > this.depth) this.stepBack();
    this.isSteppingBack = false;
    this.change(this.layers);
  }

  private stepBack(): void {
    const last = this.steps.at(-1);
    this.steps = this.steps.slice(0, -1);
    if (last?.type === 'left' && !this.showRoom(last.room)) this.stepBack();
  }
}
