/** The queries of all features, and their answers. */
import { fromWireName, toWireName } from '../lib/legacy-names';
import {
  converted,
  type Fields,
  listOf,
  numberedUnion,
  record,
  type Schema,
  textLike,
  typed,
  type ValuesOf,
} from '../lib/schema';
import { type DateOf, type MessageList, numbered, type QueryContext, type QueryDescription } from './feature';
import { FEATURES } from './features';

type Described = (typeof FEATURES)[number]['queries'][number];
export type QueryKind = Described['what'];
export type RowOf<What extends QueryKind> = ValuesOf<Extract<Described, { readonly what: What }>['row']>;
export type QueryResult = {
  [What in QueryKind]: { readonly what: What; readonly rows: readonly RowOf<What>[] };
}[QueryKind];

const BY_NUMBER = numbered(
  FEATURES.map(({ queries }) => queries as readonly unknown[] as QueryDescription<QueryKind, Fields>[]),
);
export const QUERIES = new Map([...BY_NUMBER.values()].map((one) => [one.what, one]));

export const QueryKind = converted(
  textLike(new RegExp(`^(${Array.from(QUERIES.keys(), toWireName).join('|')})$`), 'a known query'),
  fromWireName,
  toWireName,
) as Schema<QueryKind>;

export function isQueryKind(what: unknown): what is QueryKind {
  return QUERIES.has(what as QueryKind);
}

/** How the messages of a query are listed; undefined if its rows name no messages. */
export function messageListOf(what: QueryKind): MessageList | undefined {
  return QUERIES.get(what)?.messageList;
}

const tables = Array.from(BY_NUMBER, ([number, { what, row }]) => {
  return [number, typed(what, { rows: listOf(record(row)) })] as const;
});

export const QueryResult = converted(
  numberedUnion(new Map(tables)),
  ({ type, rows }) => ({ what: type, rows }) as QueryResult,
  ({ what, rows }) => ({ type: what, rows }),
);

/** @returns the result or an error message, and how many items the query scanned in addition to its rows */
export function answerQuery(
  what: QueryKind,
  context: QueryContext,
): { readonly answer: QueryResult | string; readonly scanned: number } {
  const { answer, scans } = QUERIES.get(what) as QueryDescription<QueryKind, Fields>;
  const rows = answer(context);
  return { answer: typeof rows === 'string' ? rows : ({ what, rows } as QueryResult), scanned: scans?.(context) ?? 0 };
}

/** Formats a query result as human-readable lines. @param name the room or person that was queried */
export function formatQueryResult({ what, rows }: QueryResult, name: string, dateOf: DateOf): readonly string[] {
  return QUERIES.get(what)?.format(rows, name, dateOf) ?? [];
}
