/**
 * Tracks the layers (panels and overlays) that are open over the room, and the rooms visited before. Each such step has an entry
 * in the browser's history, so that Back undoes the last step instead of leaving the web app.
 */

import type { MessageEvent } from '../../client/session/events';
import type { Dialog } from './catalog';
import type { Choice } from './choice';
import { screenSize } from './screen';

const PANELS = ['thread', 'search', 'inbox', 'pins', 'alerts', 'on-call'] as const;
/** The URL's fragment while the On call screen is shown, so that it can be bookmarked and survives a reload. */
export const ON_CALL_ADDRESS = '#on-call';
/**
 * A panel appears beside the room on a wide screen, and replaces it on smaller ones. The On call screen always replaces it.
 * Only the topmost panel is shown.
 */
export type Panel = {
  readonly type: (typeof PANELS)[number];
  /** For a thread: the index of its first message, with which Back reopens it. */
  readonly root?: number;
};

/** An overlay covers everything else, and only the topmost one is shown. `near` is the rectangle of the element that opened it. */
export type Overlay =
  | { readonly type: 'sidebar' | 'new-conversation' }
  | { readonly type: 'switcher'; readonly forwarded?: string }
  | { readonly type: 'dialog'; readonly dialog: Dialog }
  | { readonly type: 'picture' | 'delete' | 'later'; readonly message: MessageEvent }
  | { readonly type: 'message-menu'; readonly message: MessageEvent; readonly near: DOMRect }
  | { readonly type: 'menu'; readonly title: string; choices(): readonly Choice[]; readonly near: DOMRect }
  | { readonly type: 'emoji'; readonly choose: (emoji: string) => void; readonly near: DOMRect }
  | { readonly type: 'text'; readonly text: string };

export type Layer = Panel | Overlay;

/** Records that the user navigated away from `room`. Back returns there, and restores any panel hidden by that navigation. */
type Left = { readonly type: 'left'; readonly room: string };
type Step = Layer | Left;

/** How many steps Back can undo. Each needs a history entry, and browsers keep only 50. */
const MAX_STEPS = 40;

function isPanel(layer: Layer): layer is Panel {
  return PANELS.some((type) => type === layer.type);
}

/** Whether a panel leaves the room visible. */
export function isBesideRoom(panel: Panel['type'] | undefined): boolean {
  return panel !== 'on-call' && screenSize() === 'wide';
}

export class Navigation {
  private steps: readonly Step[] = [];
  /** Identifies this page load, to distinguish its history entries from those made before a reload. */
  private readonly load = crypto.randomUUID();
  /** How many history entries this page load has pushed, up to the current one. */
  private depth = 0;
  /** True while our own asynchronous `history.go()` is pending, so that its `popstate` is not taken for the user's Back. */
  private isRewinding = false;
  private isSteppingBack = false;

  /** @param showRoom switches to a room when Back returns to it; returns false if the room is gone */
  constructor(
    private readonly showRoom: (room: string) => boolean,
    private readonly onChange: () => void,
  ) {
    history.replaceState(this.entry, '');
    addEventListener('popstate', () => this.onPopState());
    if (location.hash !== ON_CALL_ADDRESS) return;
    this.steps = [{ type: 'on-call' }];
    this.syncHistory();
  }

  get panel(): Panel['type'] | undefined {
    return this.layers.findLast(isPanel)?.type;
  }

  get threadRoot(): number | undefined {
    return this.layers.findLast(isPanel)?.root;
  }

  get overlay(): Overlay | undefined {
    return this.layers.findLast((layer): layer is Overlay => !isPanel(layer));
  }

  /** Whether the top layer is a dialog that was opened from another dialog. */
  get isDialogOnDialog(): boolean {
    return this.layers.at(-1)?.type === 'dialog' && this.layers.at(-2)?.type === 'dialog';
  }

