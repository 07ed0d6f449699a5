/** Counts the records of an import for its final report. Each record is either imported, or skipped with a reason. */
import { getOrInsert } from '../../../lib/multimap';

const OF_PEOPLE = ['people', 'authors', 'addresses', 'photos'] as const;
const KINDS = [...OF_PEOPLE, 'groups', 'channels', 'messages', 'reactions', 'pins', 'files', 'links', 'other'] as const;
export type Kind = (typeof KINDS)[number];

export class ImportReport {
  /** For each kind of record: how many were imported in each way, and skipped for each reason. */
  private readonly outcomes = new Map<Kind, Map<string, { count: number; readonly first?: string | undefined }>>();

  /** Counts an imported record. @param how a remark for the report, such as "as guests" */
  imported(kind: Kind, how = ''): void {
    this.outcome(kind, how).count += 1;
  }

  /**
   * Counts records that are skipped for the reason `why`.
   * @param first where the record is in the input. The report shows this for the first record with each reason
   */
  skipped(kind: Kind, why: string, first: string, count = 1): undefined {
    if (count > 0) this.outcome(kind, why, first).count += count;
  }

  /**
   * Counts the details of an imported record that could not be imported with it.
   * @param parts maps a description of each detail to how many were lost. Any other truthy value counts as one
   */
  lost(first: string, parts: Readonly<Record<string, unknown>>): void {
    for (const [what, some] of Object.entries(parts))
      if (some) this.skipped('other', what, first, typeof some === 'number' ? some : 1);
  }

  /** One line with the sums for each kind of record that the export has, followed by a line for each outcome. */
  lines(): readonly string[] {
    return KINDS.flatMap((kind) => {
      const all = [...(this.outcomes.get(kind) ?? [])];
      const imported = all.filter(([, { first }]) => first === undefined);
      const skipped = all.filter(([, { first }]) => first !== undefined);
      const sum = (some: typeof imported) => some.reduce((total, [, { count }]) => total + count, 0);
      if (all.length === 0) return [];
      return [
        `${kind}: ${sum(all)} read, ${sum(imported)} imported, ${sum(skipped)} skipped`,
        ...imported.flatMap(([how, { count }]) => (how ? `  ${count} ${how}` : [])),
        ...skipped.map(([why, { count, first }]) => `  ${count} skipped: ${why} (first: ${first})`),
      ];
    });
  }

  private outcome(kind: Kind, text: string, first?: string): { count: number } {
    const ofKind = getOrInsert(this.outcomes, kind, () => new Map());
    return getOrInsert(ofKind, text, () => ({ count: 0, first }));
  }
}
