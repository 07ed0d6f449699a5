/** Consumers: named cursors that record how far a program has processed events. `advance` moves one (exactly-once.ts). */
import { count, text } from '../../lib/schema';
import { command, feature, listed, query, type Result } from '../feature';
import { ConsumerName, MAX_CONSUMERS } from '../people/people';
import { refuse } from '../refusals';
import { setConsumers, UsedKeys } from '../sessions/exactly-once';

/** Creates a consumer at the end of the log. If it already exists, its position is unchanged. */
const addConsumer = command('add-consumer', { name: ConsumerName }, ({ state, person }, { name }): Result => {
  const { consumers } = person;
  if (consumers.some((one) => one.name === name)) return undefined;
  if (consumers.length >= MAX_CONSUMERS) return refuse('own-list-full', MAX_CONSUMERS, 'consumers');
  setConsumers(state, person, [...consumers, { name, position: state.position }]);
});

const removeConsumer = command('remove-consumer', { name: ConsumerName }, ({ state, person }, { name }): Result => {
  const others = person.consumers.filter((one) => one.name !== name);
  setConsumers(state, person, others);
  return undefined;
});

/** Lists the sender's consumers, or only the one named. `position`: that of the last event that the consumer has handled. */
const list = query('consumers', {
  row: { name: text, position: count },
  answer: ({ state, person, name }) =>
    (state.people.get(person)?.consumers ?? []).filter((one) => name === '' || one.name === name),
  format: (rows) => listed('your consumers', rows, ({ name, position }) => `${name}: at position ${position}`),
});

export const consumers = feature({ commands: [addConsumer, removeConsumer], queries: [list], tables: [UsedKeys] });
