/** A code block. It is rendered as plain text until the syntax highlighter has loaded. */

import { Pure } from './pure';

/** Longer code is not highlighted, because some grammars take superlinear time. In UTF-16 units. */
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
