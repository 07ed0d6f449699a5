import type { Open } from '../../../src/chat/api/commands';
import { ALICE, BOB, World } from './world';

const VISITS: readonly Open['visit'][] = [undefined, 'reading', 'command', 'passer-by'];

test.each(VISITS)(
  'even an open cluster admits only known devices if they connect through a gateway (session kind: %s)',
  (visit) => {
    const world = new World();
    world.open(ALICE, 'alice');
    const relayed = { isRelayed: true, visit };
    expect([world.knock(BOB, 'bob', relayed), world.knock(ALICE, 'alice', relayed)]).toEqual(['not-invited', 'in']);
  },
);
