/** Converts the schemas of lib/schema.ts to JSON Schema. */
import type { Fields, Schema } from '../../lib/schema';

export type JsonSchema = Readonly<Record<string, unknown>>;
/** The fields of an object. Fields given as plain JSON Schema are always required. */
export type Properties = Readonly<Record<string, Schema<unknown> | JsonSchema>>;

/** The inner schema of an `optional`; undefined for any other schema. */
function optionalIn({ holds }: Schema<unknown>): Schema<unknown> | undefined {
  const list = holds.kind === 'converted' ? holds.inner.holds : undefined;
  return list?.kind === 'list' && list.max === 1 ? list.item : undefined;
}

export function isRequired(schema: Schema<unknown>): boolean {
  return !optionalIn(schema) && !('fallback' in schema);
}

export function jsonSchemaOf(schema: Schema<unknown>): JsonSchema {
  return { ...shapeOf(schema), ...('fallback' in schema && { default: schema.fallback }) };
}

function shapeOf(schema: Schema<unknown>): JsonSchema {
  const inner = optionalIn(schema);
  if (inner) return shapeOf(inner);
  const { holds } = schema;
  switch (holds.kind) {
    case 'count':
      return { type: 'integer', format: 'int64', minimum: holds.min, maximum: holds.max };
    case 'text':
      return { type: 'string', pattern: holds.pattern?.source, maxLength: holds.max };
    case 'flag':
      return { type: 'boolean' };
    case 'one of':
      return { type: 'string', enum: holds.names };
    case 'list':
      return { ...arrayOf(jsonSchemaOf(holds.item)), maxItems: holds.max };
    case 'record':
      return objectOf(holds.fields);
    case 'converted':
    case 'checked':
      return shapeOf(holds.inner);
    default:
      return {};
  }
}

export function objectOf(properties: Properties): JsonSchema {
  const entries = Object.entries(properties);
  return {
    type: 'object',
    properties: Object.fromEntries(entries.map(([name, one]) => [name, isSchema(one) ? jsonSchemaOf(one) : one])),
    required: entries.flatMap(([name, one]) => (!isSchema(one) || isRequired(one) ? [name] : [])),
  };
}

/** Adds `additionalProperties: false` to every object in a schema, because requests must not have unknown fields. */
export function closed(schema: JsonSchema): JsonSchema {
  return JSON.parse(JSON.stringify(schema), (_, part) =>
    part?.type === 'object' ? { ...part, additionalProperties: false } : part,
  );
}

function isSchema(property: Properties[string]): property is Schema<unknown> {
  return 'holds' in property;
}

export function arrayOf(items: JsonSchema): JsonSchema {
  return { type: 'array', items };
}

/** Refers to one of the named schemas of the OpenAPI document. */
export function ref(name: string): { readonly $ref: string } {
  return { $ref: `#/components/schemas/${name}` };
}

/** The fields of a `record` schema. Any other kind of schema has no fields. */
export function fieldsOf({ holds }: Schema<unknown>): Fields {
  return holds.kind === 'record' ? holds.fields : {};
}
