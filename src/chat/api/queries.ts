/** The queries of all features, and their answers. */

import {
  converted,
  type Fields,
  fromExactJson,
  fromRow,
  isCount,
  listOf,
  numberedUnion,
  type Retired,
  record,
  type Schema,
  SchemaError,
  toRow,
  typed,
  type ValuesOf,
} from '../../lib/schema';
import { countScan, countSteps, measureSteps } from '../../lib/steps';
import { type DateOf, numbered, type QueryContext, type QueryDescription } from '../rules/feature';
import { maxEncodedBytes } from '../values/encoded-size';
import { MAX_RESULT_BYTES } from '../values/limits';
import { explain, refuse } from '../values/refusals';
import { GUEST_QUERIES } from './access';
import { FEATURES } from './features';

type Described = Exclude<(typeof FEATURES)[number]['queries'][number], Retired>;
export type QueryKind = Described['what'];
export type RowOf<What extends QueryKind> = ValuesOf<Extract<Described, { readonly what: What }>['row']>;
export type RowsOf<What extends QueryKind> = readonly RowOf<What>[];
export type QueryResult = {
  [What in QueryKind]: { readonly what: What; readonly rows: RowsOf<What> };
}[QueryKind];
export type ArgsOf<What extends QueryKind> = object & ValuesOf<Extract<Described, { readonly what: What }>['args']>;
/** The arguments as a function's last parameter, which may be left out if the query requires none. */
export type ArgsParameter<What extends QueryKind> = object extends ArgsOf<What> ? [ArgsOf<What>?] : [ArgsOf<What>];
/** A query with its arguments. */
export type QueryCall = { [What in QueryKind]: { readonly what: What; readonly args: ArgsOf<What> } }[QueryKind];

type AnyQuery = QueryDescription<QueryKind, Fields, Fields>;
const BY_NUMBER = numbered(FEATURES.map(({ queries }) => queries as readonly unknown[] as AnyQuery[]));
export const QUERIES = new Map([...BY_NUMBER.values()].map((one) => [one.what, one]));
export const PUBLIC_QUERIES = [...QUERIES.values()].filter(({ isForGateways }) => !isForGateways);

/** Builds the request for a query. */
export function queryOf<What extends QueryKind>(what: What, args?: ArgsOf<What>) {
  return { type: 'query', what, args: args ?? {} } as { readonly type: 'query' } & QueryCall;
}

/** Why a query does not match its declaration; undefined if it does. */
export function problemIn({ what, args }: QueryCall): string | undefined {
  const fields = QUERIES.get(what)?.args;
  if (!fields) return 'the field "what" has to be the name of a query';
  try {
    // In JSON, people and rooms must be given by name, so replace their numeric IDs by '' for the JSON check. The conversion to
    // the wire format and back, below, then checks the IDs.
    const named = Object.entries(Object(args)).flatMap(([key, value]) =>
      Object.hasOwn(fields, key) && acceptsIds(fields[key] as Schema<unknown>) ? [[key, withoutIds(value)]] : [],
    );
    fromExactJson(fields, named.length > 0 ? { ...args, ...Object.fromEntries(named) } : args);
    fromRow(QueryCall, toRow(QueryCall, { what, args } as QueryCall), what);
  } catch (error) {
    if (error instanceof SchemaError) return error.message;
    throw error;
  }
}

function acceptsIds({ holds }: Schema<unknown>): boolean {
  if (holds.kind === 'text') return holds.orId === true;
  return holds.kind === 'list' ? acceptsIds(holds.item) : 'inner' in holds && acceptsIds(holds.inner);
}

function withoutIds(value: unknown): unknown {
  return Array.isArray(value) ? value.map((one) => (isCount(one) ? '' : one)) : isCount(value) ? '' : value;
}

/** A union with one member for each query, discriminated by `what`. */
function unionOf<Value extends { readonly what: QueryKind }>(fieldsOf: (query: AnyQuery) => Fields) {
  return converted(
    numberedUnion(new Map(Array.from(BY_NUMBER, ([number, one]) => [number, typed(one.what, fieldsOf(one))]))),
    ({ type, ...fields }) => ({ what: type, ...fields }) as Value,
    (value) => ({ ...value, type: value.what }),
  );
}

export const QueryCall = unionOf<QueryCall>(({ args }) => ({ args: record(args) }));
export const QueryResult = unionOf<QueryResult>(({ row }) => ({ rows: listOf(record(row)) }));

/** Building, measuring and encoding one row of a result takes about as long as this many lookups. */
const ROW_STEPS = 12;
/**
 * Each argument is charged like scanning this many items. The charge is fixed, so that a query's cost does not reveal
 * whether an argument names a hidden person or room.
 */
const ARGUMENT_ITEMS = 4;

/** Why a query has no result. */
export interface QueryRefusal {
  readonly code: 'not-found' | 'too-many-rows';
  readonly message: string;
}

/**
 * Answers a query. Clients count and filter the rows, so a result that is too large is refused, and never truncated.
 * @returns the result or refusal, and the work that it took, in steps (lib/steps.ts)
 */
export function answerQuery(
  call: QueryCall,
  context: QueryContext,
): { readonly answer: QueryResult | QueryRefusal; readonly steps: number } {
  const [answer, steps] = measureSteps(() => answerOf(call, context));
  return { answer, steps };
}

function answerOf({ what, args }: QueryCall, context: QueryContext): QueryResult | QueryRefusal {
  if (context.state.isGuest(context.person) && !GUEST_QUERIES.has(what))
    return { code: 'not-found', message: explain(refuse('not-for-guests')).message };
  const { answer, abridged, advice } = QUERIES.get(what) as AnyQuery;
  countScan(ARGUMENT_ITEMS * Object.values(args).flat().length);
  const all = answer(context, args);
  if (typeof all === 'string') return { code: 'not-found', message: all };
  countSteps(ROW_STEPS * all.length);
  if (fitsInResponse(all)) return { what, rows: all } as QueryResult;
  const rows: typeof all | undefined = abridged
    ? all.map((row) => ({ ...row, [abridged]: row[abridged] && '…' }))
    : undefined;
  const message = `the list of ${what} has ${all.length} rows, too many to send${advice ? `; ${advice}` : ''}`;
  return rows && fitsInResponse(rows) ? ({ what, rows } as QueryResult) : { code: 'too-many-rows', message };
}

function fitsInResponse(rows: readonly object[]): boolean {
  let bytes = 0;
  return rows.every((row) => {
    bytes += maxEncodedBytes(row);
    return bytes <= MAX_RESULT_BYTES;
  });
}

/** Whether a search or a page is full, so that further rows may exist. */
export function mayHaveMore({ what, rows }: QueryResult): boolean {
  return rows.length === QUERIES.get(what)?.maxRows;
}

/** Formats a query result as human-readable lines. */
export function formatQueryResult({ what, args, rows }: QueryCall & QueryResult, dateOf: DateOf): readonly string[] {
  return QUERIES.get(what)?.format(rows, args, dateOf) ?? [];
}
