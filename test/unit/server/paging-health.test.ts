import { PagingHealthCache } from '../../../src/server/reports/paging-health';
import { setGroup } from '../chat/on-call';
import { withTwoAdmins } from '../chat/own-problems';
import { ALICE } from '../chat/world';

test('requests that follow each other closely share one search for gaps, and a later one sees a new gap', () => {
  const world = withTwoAdmins();
  const cache = new PagingHealthCache();
  const gapsAt = (ms: number) => cache.read(world.state, ms, ms)?.gaps.map(({ text }) => text);
  expect(gapsAt(0)).toEqual([]);
  world.does(ALICE, setGroup('infra'), { type: 'set-health-group', group: 'infra', room: 'lobby' });
  expect([gapsAt(100), gapsAt(1000)]).toEqual([[], ['the pages of _synod reach nobody in @infra: the group is empty']]);
});
