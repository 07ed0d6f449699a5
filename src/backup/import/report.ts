/** Accounts for the records of an import: each one is either imported, or skipped for a reason. Pure. */

const OF_PEOPLE = ['people', 'authors', 'addresses', 'photos'] as const;
const KINDS = [...OF_PEOPLE, 'channels', 'messages', 'reactions', 'pins', 'files', 'links', 'other'] as const;
export type Kind = (typeof KINDS)[number];

interface Outcome {
  readonly isImported: boolean;
  /** The place of the first record with this outcome. */
  readonly first?: string;
  count: number;
}

export class ImportReport {
  private readonly outcomes = new Map(KINDS.map((kind) => [kind, new Map<string, Outcome>()]));

  /** @param how such as "as guests" */
  imported(kind: Kind, how = ''): void {
    this.add(kind, how, { isImported: true, count: 1 });
  }

  skipped(kind: Kind, why: string, first: string, count = 1): undefined {
    if (count > 0) this.add(kind, why, { isImported: false, first, count });
  }

  /** Counts the parts of an imported record that are lost. @param parts by their descriptions: how many, or whether any */
  lost(first: string, parts: Readonly<Record<string, unknown>>): void {
    for (const [what, some] of Object.entries(parts))
      if (some) this.skipped('other', what, first, typeof some === 'number' ? some : 1);
  }

  /** One line with the sums for each kind of record that the export has, followed by a line for each outcome. */
  lines(): readonly string[] {
    return [...this.outcomes].flatMap(([kind, outcomes]) => {
      const [imported = [], skipped = []] = [true, false].map((wanted) =>
        [...outcomes].filter(([, one]) => one.isImported === wanted),
      );
      const sum = (some: typeof imported) => some.reduce((total, [, { count }]) => total + count, 0);
      if (outcomes.size === 0) return [];
      return [
        `${kind}: ${sum([...outcomes])} read, ${sum(imported)} imported, ${sum(skipped)} skipped`,
        ...imported.flatMap(([how, { count }]) => (how ? `  ${count} ${how}` : [])),
        ...skipped.map(([why, { count, first }]) => `  ${count} skipped: ${why} (first: ${first})`),
      ];
    });
  }

  private add(kind: Kind, text: string, outcome: Outcome): void {
    const known = this.outcomes.get(kind)?.get(text);
    if (known) known.count += outcome.count;
    else this.outcomes.get(kind)?.set(text, outcome);
  }
}
