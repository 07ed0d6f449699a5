/** Wraps a component whose code is loaded when it is first rendered. */

import { Component, type ComponentType } from 'preact';

export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  let Loaded: ComponentType<Props> | undefined;
  return class extends Component<Props, { hasFailed: boolean }> {
    override componentDidMount(): void {
      if (Loaded) return;
      load().then(
        (loaded) => {
          Loaded = loaded;
          this.forceUpdate(() => document.querySelector<HTMLElement>('dialog [autofocus]')?.focus());
        },
        () => this.setState({ hasFailed: true }),
      );
    }

    render(props: Props) {
      if (Loaded) return <Loaded {...props} />;
      return (
        <p class="empty">
          {this.state.hasFailed ? 'Could not load this view. Check your connection and reload the page.' : 'Loading…'}
        </p>
      );
    }
  };
}
