import { Tally } from '../../../../src/cli/demo/tally';

test('the demo counts a confirmed message as lost only when a bot has received a later message but not that message', async () => {
  const tally = new Tally();
  tally.onReceived('lin', 'earlier', 1);
  const tracked = tally.track('one', Promise.resolve({ position: 5 }));
  expect(`${tally}`).toBe('1 sent, 0 confirmed, 0 lost, 0 doubled');
  await tracked;
  tally.onReceived('ada', 'one', 5);
  expect(`${tally}`).toBe('1 sent, 1 confirmed, 0 lost, 0 doubled');
  tally.onReceived('lin', 'two', 6);
  expect(`${tally}`).toBe('1 sent, 1 confirmed, 1 lost, 0 doubled');
});

test('the demo counts a message that is in the log twice as doubled', async () => {
  const tally = new Tally();
  await tally.track('one', Promise.resolve({ position: 5 }));
  for (const position of [5, 6]) tally.onReceived('ada', 'one', position);
  expect(`${tally}`).toBe('1 sent, 1 confirmed, 0 lost, 1 doubled');
});

test('the demo does not count a refused message', async () => {
  const tally = new Tally();
  await tally.track('one', Promise.reject(new Error('the room is archived')));
  expect(`${tally}`).toBe('0 sent, 0 confirmed, 0 lost, 0 doubled');
});
