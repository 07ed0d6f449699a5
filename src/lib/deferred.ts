/** A promise with the function that resolves it, like `Promise.withResolvers`, which older browsers lack. */
export function deferred<Value = void>(): { readonly promise: Promise<Value>; resolve(value: Value): void } {
  let resolve: (value: Value) => void = () => {};
  const promise = new Promise<Value>((onResolved) => {
    resolve = onResolved;
  });
  return { promise, resolve };
}
