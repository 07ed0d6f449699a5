import { Component } from 'preact';

/** A component that re-renders only if its props or state differ in a shallow comparison. */
export abstract class Pure<Props extends object, State = object> extends Component<Props, State> {
  override shouldComponentUpdate(props: Props, state: State): boolean {
    return differ(props, this.props) || differ(state as object, this.state);
  }
}

function differ(one: object, other: object): boolean {
  return Object.entries(one).some(([name, value]) => value !== other[name as keyof object]);
}
