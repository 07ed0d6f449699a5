/**
 * Schemas for the data in messages, in the log and in snapshots. Each schema gives a type, a writer, a validating reader and, in
 * tests, random values (test/unit/lib/values.ts):
 *
 *   const Mark = record({ room: text, index: count });
 *   type Mark = Of<typeof Mark>;                         // { readonly room: string; readonly index: number }
 *   toRow(Mark, { room: 'lobby', index: 7 });            // ['lobby', 7]
 *   fromRow(Mark, ['lobby', -7], 'mark');                // throws SchemaError: "index: not a whole number …"
 *
 * A **row** is an array with the values of all fields in order, without their names. The fields of a nested record are flattened
 * into the same row. A list is one value of the row: an array with the fields of all its items, one item after the other. Rows
 * are compact and quick to validate.
 *
 * `fromJson` reads the same fields by their names. Hand-written files are validated with zod instead (config/schema.ts).
 */

/** The default maximum length of a list. */
const MAX_ITEMS = 256 * 1024;
/** Byte fields below this size are copied. A view would keep alive the whole 8 KiB buffer in which ZeroMQ received them. */
const MIN_VIEWED = 4096;
/** V8 turns an object into a slow hash table if more than about this many fields are added to it by computed names. */
const MAX_ADDED_FIELDS = 19;
/** All empty lists that are read share this one, to save memory. */
const NO_ITEMS = Object.freeze([]);

/** Takes the place of a deleted entry in a list whose positions are wire numbers, so that the later entries keep theirs. */
export const RETIRED = Symbol('retired');
export type Retired = typeof RETIRED;

/** A row or JSON object does not match its schema. The message names the field and is safe to print. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError';
}

export interface Schema<Value> {
  /** How many array elements a value occupies when it is serialized. */
  readonly width: number;
  readonly holds: Holds;
  write(value: Value, row: unknown[]): void;
  /** Reads and validates the value that starts at index `at`. @param name the field's name, for errors @throws SchemaError */
  read(row: readonly unknown[], at: number, name: string): Value;
  /** Reads a value whose JSON form differs from its array form. `value` is undefined for an absent field. @throws SchemaError */
  readJson?(value: unknown, name: string): Value;
  /**
   * Returns a short row that stands for the value in the digest of the chat state. Define it if encoding the whole
   * value after each round would be too slow.
   */
  digested?(value: Value): readonly unknown[];
}

/** Describes a record with a fixed `type`. */
export interface TypedSchema<Value> extends Schema<Value> {
  readonly type: string;
}

/** The TypeScript type of a schema's values. */
export type Of<Described> = Described extends Schema<infer Value> ? Value : never;

/** A schema's structure as data, from which tests and documentation are generated. */
export type Holds =
  | { readonly kind: 'count'; readonly min: number; readonly max: number }
  | { readonly kind: 'text'; readonly pattern?: RegExp; readonly max?: number; readonly orId?: boolean }
  | { readonly kind: 'flag' }
  | { readonly kind: 'bytes'; readonly length?: number }
  | { readonly kind: 'one of'; readonly names: readonly string[] }
  | { readonly kind: 'list'; readonly item: Schema<unknown>; readonly max: number }
  | { readonly kind: 'record'; readonly fields: Fields }
  | { readonly kind: 'union'; readonly members: readonly Schema<unknown>[]; readonly numbers: readonly number[] }
  | { readonly kind: 'converted'; readonly inner: Schema<unknown>; readonly from: (inner: unknown) => unknown }
  | { readonly kind: 'checked'; readonly inner: Schema<unknown>; readonly passes: (value: unknown) => boolean }
  // `custom` has a hand-written writer and reader, for speed.
  | { readonly kind: 'custom'; readonly name: string };

export type Fields = { readonly [name: string]: Schema<unknown> };
type Flat<Value> = { [Name in keyof Value]: Value[Name] };
type All<Described extends Fields> = { readonly [Name in keyof Described]: Of<Described[Name]> };
type OptionalIn<Described extends Fields> = {
  [Name in keyof Described]: undefined extends Of<Described[Name]> ? Name : never;
}[keyof Described];
export type ValuesOf<Described extends Fields> = Flat<
  Omit<All<Described>, OptionalIn<Described>> & Partial<Pick<All<Described>, OptionalIn<Described>>>
