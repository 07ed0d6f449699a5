/** Counts what an import leaves out, so that it can say each kind once, however many files there are. Pure. */
export class Omissions {
  private readonly kinds = new Map<string, { readonly first: string; count: number }>();

  /** @param what one of its kind: "a reaction" */
  add(what: string, where: string, count = 1): void {
    const known = this.kinds.get(what);
    if (known) known.count += count;
    else if (count > 0) this.kinds.set(what, { first: where, count });
  }

  /** One line for each kind, which names the first place. */
  lines(): readonly string[] {
    return [...this.kinds].map(([what, { first, count }]) => `${first}: left out ${what}, ${count} in all`);
  }
}