  get coversRoom(): boolean {
    return this.layers.some((layer) => layer.type === 'sidebar' || (isPanel(layer) && !isBesideRoom(layer.type)));
  }

  /** Opens an overlay on top of whatever is open, or opens a panel in place of all open panels and overlays. */
  open(layer: Layer): void {
    this.change(isPanel(layer) ? [layer] : [...this.layers, layer]);
  }

  /** Shows a thread over the open panel, so that closing it leads back to the inbox or the search results. */
  openThread(root: number): void {
    this.change([
      ...this.layers.filter((layer) => isPanel(layer) && layer.type !== 'thread'),
      { type: 'thread', root },
    ]);
  }

  /** Closes the topmost panel or overlay. */
  close(): void {
    this.change(this.layers.slice(0, -1));
  }

  closeAll(which: (layer: Layer) => boolean): void {
    if (this.layers.some(which)) this.change(this.layers.filter((layer) => !which(layer)));
  }

  /** Closes the panels and overlays that hide the room. Dialogs stay open, because they close themselves when done. */
  uncover(): void {
    this.closeAll((layer) => (isPanel(layer) ? !isBesideRoom(layer.type) : layer.type !== 'dialog'));
  }

  /** Call before jumping to a message. Closes overlays, and hides a panel that covers the room; Back reopens that panel. */
  beforeJump(room: string): void {
    this.closeAll((layer) => !isPanel(layer));
    if (this.coversRoom) this.change([], [...this.steps, { type: 'left', room }]);
  }

  /**
   * Records a switch to another room.
   * @param room the previous room; undefined if Back cannot return to it
   */
  leave(room: string | undefined): void {
    if (this.isSteppingBack) return;
    const { earlier } = this;
    const isNoted = room === undefined || (earlier.at(-1) as Left | undefined)?.room === room;
    const kept = this.layers.filter(
      (layer) => !['thread', 'pins', 'alerts'].includes(layer.type) && !('message' in layer),
    );
    this.change(kept, isNoted ? earlier : [...earlier, { type: 'left', room }]);
  }

  /** Removes the link from the URL's fragment, after it has been followed. */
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
    // Update the browser history later: often one overlay closes and another opens at once, and the two changes cancel out.
    queueMicrotask(() => this.syncHistory());
    this.onChange();
  }

  /**
   * Keeps one browser history entry for each open panel, open overlay and room switch, so that Back undoes them in turn.
   * Does nothing while the URL's fragment holds a link, because Back would follow that link again.
   */
  private syncHistory(): void {
    if (this.isRewinding || !['', ON_CALL_ADDRESS].includes(location.hash)) return;
    const { length } = this.steps;
    while (this.depth < length) {
      this.depth += 1;
      history.pushState(this.entry, '');
    }
    this.isRewinding = this.depth > length;
    const hash = this.panel === 'on-call' ? ON_CALL_ADDRESS : '';
    if (this.isRewinding) history.go(length - this.depth);
    else if (hash !== location.hash) history.replaceState(this.entry, '', location.pathname + hash);
  }

  private onPopState(): void {
    const wasRequested = this.isRewinding;
    const state = history.state as Navigation['entry'] | null;
    this.isRewinding = false;
    // A history entry without a state was created by a click on a link, or by a typed URL.
    this.depth = !state ? this.depth + 1 : state.load === this.load ? state.depth : 0;
    history.replaceState(this.entry, '');
    if (state && state.load !== this.load) return history.back();
    this.isSteppingBack = true;
    while (!wasRequested && this.steps.length > this.depth) this.stepBack();
    this.isSteppingBack = false;
    this.change(!state && location.hash === ON_CALL_ADDRESS ? [{ type: 'on-call' }] : this.layers);
  }

  private stepBack(): void {
    const last = this.steps.at(-1);
    this.steps = this.steps.slice(0, -1);
    if (last?.type === 'left' && !this.showRoom(last.room)) this.stepBack();
  }
}
