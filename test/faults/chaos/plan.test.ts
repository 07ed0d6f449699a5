import { seededRandom } from '../../../src/lib/prng';
import { aim, episodesOf } from './plan';

const faults = (['leader', 'follower', 'server', 'balancer', 'cluster'] as const).map((scope) => ({
  scope,
}));

function planned(servers: readonly string[]) {
  const random = seededRandom(1);
  const episodes = [];
  for (const candidates of episodesOf(random, faults)) {
    if (episodes.push(aim(random, candidates, { servers, leader: '2', balancers: ['a', 'b'] })) === 400) break;
  }
  return episodes;
}

test.each([
  ['123', 1],
  ['12345', 2],
])('a fault plan for the server IDs %s disrupts at most %i servers and one balancer at once', (servers, f) => {
  const episodes = planned([...servers]);
  const max = (names: string) => Math.max(...episodes.map((hit) => [...names].filter((name) => hit.has(name)).length));
  expect([max(servers), max('ab')]).toEqual([f, 1]);
});

test('each kind of fault occurs alone early in the plan, and cluster-wide faults are never combined', () => {
  const episodes = planned([...'123']);
  const alone = episodes.slice(0, 8).flatMap((hit) => (hit.size === 1 ? [...hit.values()] : []));
  expect(new Set(alone)).toEqual(new Set(faults));
  expect(episodes.filter((hit) => hit.has('cluster') && hit.size > 1)).toEqual([]);
});
