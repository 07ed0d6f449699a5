/** Test helpers: a chat with a webhook that reports alerts, and functions that return what its room shows. */

import type { Command, CommandOf } from '../../../src/chat/api/commands';
import type { AlertEvent, AlertReport } from '../../../src/chat/values/alerts';
import { storedDetails } from '../../../src/chat/values/notified';
import { withEdits } from '../../../src/store/history/target-index';
import { keyFor } from '../../support/people';
import { post, setGroup, team } from './on-call';
import { runQuery } from './queries';
import { ALICE, code, type Done, id, sweepDue, type World } from './world';

export const HOOK = id(0x400c);
/** The time at which the log's clocks start. It is far above 0, so that reports can have earlier start times. */
export const START_MS = 1_000_000_000;

/** Creates a chat with a webhook that the admin owns. Its critical alerts page Bob. */
export function monitored(version?: number): World {
  const world = team(version);
  world.does(ALICE, { type: 'add-webhook', nick: 'monitor', room: 'lobby', renew: false, code: code('monitor') });
  world.open(HOOK, '', { code: code('monitor') });
  world.does(ALICE, setGroup('oncall', 'bob'));
  world.does(ALICE, { type: 'set-alert-group', nick: 'monitor', group: 'oncall', severity: 'critical' });
  world.timeMs = START_MS;
  return world;
}

type Given = Partial<AlertEvent> & Pick<AlertEvent, 'key'>;

/** Builds an `alert` command. The title of its card is the key of the first alert. */
export function alert(events: Given | readonly Given[], more: Partial<AlertReport> = {}): CommandOf<'alert'> {
  const alerts = [events].flat().map((one): AlertEvent => ({ state: 'firing', severity: 'error', label: '', ...one }));
  return { type: 'alert', room: 'lobby', alerts, card: { title: alerts[0]?.key }, urgent: false, ...more };
}

export function report(world: World, ...given: Parameters<typeof alert>): Done {
  return post(world, HOOK, alert(...given));
}

/** Returns the lobby's messages with their latest edits applied, as a newly connected client would get them. */
function messagesOf({ runs }: World) {
  const ofLobby = runs.filter(({ room }) => room === 'lobby');
  const messages = withEdits(ofLobby, ofLobby).filter(({ kind }) => kind === 'message');
  return messages.map((run) => ({
    ...storedDetails(run),
    index: run.index,
    text: run.texts.at(0),
    target: run.target,
  }));
}

export const cardsOf = (world: World) => messagesOf(world).filter((one) => one.alert);
/** Returns the texts that the lobby shows, without the replies that appear only in threads. */
export const roomOf = (world: World) => messagesOf(world).flatMap((one) => (one.threadOnly ? [] : one.text));
export const threadOf = (world: World, index: number) =>
  messagesOf(world).flatMap((one) => (one.target === index ? one.text : []));

export function openAlerts({ state }: World) {
  return runQuery(state, keyFor(ALICE), 'alerts', { room: 'lobby' }) ?? [];
}

/** Lists each state change of an urgent message as the message's index and the new state, such as `2 waiting`. */
export function urgencies({ events }: Pick<Done, 'events'>): readonly string[] {
  return events.flatMap(({ kind, target, details = '' }) =>
    kind === 'urgency' ? `${target} ${JSON.parse(details).state}` : [],
  );
}

/** Lets time pass, and applies a sweep (the log entry that runs due work, such as pages) whenever a leader would propose one. */
export function pass(world: World, ms: number): Pick<Done, 'events'> {
  const before = world.history.length;
  for (let left = ms; left > 0; left -= 10_000) {
    world.timeMs += Math.min(left, 10_000);
    if (sweepDue(world.state, world.timeMs)) world.sweep(0);
  }
  return { events: world.history.slice(before) };
}

/** Applies a command that refers to the lobby's first message, together with the result of the server's lookup of that message. */
export function aboutFirst(world: World, session: string, command: Command) {
  const { position, author } = world.history.find(({ kind }) => kind === 'message') ?? { position: 0, author: 0 };
  const messages = [{ room: 'lobby', index: 1, position, author, isText: true, isDeleted: false }];
  return world.apply({ type: 'resolved', group: world.group(session, command), messages, erasedAt: 0, resolved: [] });
}
