/** The result of `read`, or undefined if it throws. For a failure whose reason does not matter, such as missing or malformed input. */
export function attempt<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
