import { FairBudget, FairQueue } from '../../../../src/gateway/http/fairness';

test('when a FairBudget is exceeded, it evicts the oldest entries of the owner who holds the most bytes', () => {
  const evicted: string[] = [];
  const budget = new FairBudget<string>(10, (holder) => evicted.push(holder));
  budget.set('modest', 'm1', 2);
  for (const holder of ['g1', 'g2', 'g3', 'g4', 'g5']) budget.set('greedy', holder, 2);
  expect(evicted).toEqual(['g1']);
  budget.set('greedy', 'g2', 0);
  budget.set('modest', 'm1', 4);
  expect(evicted).toEqual(['g1']);
  budget.set('new', 'n1', 11);
  expect(evicted).toEqual(['g1', 'n1']);
});

test('FairQueue alternates between groups and owners; a failed or withdrawn task frees its slot', async () => {
  const queue = new FairQueue(1);
  const started: string[] = [];
  const add = (name: string) =>
    queue.add(name.charAt(0), name.charAt(1), async () => {
      started.push(name);
      throw new Error(name);
    });
  const tasks = ['ax0', 'ax1', 'ax2', 'ax3', 'ay1', 'bx1', 'bx2'].map(add);
  const [, withdraw] = add('cx1');
  withdraw();
  await Promise.allSettled(tasks.map(([result]) => result));
  expect(started).toEqual(['ax0', 'ax1', 'bx1', 'ay1', 'bx2', 'ax2', 'ax3']);
});
