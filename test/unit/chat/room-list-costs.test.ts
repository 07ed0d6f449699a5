/** A large chat has many more conversations than rooms. The queries that list rooms must not be charged for them. */
import { answerQuery, queryOf } from '../../../src/chat/api/queries';
import { keyFor, sender } from '../../support/people';
import { team } from './on-call';
import { ALICE, say } from './world';

test.each([
  queryOf('rooms'),
  queryOf('rooms', { room: 'lobby', position: 1 }),
  queryOf('archived'),
  queryOf('similar', { room: 'loby' }),
])('a new conversation does not change the cost of the query $what with the arguments $args', (call) => {
  const world = team();
  const stepsOf = () => answerQuery(call, { state: world.state, ...sender(keyFor(ALICE)) }).steps;
  const [steps, rooms] = [stepsOf(), world.state.roomsByKey.size];
  world.does(ALICE, say('@bob', 'hello'));
  expect([stepsOf(), world.state.roomsByKey.size]).toEqual([steps, rooms + 1]);
});
