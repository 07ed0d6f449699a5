/** A block of code. It is plain until the highlighter is loaded. */

import { Pure } from './pure';

/** Grammars take more than linear time for some texts, so a longer one stays plain. In UTF-16 units. */
const MAX_HIGHLIGHTED = 5000;

let highlighter: typeof import('./highlighter') | undefined;

export class Code extends Pure<{ text: string; language: string }> {
  private get isWanted(): boolean {
    return this.props.language !== '' && this.props.text.length <= MAX_HIGHLIGHTED;
  }

  override componentDidMount(): void {
    if (highlighter || !this.isWanted) return;
    import('./highlighter').then(
      (loaded) => {
        highlighter = loaded;
        this.forceUpdate();
      },
      () => {},
    );
  }

  override componentDidUpdate(): void {
    this.componentDidMount();
  }

  render({ text, language }: this['props']) {
    return (
      <pre dir="ltr">
        {language && <small class="language">{language}</small>}
        <code>{this.isWanted && highlighter ? highlighter.highlighted(text, language) : text}</code>
      </pre>
    );
  }
}