>;
type WithDefault<Described> = {
  [Name in keyof Described]: Described[Name] extends { fallback: unknown } ? Name : never;
}[keyof Described];
/** The JSON shape that `fromJson` accepts for these fields. Fields with a default are optional. */
export type JsonOf<Described> = Described extends Fields
  ? Flat<ValuesOf<Omit<Described, WithDefault<Described>>> & Partial<Pick<All<Described>, WithDefault<Described>>>>
  : never;
export type Typed<Type extends string, Described extends Fields> = Flat<{ readonly type: Type } & ValuesOf<Described>>;

/** Serializes a value as a row: a flat array of its fields' values, without their names. */
export function toRow<Value>(schema: Schema<Value>, value: Value): unknown[] {
  const row: unknown[] = [];
  schema.write(value, row);
  return row;
}

/** Deserializes and validates an array written by `toRow`. @param name names the value in errors @throws SchemaError */
export function fromRow<Value>(schema: Schema<Value>, row: unknown, name: string): Value {
  if (!Array.isArray(row)) throw new SchemaError(`${name}: not a list`);
  if (row.length !== schema.width) throw new SchemaError(`${name}: ${row.length} values, not ${schema.width}`);
  return schema.read(row, 0, name);
}

/**
 * Reads and validates `fields` from a JSON object, and ignores other keys.
 * Supports only fields that serialize to a single array element.
 * @throws SchemaError
 */
export function fromJson<Described extends Fields>(fields: Described, object: object): ValuesOf<Described> {
  const values = Object.entries(fields).map(([name, schema]) => {
    return [name, jsonValue(schema, (object as Record<string, unknown>)[name], name)] as const;
  });
  return Object.fromEntries(values.filter(([, value]) => value !== undefined)) as ValuesOf<Described>;
}

/**
 * Like `fromJson`, but refuses unknown keys, also in nested objects. The keys of `more` are allowed too, and their
 * values are passed through unchecked.
 * @throws SchemaError
 */
export function fromExactJson(fields: Fields, given: unknown, more: object = {}): Readonly<Record<string, unknown>> {
  if (typeof given !== 'object' || given === null || Array.isArray(given))
    throw new SchemaError('the request needs a JSON object, not an array or a single value');
  const other = Object.keys(given).find((name) => !Object.hasOwn(fields, name) && !Object.hasOwn(more, name));
  for (const [name, schema] of Object.entries(fields)) refuseNestedKeys(schema, Reflect.get(given, name));
  if (other === undefined) return { ...given, ...fromJson(fields, given) };
  const allowed = Object.keys({ ...fields, ...more }).join(', ') || 'none';
  throw new SchemaError(`unknown field ${other.slice(0, 32).toWellFormed()}; allowed: ${allowed}`);
}

function refuseNestedKeys({ holds }: Schema<unknown>, given: unknown): void {
  if (typeof given !== 'object' || given === null) return;
  if (holds.kind === 'converted') refuseNestedKeys(holds.inner, given);
  if (holds.kind === 'list') for (const item of [given].flat()) refuseNestedKeys(holds.item, item);
  if (holds.kind === 'record') fromExactJson(holds.fields, given);
}

function jsonValue<Value>(schema: Schema<Value>, value: unknown, name: string): Value {
  if (schema.readJson) return schema.readJson(value, name);
  const { holds } = schema;
  if (value === undefined) throw new SchemaError(`${name} is missing`);
  if (holds.kind === 'one of') {
    if (holds.names.includes(value as string)) return value as Value;
    throw new SchemaError(`${name} has to be one of ${holds.names.join(', ')}`);
  }
  if (holds.kind === 'text' && typeof value !== 'string') throw new SchemaError(`${name} has to be a text`);
  if (holds.kind === 'flag' && typeof value !== 'boolean') throw new SchemaError(`${name} has to be true or false`);
  if (holds.kind === 'count' && !isCount(value)) throw new SchemaError(`${name} has to be a whole number, 0 or more`);
  return schema.read([value], 0, name);
}

