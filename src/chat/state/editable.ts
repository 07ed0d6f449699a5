/**
 * An object that the state machine may modify, as returned by `edit` and `editRoom`. All other code gets a read-only view, whose
 * type lacks `edition` and so cannot be passed where this type is expected.
 */
export type Editable<View> = { -readonly [Field in keyof View]: View[Field] } & {
  /** The number of the last batch that changed this object. */
  edition: number;
};
