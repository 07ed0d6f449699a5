/**
 * Describes the number and layout of everything that is stored or sent: commands, events, tables, refusals, queries and messages.
 * Numbers are positions in lists, so a deleted entry would silently renumber the later ones. The data folders that were recorded
 * from releases are not enough to notice that, because they contain only some of the types.
 */
import { Entry } from '../../../src/chat/api/commands';
import { FEATURES } from '../../../src/chat/api/features';
import { QueryCall, QueryResult } from '../../../src/chat/api/queries';
import { numbered } from '../../../src/chat/rules/feature';
import { ChatFacts, TABLES } from '../../../src/chat/snapshot';
import { REFUSAL_TEXTS } from '../../../src/chat/values/refusal-texts';
import { type Schema, toRow } from '../../../src/lib/schema';
import { ClientRequest, ServerMessage } from '../../../src/protocol/wire/client';
import { FromClient, FromServer, ToClient, ToServer } from '../../../src/protocol/wire/frames';
import { PeerEnvelope, PeerMessage } from '../../../src/protocol/wire/peer';

const MESSAGES = { ClientRequest, ServerMessage, PeerMessage, FromClient, ToClient, FromServer, ToServer };
const QUERIES = { QueryCall, QueryResult };

/** Each table, and each member of a union or an enumeration, has its own line. So appending one changes no other line. */
export function storedLayouts(): readonly string[] {
  const lines = new Set<string>();
  const add = (place: string, schema: Schema<unknown>) => lines.add(`${place}: ${describe(place, schema)}`);

  function describe(name: string, schema: Schema<unknown>): string {
    const { holds } = schema;
    switch (holds.kind) {
      case 'record': {
        const fields = Object.entries(holds.fields).map(([field, one]) => `${field} ${describe(field, one)}`);
        return `${'type' in schema ? schema.type : ''}(${fields.join(', ')})`;
      }
      case 'list':
        return `[${describe(name, holds.item)}]`;
      case 'checked':
      case 'converted':
        return describe(name, holds.inner);
      case 'union':
        for (const [at, member] of holds.members.entries()) add(`type ${holds.numbers[at]}`, member);
        return 'union';
      case 'one of':
        for (const value of holds.names) lines.add(`${name} ${toRow(schema, value)}: ${value}`);
        return 'enum';
      default:
        return holds.kind;
    }
  }

  add('entry', Entry);
  add('snapshot', ChatFacts);
  for (const [at, { name, row }] of TABLES.entries()) add(`table ${at} ${name}`, row);
  // List only the number and kind of each event, not its fields. The fields are stored as JSON, so adding one is compatible.
  const kinds = numbered(FEATURES.map(({ events }) => events.map(({ kind }): string => kind)));
  for (const [number, kind] of kinds) lines.add(`event ${number}: ${kind}`);
  // A session stores its refusal by the name of the reason.
  for (const reason of Object.values(REFUSAL_TEXTS).flatMap(Object.keys)) lines.add(`refusal ${reason}`);
  // Two releases talk to each other during an upgrade.
  add('envelope', PeerEnvelope);
  for (const [name, schema] of Object.entries({ ...MESSAGES, ...QUERIES })) {
    describe(name, schema);
    const { holds } = 'inner' in schema.holds ? schema.holds.inner : schema;
    if (holds.kind === 'union')
      for (const [at, member] of holds.members.entries())
        lines.add(`${name} ${holds.numbers[at]}: ${'type' in member && member.type}`);
  }
  return [...lines];
}
