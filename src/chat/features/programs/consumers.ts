/** Consumers: named cursors that record how far a program has processed events. `advance` moves one (exactly-once.ts). */
import { count, optional, text } from '../../../lib/schema';
import { command, feature, listed, query, type Result } from '../../rules/feature';
import { ConsumerName, MAX_CONSUMERS } from '../../state/people';
import { refuse } from '../../values/refusals';
import { releaseKeys, UsedKeys } from './exactly-once';

const addConsumer = command('add-consumer', { name: ConsumerName }, ({ state, person }, { name }): Result => {
  const { consumers } = person;
  if (consumers.some((one) => one.name === name)) return undefined;
  if (consumers.length >= MAX_CONSUMERS) return refuse('own-list-full', MAX_CONSUMERS, 'consumers');
  person.consumers = [...consumers, { name, position: state.position }];
}).publish('create a consumer at the end of the log; one that exists keeps its position');

const removeConsumer = command('remove-consumer', { name: ConsumerName }, ({ person }, { name }): Result => {
  person.consumers = person.consumers.filter((one) => one.name !== name);
  return undefined;
}).publish('remove one of your consumers, and forget its position');

const list = query('consumers', {
  summary: 'your consumers, or one of them, each with the position of the last event that it has handled',
  args: { name: optional(text) },
  row: { name: text, position: count },
  answer: ({ state, person }, { name }) =>
    (state.people.get(person)?.consumers ?? []).filter((one) => !name || one.name === name),
  format: (rows) => listed('your consumers', rows, ({ name, position }) => `${name}: at position ${position}`),
});

export const consumers = feature({
  commands: [addConsumer, removeConsumer],
  queries: [list],
  tables: [UsedKeys],
  triggers: { release: releaseKeys },
  access: { guests: ['add-consumer', 'remove-consumer', 'consumers'] },
});