// ---- One value ----------------------------------------------------------------------------------------------------

/** Whether a value is a whole number from 0 to 2^53 − 1. Minus zero is not, although it equals 0. */
export function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 && !Object.is(value, -0);
}

/** A whole number from `min` to `max`, both included. */
export function countFrom(min: number, max = Number.MAX_SAFE_INTEGER): Schema<number> {
  return leaf({ kind: 'count', min, max }, (value, name) => {
    if (isCount(value) && value >= min && value <= max) return value;
    throw new SchemaError(`${name}: not a whole number from ${min} to ${max}`);
  });
}

export function countTo(max: number): Schema<number> {
  return countFrom(0, max);
}

export const count = countFrom(0);

/** A string. Its length is not checked here, because the binary decoder already limits it. */
export const text: Schema<string> = leaf({ kind: 'text' }, (value, name) => {
  if (typeof value === 'string') return value;
  throw new SchemaError(`${name}: not a text`);
});

/** A string of limited length, counted in UTF-16 code units. */
export function textTo(max: number): Schema<string> {
  return leaf({ kind: 'text', max }, (value, name) => {
    if (typeof value === 'string' && value.length <= max) return value;
    throw new SchemaError(`${name}: not a text of at most ${max} characters`);
  });
}

/** A string that matches `pattern`. @param what describes such a string in error messages, such as "a session id" */
export function textLike(pattern: RegExp, what: string): Schema<string> {
  return leaf({ kind: 'text', pattern }, (value, name) => {
    if (typeof value === 'string' && pattern.test(value)) return value;
    throw new SchemaError(`${name}: not ${what}`);
  });
}

/** Refers to a room or person by its name, which may change, or by its permanent ID. The public JSON form accepts only the name. */
export const nameOrId: Schema<string | number> = leaf({ kind: 'text', orId: true }, (value, name) => {
  if (typeof value === 'string' || isCount(value)) return value;
  throw new SchemaError(`${name}: neither a name nor an ID`);
});

export const flag: Schema<boolean> = leaf({ kind: 'flag' }, (value, name) => {
  if (typeof value === 'boolean') return value;
  throw new SchemaError(`${name}: neither true nor false`);
});

export const bytes: Schema<Uint8Array> = leaf({ kind: 'bytes' }, readBytes);

export function bytesOf(length: number): Schema<Uint8Array> {
  return leaf({ kind: 'bytes', length }, (value, name) => {
    const found = readBytes(value, name);
    if (found.length !== length) throw new SchemaError(`${name}: ${found.length} bytes, not ${length}`);
    return found;
  });
}

/**
 * Reads a byte field, which may be a view into a received message. A short field is copied, because the view could keep a much
 * larger buffer alive. A long field is most of its message anyway, so it stays a view.
 */
function readBytes(value: unknown, name: string): Uint8Array {
  if (!(value instanceof Uint8Array)) throw new SchemaError(`${name}: not bytes`);
  return value.length < MIN_VIEWED ? Uint8Array.prototype.slice.call(value) : value;
}

/** An enum of strings. A value is serialized as its index in `names`, so add new names at the end, and replace a deleted one with `RETIRED`. */
export function oneOf<const Name extends string>(names: readonly (Name | Retired)[]): Schema<Name> {
  return {
    width: 1,
    holds: { kind: 'one of', names: names.filter((name) => name !== RETIRED) },
    write: (value, row) => void row.push(names.indexOf(value)),
    read: (row, at, name) => {
      const place = row[at];
      const found = isCount(place) ? names[place] : undefined;
      if (typeof found !== 'string') throw new SchemaError(`${name}: unknown kind`);
      return found;
    },
  };
}

