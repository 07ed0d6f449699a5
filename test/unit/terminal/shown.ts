/** A window's view on a terminal in memory: painted by neo-blessed, read cell by cell. */

import { Painter, type PainterOptions } from '../../../src/terminal/painter';
import { view } from '../../../src/terminal/screen';
import type { Size } from '../../../src/terminal/state/state';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { Screen } from './terminal';
import type { Story } from './window-model';

const painters: Painter[] = [];

/** Call after each test, because blessed keeps every screen that is not destroyed. */
export function disposeShown(): void {
  for (const painter of painters.splice(0)) painter.destroy();
}

export class Shown {
  readonly screen: Screen;
  readonly painter: Painter;

  constructor(
    public story: Story,
    size: Size = story.state.size,
    private readonly colours = true,
    prompt = '',
    options: Partial<PainterOptions> = {},
  ) {
    this.screen = new Screen(size);
    this.screen.output.write(prompt);
    this.painter = new Painter({ output: this.screen.output, unicode: true, links: true, ...options });
    painters.push(this.painter);
  }

  paint(): void {
    const shown = view(this.story.state, UNICODE_GLYPHS);
    this.painter.paint({ ...shown, coloured: this.colours && shown.coloured });
  }

  async lines(): Promise<readonly string[]> {
    this.paint();
    return this.screen.lines();
  }

  async resize(columns: number, rows: number): Promise<readonly string[]> {
    this.screen.resize({ columns, rows });
    this.story.resize(columns, rows);
    return this.lines();
  }
}
