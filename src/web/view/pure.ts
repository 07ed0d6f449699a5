import { Component } from 'preact';

/** Is drawn again only if one of its properties is another one. */
export abstract class Pure<Props extends object, State = object> extends Component<Props, State> {
  override shouldComponentUpdate(props: Props, state: State): boolean {
    return differ(props, this.props) || differ(state as object, this.state);
  }
}

function differ(one: object, other: object): boolean {
  return Object.entries(one).some(([name, value]) => value !== other[name as keyof object]);
}
