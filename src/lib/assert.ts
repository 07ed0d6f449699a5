/** A violated invariant, which always means a bug. A server that encounters one stops. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/**
 * Throws if the condition is false. Use it only for mistakes in our own code. Input from a peer, a user or a disk is
 * validated instead, and then answered, counted or refused.
 */
export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}

/** For the default case of an exhaustive switch. The type checker proves that it is never called. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable: ${JSON.stringify(value)}`);
}
