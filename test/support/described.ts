/** Formats the schemas of src/lib/schema.ts as text, for docs/reference/protocol.md. */

import { KINDS, numberOfKind } from '../../src/chat/api/event-kinds';
import { nameOrId, record, type Schema } from '../../src/lib/schema';
import { WireRuns } from '../../src/protocol/wire/events';

/** The record types that several protocol messages share, with their names. The protocol reference describes each only once. */
const NAMED = new Map<Schema<unknown>, string>([
  [nameOrId, 'name or ID'],
  [WireRuns, 'events'],
]);

/** Formats the members of a union as table rows with the wire number, the type and the fields. `only` restricts the table to some types. */
export function tableOf({ holds }: Schema<unknown>, only?: readonly string[]): string {
  if (holds.kind === 'converted') return tableOf(holds.inner, only);
  if (holds.kind !== 'union') throw new Error('only a union makes a table');
  const rows = holds.members.flatMap((member, place) => {
    const type = 'type' in member ? member.type : '';
    if (only && !only.includes(String(type))) return [];
    return [`| ${holds.numbers[place]} | \`${type}\` | ${fieldsOf(member)} |`];
  });
  return ['| | message | values |', '| ---: | --- | --- |', ...rows].join('\n');
}

/** The kinds of events as a table: number, kind, and the fields of its details. */
export function tableOfKinds(): string {
  const rows = [...KINDS.values()].map(
    ({ kind, details }) => `| ${numberOfKind(kind)} | \`${kind}\` | ${fieldsOf(record(details))} |`,
  );
  return ['| | kind | details |', '| ---: | --- | --- |', ...rows].join('\n');
}

/** The fields of a record, in order: `room: text, index`. Those without a type are numbers. */
export function fieldsOf(schema: Schema<unknown>): string {
  const { holds } = schema;
  if (holds.kind === 'checked' || holds.kind === 'converted') return fieldsOf(holds.inner);
  if (holds.kind !== 'record') return formatSchema(schema);
  return Object.entries(holds.fields)
    .map(([name, field]) => {
      const words = formatSchema(field);
      return words === 'number' || words === name ? name : `${name}: ${words}`;
    })
    .join(', ');
}

function formatSchema(schema: Schema<unknown>): string {
  const { holds } = schema;
  const named = NAMED.get(schema);
  if (named) return named;
  switch (holds.kind) {
    case 'count':
      return 'number';
    case 'text':
    case 'bytes':
    case 'flag':
      return holds.kind;
    case 'one of':
      return holds.names.map((name) => `\`${name}\``).join(' or ');
    case 'list':
      return `[${NAMED.get(holds.item) ?? fieldsOf(holds.item)}]`;
    case 'record':
      return `(${fieldsOf(schema)})`;
    case 'union':
      return 'message';
    case 'checked':
    case 'converted':
      return formatSchema(holds.inner);
    case 'custom':
      return holds.name;
  }
}
