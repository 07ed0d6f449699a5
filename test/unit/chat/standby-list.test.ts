/** Each gateway asks for the standby list every second (ADR 104). These tests count the steps that an answer takes. */

import { answerQuery, queryOf } from '../../../src/chat/api/queries';
import { DAY_MS, MAX_OVERRIDES } from '../../../src/chat/values/limits';
import { keyFor, sender } from '../../support/people';
import { report } from './monitor';
import { GATEWAY, post } from './on-call';
import { runQuery } from './queries';
import { NOW, scheduled } from './scheduled';
import { ALICE, BOB, code, type World } from './world';

function stepsOfList({ state }: World): number {
  const context = { state, ...sender(keyFor(GATEWAY), keyFor(GATEWAY)) };
  return answerQuery(queryOf('standby-list', { known: '' }), context).steps;
}

test("a schedule's overrides are read once, however many webhooks and rooms its group is paged for", () => {
  const stepsWith = (webhooks: number, overrides: number) => {
    const world = scheduled();
    for (let at = 0; at < webhooks; at += 1) {
      const [nick, room] = [`hook${at}`, `room${at}`];
      world.join(ALICE, room);
      world.does(ALICE, { type: 'add-webhook', nick, room, renew: false, code: code(nick) });
      world.does(ALICE, { type: 'set-alert-group', nick, group: 'oncall', severity: 'critical' });
    }
    for (let at = 0; at < overrides; at += 1) {
      const day = new Date(Date.parse(NOW) + (30 + at) * DAY_MS).toISOString().slice(0, 10);
      const span = { from: `${day}T10:00Z`, to: `${day}T11:00Z` };
      post(world, ALICE, { type: 'add-override', group: 'oncall', nick: 'dave', ...span });
    }
    return stepsOfList(world);
  };
  const stepsOfOverrides = (webhooks: number) => stepsWith(webhooks, MAX_OVERRIDES) - stepsWith(webhooks, 0);
  expect(stepsOfOverrides(10)).toBeLessThan(2 * stepsOfOverrides(0));
});

test('the alerts of a storm are not read, except for the owned ones that fit into the list', () => {
  const world = scheduled();
  const storm = (from: number) => {
    const alerts = Array.from({ length: 500 }, (_, at) => ({ key: `k${from + at}`, severity: 'critical' as const }));
    report(world, alerts, { cardKey: 'storm' });
  };
  storm(0);
  const unowned = stepsOfList(world);
  for (const from of [500, 1000]) storm(from);
  expect(stepsOfList(world)).toBe(unowned);

  world.does(BOB, { type: 'acknowledge-alerts', room: 'lobby', index: 1, revision: world.state.position });
  const owned = stepsOfList(world);
  storm(1500);
  world.does(BOB, { type: 'acknowledge-alerts', room: 'lobby', index: 1, revision: world.state.position });
  expect(stepsOfList(world)).toBe(owned);
  const [list] = runQuery(world.state, keyFor(GATEWAY), 'standby-list', { known: '' }) ?? [];
  expect(list?.webhooks[0]?.owned).toHaveLength(1000);
});
