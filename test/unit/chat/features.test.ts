/** Tests what is generated from the declarations of the chat's features: command and event names, binary encodings, and JSON forms. */

import fc from 'fast-check';
import { GroupCommand, PUBLIC_COMMANDS } from '../../../src/chat/api/commands';
import { ALL_MESSAGE_KINDS, type Detailed, encodeDetails, KINDS } from '../../../src/chat/api/event-kinds';
import { FEATURES } from '../../../src/chat/api/features';
import { eventsOf, runOf } from '../../../src/chat/values/events';
import { parseJsonInput } from '../../../src/client/commands/input';
import { eventOf } from '../../../src/client/session/log-events';
import { fromRow, record, toRow } from '../../../src/lib/schema';
import { WireRuns } from '../../../src/protocol/wire/events';
import { BlockWriter, runsOf } from '../../../src/store/history/block';
import { valuesOf } from '../lib/values';
import { ALICE } from './world';

const COMMON = {
  position: 9,
  round: 2,
  time: 3,
  room: 'lobby',
  index: 4,
  session: ALICE,
  nick: 'ann',
  author: 7,
  seq: 1,
};
const RUNS = { numRuns: 10 };

test('command names and event kinds are unique', () => {
  const types = GroupCommand.members.map(({ type }) => type);
  expect(new Set(types).size).toBe(types.length);
  expect(KINDS.size).toBe(FEATURES.flatMap(({ events }): readonly unknown[] => events).length);
});

test.each([...KINDS.values()])(
  'an event of the kind $kind keeps its fields when it is stored and when it is sent',
  async ({ kind, details }) => {
    for (const name of Object.keys(details))
      expect([...Object.keys(COMMON), 'type', 'kind', 'event', 'text', 'target']).not.toContain(name);
    await fc.assert(
      fc.property(valuesOf(record(details)), (values) => {
        const event = {
          ...COMMON,
          kind,
          text: 'text',
          target: 2,
          details: encodeDetails({ kind, ...values } as Detailed),
        };
        const writer = new BlockWriter();
        const stored = runsOf(writer.add(runOf(event)) ?? writer.block ?? expect.anything());
        const [received = event] = eventsOf(fromRow(WireRuns, toRow(WireRuns, stored), 'runs'));
        expect(received).toEqual(event);
        const given = JSON.parse(JSON.stringify(values));
        expect(eventOf(received)).toMatchObject({
          type: ALL_MESSAGE_KINDS.has(kind) ? 'message' : 'room-event',
          author: 7,
          target: 2,
          ...given,
        });
      }),
      RUNS,
    );
  },
);

test('a client skips unknown kinds of events, and ignores unknown details', () => {
  const event = { ...COMMON, text: '' };
  expect(eventOf({ ...event, kind: 'unknown' })).toBeUndefined();
  expect(eventOf({ ...event, kind: 'option', details: '{"rule":"new"}' })).toBeUndefined();
  expect(eventOf({ ...event, kind: 'kick', details: '{"by":"bob","new":1}' })).toEqual(
    eventOf({ ...event, kind: 'kick', details: '{"by":"bob"}' }),
  );
  expect(eventOf({ ...event, kind: 'message', details: 'new' })).toMatchObject({ type: 'message' });
});

test.each(PUBLIC_COMMANDS)('the command $type can be sent as JSON', async (described) => {
  await fc.assert(
    fc.property(valuesOf(described), (invented) => {
      // The JSON API refers to people and rooms only by name, so numeric IDs are converted to strings.
      const names = Object.entries(described.fields).filter(([, { holds }]) =>
        JSON.stringify(holds).includes('"orId":true'),
      );
      const asName = (value: unknown) => (Array.isArray(value) ? value.map(String) : value?.toString());
      const command = {
        ...invented,
        ...Object.fromEntries(names.map(([key]) => [key, asName(Object(invented)[key])])),
      };
      expect(parseJsonInput(JSON.stringify(command), '').action).toEqual({ type: 'command', command });
    }),
    RUNS,
  );
});
