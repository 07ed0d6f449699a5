/**
 * An object that the state machine may change, as `edit` and `editRoom` give it. Everybody else gets a read-only
 * view, which has no `edition` in its type and so cannot be passed where this is expected.
 */
export type Editable<View> = { -readonly [Field in keyof View]: View[Field] } & {
  /** The number of the last batch that changed this object. */
  edition: number;
};