function leaf<Value>(holds: Holds, read: (value: unknown, name: string) => Value): Schema<Value> {
  return {
    width: 1,
    holds,
    write: (value, row) => void row.push(value),
    read: (row, at, name) => read(row[at], name),
  };
}

// ---- Several values -----------------------------------------------------------------------------------------------

export function listOf<Item>(item: Schema<Item>, max = MAX_ITEMS): Schema<readonly Item[]> {
  const { width } = item;
  return {
    width: 1,
    holds: { kind: 'list', item, max },
    write: (items, row) => {
      const all: unknown[] = [];
      for (const one of items) item.write(one, all);
      row.push(all);
    },
    read: (row, at, name) => {
      const all = valuesOfList(row[at], width, max, name);
      if (all.length === 0) return NO_ITEMS;
      const items = new Array<Item>(all.length / width);
      for (let index = 0; index < items.length; index += 1) items[index] = item.read(all, index * width, name);
      return items;
    },
    readJson: (all, name) => {
      if (!Array.isArray(all) || all.length > max) throw new SchemaError(`${name} has to be a list of at most ${max}`);
      return all.map((one) => jsonValue(item, one, name));
    },
  };
}

function valuesOfList(all: unknown, width: number, max: number, name: string): readonly unknown[] {
  if (Array.isArray(all) && all.length <= max * width && all.length % width === 0) return all;
  throw new SchemaError(`${name}: not a list of at most ${max}`);
}

/**
 * Like `listOf(record(fields))`, for fields that are strings or numbers. It keeps the list in memory as one flat array,
 * which saves an object for each item.
 */
export function flatListOf<Described extends Readonly<Record<string, Schema<string> | Schema<number>>>>(
  fields: Described,
  max = MAX_ITEMS,
): Schema<readonly Of<Described[keyof Described]>[]> {
  const names = Object.keys(fields);
  const schemas = Object.values(fields);
  const inner = listOf(recordWith(fields), max);
  return {
    width: 1,
    holds: { kind: 'converted', inner, from: (items) => toRow<unknown>(inner, items)[0] },
    write: (values, row) => void row.push(values.slice()),
    read: (row, at, name) => {
      const all = valuesOfList(row[at], names.length, max, name);
      for (let index = 0; index < all.length; index += 1)
        schemas[index % names.length]?.read(all, index, names[index % names.length] as string);
      return all as Of<Described[keyof Described]>[];
    },
  };
}

export function record<const Described extends Fields>(fields: Described): Schema<ValuesOf<Described>> {
  return recordWith(fields) as Schema<ValuesOf<Described>>;
}

/** A record that is a nested object in JSON. When serialized as an array, its fields are inlined like any record's. */
export function nested<const Described extends Fields>(fields: Described): Schema<ValuesOf<Described>> {
  return { ...record(fields), readJson: (value) => fromJson(fields, Object(value)) };
}

/** A record with a `type`, for use in a union. */
export function typed<const Type extends string, const Described extends Fields>(
  type: Type,
  fields: Described,
): TypedSchema<Typed<Type, Described>> {
  return { type, ...(recordWith(fields, type) as unknown as Schema<Typed<Type, Described>>) };
}

/** @param type a constant that is added to every decoded value as its `type` property */
function recordWith(fields: Fields, type?: string): Schema<{ readonly [name: string]: unknown }> {
  let width = 0;
  const parts = Object.entries(fields).map(([name, schema]) => {
    const place = width;
    width += schema.width;
    return { name, schema, place };
  });
  const template = parts.length > MAX_ADDED_FIELDS && Object.fromEntries(parts.map(({ name }) => [name, undefined]));
  return {
    width,
    holds: { kind: 'record', fields },
    write: (value, row) => {
      for (const { name, schema } of parts) schema.write(value[name], row);
    },
    read: (row, at) => {
      const value: { [name: string]: unknown } = template ? { ...template } : {};
      if (type !== undefined) value.type = type;
      for (const { name, schema, place } of parts) value[name] = schema.read(row, at + place, name);
      return value;
    },
  };
}

