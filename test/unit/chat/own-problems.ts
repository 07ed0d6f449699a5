/** Test helpers for the pages about Synod's own problems. */

import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { keyFor } from '../../support/people';
import { CAROL, GATEWAY, nicksOf } from './on-call';
import { subscribing, VAPID } from './subscribing';
import { ALICE, BOB, type Done, World } from './world';

/** Creates a chat in which Alice and Bob are admins, and Carol is a member. All are in the lobby, and get push notifications. */
export function withTwoAdmins(version?: number): World {
  const world = World.withTwo(FIRST_LIMITS, version).governedBy(ALICE, { gatewayKey: keyFor(GATEWAY) });
  world.open(CAROL, 'carol');
  world.join(CAROL, 'lobby');
  world.does(ALICE, { type: 'role', who: 'bob', role: 'admin' });
  world.open(GATEWAY, '', { visit: 'reading' });
  world.does(GATEWAY, { type: 'send-pushes', vapid: VAPID, position: 0 });
  for (const session of [ALICE, BOB, CAROL]) world.does(session, subscribing(session));
  return world;
}

/** Lists the pages among these events, such as `bob in lobby`. A page in a conversation with `_synod` has only the name. */
export function pagesIn(world: World, { events }: Pick<Done, 'events'>): readonly string[] {
  const pages = events.flatMap(({ kind, room, details = '{}' }) => {
    const { state, called } = JSON.parse(details);
    if (kind !== 'urgency' || state !== 'waiting' || called.length === 0) return [];
    return nicksOf(world, called) + (room.includes(keyFor(ALICE)) || room.includes(keyFor(BOB)) ? '' : ` in ${room}`);
  });
  return pages.sort();
}
