/** Counts what an import leaves out, so that each kind of omission is reported once, however many files have it. Pure. */
export class Omissions {
  private readonly kinds = new Map<string, { readonly first: string; count: number }>();

  /** @param what the kind of omission, in the singular, such as "a reaction" */
  add(what: string, where: string, count = 1): void {
    const known = this.kinds.get(what);
    if (known) known.count += count;
    else if (count > 0) this.kinds.set(what, { first: where, count });
  }

  /** The report: one line per kind of omission, with its first location and its count. */
  lines(): readonly string[] {
    return [...this.kinds].map(([what, { first, count }]) => `${first}: left out ${what}, ${count} in all`);
  }
}