/**
 * A union of records, discriminated by `type`. A value is serialized as one array: the index of its schema in the union, then its
 * fields. So add new members at the end, and replace a deleted one with `RETIRED`.
 */
export function union<const Members extends readonly (TypedSchema<{ readonly type: string }> | Retired)[]>(
  ...members: Members
) {
  type Member = Exclude<Members[number], Retired>;
  const inUse = [...members.entries()].filter((entry): entry is [number, Member] => entry[1] !== RETIRED);
  return numberedUnion(new Map(inUse));
}

/** Like `union`, but with an explicit tag number for each member instead of its index. */
export function numberedUnion<Member extends TypedSchema<{ readonly type: string }>>(
  numbered: ReadonlyMap<number, Member>,
): Schema<Of<Member>> & { readonly members: readonly Member[] } {
  const members = [...numbered.values()];
  const numbers = new Map(Array.from(numbered, ([number, { type }]) => [type, number]));
  return {
    members,
    width: 1,
    holds: { kind: 'union', members, numbers: [...numbered.keys()] },
    write: (value, row) => {
      const number = numbers.get((value as { readonly type: string }).type) as number;
      const fields: unknown[] = [number];
      (numbered.get(number) as Schema<unknown>).write(value, fields);
      row.push(fields);
    },
    read: (row, at, name) => {
      const fields = Array.isArray(row[at]) ? (row[at] as readonly unknown[]) : [];
      const [number] = fields;
      const member = isCount(number) ? numbered.get(number) : undefined;
      if (!member) throw new SchemaError(`${name}: unknown kind`);
      const { type } = member;
      if (fields.length !== 1 + member.width) {
        throw new SchemaError(`${type}: ${fields.length - 1} values, not ${member.width}`);
      }
      return member.read(fields, 1, type) as Of<Member>;
    },
  };
}

/** A value that may be missing. It is serialized as a list with one item or none. */
export function optional<Value>(schema: Schema<Value>): Schema<Value | undefined> {
  const inList = converted(
    listOf(schema, 1),
    ([value]) => value,
    (value) => (value === undefined ? [] : [value]),
  );
  return { ...inList, readJson: (value, name) => (value === undefined ? undefined : jsonValue(schema, value, name)) };
}

/** A field that defaults to `fallback` if it is absent in JSON. The array form always includes the field. */
export function withDefault<Value>(
  schema: Schema<Value>,
  fallback: Value,
): Schema<Value> & { readonly fallback: Value } {
  return { ...schema, fallback, readJson: (value = fallback, name) => jsonValue(schema, value, name) };
}

// ---- Other descriptions -------------------------------------------------------------------------------------------

/** Wraps a schema with conversions between a value's serialized form and its form in memory. */
export function converted<Inner, Value>(
  inner: Schema<Inner>,
  from: (inner: Inner) => Value,
  to: (value: Value) => Inner,
): Schema<Value> {
  return {
    width: inner.width,
    holds: { kind: 'converted', inner, from: from as (inner: unknown) => unknown },
    write: (value, row) => inner.write(to(value), row),
    read: (row, at, name) => from(inner.read(row, at, name)),
  };
}

/** Passes each value that is read through `build`, which may change its layout in memory but none of its fields. */
export function rebuilt<Inner, Value extends Inner>(
  inner: Schema<Inner>,
  build: (read: Inner) => Value,
): Schema<Value> {
  const { width, holds, write } = inner;
  return { width, holds, write, read: (row, at, name) => build(inner.read(row, at, name)) };
}

/** Adds a validation that runs on reading. @param problem the error text if it fails, such as "ends before it begins" */
export function checked<Described extends Schema<unknown>>(
  inner: Described,
  passes: (value: Of<Described>) => boolean,
  problem: string,
): Described {
  return {
    ...inner,
    holds: { kind: 'checked', inner, passes: passes as (value: unknown) => boolean },
    read: (row: readonly unknown[], at: number, name: string) => {
      const value = inner.read(row, at, name);
      if (!passes(value as Of<Described>)) throw new SchemaError(`${name}: ${problem}`);
      return value;
    },
  };
}
