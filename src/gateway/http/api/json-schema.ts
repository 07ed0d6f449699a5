/** The descriptions of lib/schema.ts as JSON Schema. */
import type { Fields, Schema } from '../../../lib/schema';

export type JsonSchema = Readonly<Record<string, unknown>>;

/** What an `optional` holds; undefined: this is none. */
function optionalIn({ holds }: Schema<unknown>): Schema<unknown> | undefined {
  const list = holds.kind === 'converted' ? holds.inner.holds : undefined;
  return list?.kind === 'list' && list.most === 1 ? list.item : undefined;
}

export function isRequired(schema: Schema<unknown>): boolean {
  return !optionalIn(schema) && !('fallback' in schema);
}

export function jsonSchemaOf(schema: Schema<unknown>): JsonSchema {
  return { ...shapeOf(optionalIn(schema) ?? schema), ...('fallback' in schema && { default: schema.fallback }) };
}

function shapeOf({ holds }: Schema<unknown>): JsonSchema {
  switch (holds.kind) {
    case 'count':
      return { type: 'integer', minimum: holds.least, maximum: holds.most };
    case 'text':
      return { type: 'string', pattern: holds.pattern?.source, maxLength: holds.most };
    case 'flag':
      return { type: 'boolean' };
    case 'one of':
      return { type: 'string', enum: holds.names };
    case 'list':
      return { type: 'array', items: jsonSchemaOf(holds.item) };
    case 'record':
      return objectOf(holds.fields);
    case 'converted':
    case 'checked':
      return shapeOf(holds.inner);
    default:
      return {};
  }
}

/** @param more fields that are JSON Schema already, and are required */
export function objectOf(fields: Fields, more: Readonly<Record<string, JsonSchema>> = {}): JsonSchema {
  const entries = Object.entries(fields);
  return {
    type: 'object',
    properties: { ...Object.fromEntries(entries.map(([name, one]) => [name, jsonSchemaOf(one)])), ...more },
    required: [...entries.flatMap(([name, one]) => (isRequired(one) ? [name] : [])), ...Object.keys(more)],
  };
}
