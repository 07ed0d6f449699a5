/** A chat in which a trusted webhook pages people who have phones, for the tests of coverage and of the refusals. */

import type { Command } from '../../../src/chat/api/commands';
import { conversationKey } from '../../../src/chat/state/rooms';
import { keyFor } from '../../support/people';
import { alert, HOOK, START_MS } from '../chat/monitor';
import { CAROL, DAVE, GATEWAY, nicksOf, OUTSIDER, post, setGroup, team } from '../chat/on-call';
import { subscribing, VAPID } from '../chat/subscribing';
import { ALICE, BOB, code, type Done, type World } from '../chat/world';

/** Returns the message of the refusal of a command, or `ok`. */
export function answerTo(world: World, session: string, command: Command): string {
  return world.does(session, command).outcomes[0]?.refusal?.message ?? 'ok';
}

export function must(world: World, session: string, ...commands: readonly Command[]): Done {
  const done = world.does(session, ...commands);
  expect(done.outcomes.flatMap(({ refusal }) => refusal?.message ?? [])).toEqual([]);
  return done;
}

export const route = (group?: string, nick = 'monitor'): Command => ({
  type: 'set-alert-group',
  ...{ nick, group, severity: 'critical' },
});
export const roomOption = (option: 'archived' | 'invite-only' | 'announcements', room = 'ops'): Command => ({
  type: 'set-room-option',
  ...{ room, option, on: true },
});

/**
 * Creates the chat of `team`, with the room #ops. Dave moderates it, and owns its webhook `monitor`. Bob and Carol are in
 * it, but the admin Alice is not. She has made the webhook page @oncall, which is Bob. All members have a phone.
 */
export function staffed(version?: number): World {
  const world = team(version);
  world.timeMs = START_MS;
  world.open(GATEWAY, '', { visit: 'reading' });
  must(world, GATEWAY, { type: 'send-pushes', vapid: VAPID, position: 0 });
  for (const session of [ALICE, BOB, CAROL, DAVE, OUTSIDER]) must(world, session, subscribing(session));
  for (const session of [DAVE, BOB, CAROL]) must(world, session, { type: 'join', room: 'ops' });
  must(world, DAVE, { type: 'add-webhook', nick: 'monitor', room: 'ops', renew: false, code: code('monitor') });
  world.open(HOOK, '', { code: code('monitor') });
  must(world, ALICE, setGroup('oncall', 'bob'), route('oncall'));
  return world;
}

/** The texts of the notices that a round has put into a person's conversation with themselves. */
export function noticesTo(session: string, { events }: Pick<Done, 'events'>): readonly string[] {
  const own = conversationKey(keyFor(session), keyFor(session));
  return events.filter(({ room }) => room === own).map(({ text }) => text);
}

/** Lets the webhook report alerts in its room. */
export const fire = (world: World, ...given: Parameters<typeof alert>) =>
  post(world, HOOK, { ...alert(...given), room: '' });

/** Lists whom each page among these events went to. */
export function pages(world: World, { events }: Pick<Done, 'events'>): readonly string[] {
  const states = events.flatMap(({ kind, details = '' }) => (kind === 'urgency' ? JSON.parse(details) : []));
  return states.flatMap(({ state, called }) => (state === 'waiting' ? nicksOf(world, called) : []));
}
