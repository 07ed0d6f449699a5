/** A chat with groups, for the tests of mentions and urgent messages. */

import type { Command } from '../../../src/chat/api/commands';
import { asPerson } from '../../../src/chat/values/actor';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { resolveHandovers, resolveTexts } from '../../../src/server/clients/resolve';
import { keyFor } from '../../support/people';
import { ALICE, BOB, code, type Done, id, World } from './world';

export const [CAROL, DAVE, OUTSIDER, BOT, GUEST, GATEWAY] = [0xc, 0xd, 0xe, 0xb07, 0x60, 0xd00].map(id) as [
  string,
  string,
  string,
  string,
  string,
  string,
];

export const setGroup = (group: string, ...nicks: readonly string[]): Command => ({ type: 'set-group', group, nicks });

export const setFallback = (group: string, fallback: string, afterMinutes = 7): Command => ({
  type: 'set-group-fallback',
  ...{ group, fallback, afterMinutes },
});

/** Creates a chat whose admin is Alice. Everybody except the user `outsider` is in the lobby, and Bob owns the bot. */
export function team(version?: number): World {
  const world = World.withTwo(FIRST_LIMITS, version).governedBy(ALICE, { gatewayKey: keyFor(GATEWAY) });
  for (const [session, nick] of [
    [CAROL, 'carol'],
    [DAVE, 'dave'],
    [OUTSIDER, 'outsider'],
  ] as const) {
    world.open(session, nick);
    if (session !== OUTSIDER) world.join(session, 'lobby');
  }
  world.does(BOB, { type: 'add-bot', nick: 'rota', room: 'lobby', renew: false, code: code('rota') });
  world.open(BOT, '', { code: code('rota') });
  world.does(ALICE, { type: 'invite-guest', nick: 'gus', room: 'lobby', until: 0, code: code('gus') });
  world.open(GUEST, '', { code: code('gus') });
  return world;
}

/** Applies a command with the mentions and handovers that a server would find. */
export function post(world: World, session: string, command: Command): Done {
  const { state } = world;
  const group = world.group(session, command);
  const actor = asPerson(state.sessions.get(session)?.person ?? '');
  const resolved = resolveTexts(state, actor, group);
  const plans = resolveHandovers(state, actor, group, world.timeMs + world.jumpMs);
  const facts = { group, messages: [], erasedAt: state.lastErasure.round, resolved };
  return world.apply(plans.length > 0 ? { type: 'planned', ...facts, plans } : { type: 'resolved', ...facts });
}

export function nicksOf({ state }: World, numbers: readonly number[] = []): string {
  return numbers.map((number) => state.personNumbered(number)?.nick).join();
}
