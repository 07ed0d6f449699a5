import { TransferWindow } from '../../../../src/client/session/transfer-window';

function sizeAfter(pattern: readonly number[]): number {
  const window = new TransferWindow(3, 16);
  window.onAnswer(200);
  for (let at = 0; at < 90; at += 1) window.onAnswer(pattern[at % pattern.length] as number);
  return window.size;
}

test('a file transfer keeps more chunks in flight on a link whose round-trip time varies than on a steady link with the same average', () => {
  expect([sizeAfter([220, 340, 460]), sizeAfter([340])]).toEqual([16, 3]);
});
