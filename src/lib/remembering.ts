/** Memoizes the last call of a pure function. Arguments are compared by identity. */
export function rememberingLast<First, Result, Second = void>(
  work: (first: First, second: Second) => Result,
): (first: First, second: Second) => Result {
  let last: { readonly first: First; readonly second: Second; readonly result: Result } | undefined;
  return (first, second) => {
    if (!last || last.first !== first || last.second !== second) last = { first, second, result: work(first, second) };
    return last.result;
  };
}
