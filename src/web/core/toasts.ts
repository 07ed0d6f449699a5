/** Short notices that go away by themselves. */

export interface Toast {
  readonly id: number;
  readonly text: string;
  readonly isError: boolean;
}

const MAX_TOASTS = 3;
/** The shortest time for which a toast is shown. It is doubled for errors. */
const SHOWN_MS = 3500;
/** Each character of its text keeps a toast on the screen this much longer. */
const CHARACTER_MS = 50;
/** At most this many characters count towards a toast's time, so that a long text does not cover the screen for minutes. */
const MAX_READ = 300;

export class Toasts {
  shown: readonly Toast[] = [];
  private count = 0;

  constructor(private readonly onChange: () => void) {}

  add(text: string, isError = false, stays?: 'until dismissed'): void {
    const id = ++this.count;
    this.shown = [...this.shown.filter((toast) => toast.text !== text), { id, text, isError }].slice(-MAX_TOASTS);
    const shownMs = (isError ? 2 : 1) * SHOWN_MS + CHARACTER_MS * Math.min(text.length, MAX_READ);
    if (!stays) setTimeout(() => this.remove(id), shownMs);
    this.onChange();
  }

  remove(id: number): void {
    this.shown = this.shown.filter((toast) => toast.id !== id);
    this.onChange();
  }
}
