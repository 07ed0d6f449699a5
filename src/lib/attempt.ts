/** The result of `read`, or undefined if it throws. For input that may be missing or malformed, where the reason does not matter. */
export function attempt<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
