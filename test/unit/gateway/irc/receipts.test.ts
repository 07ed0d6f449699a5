/** Tests how the gateway uses PING and PONG to learn which messages an IRC client has received. */
import { Receipts } from '../../../../src/gateway/irc/receipts';

function receipts() {
  const got: string[] = [];
  const these = new Receipts((room, index) => got.push(`${room} ${index}`));
  const write = (room: string, index: number) => {
    these.onSent();
    these.onWritten(room, index);
  };
  return { got, these, write, ticks: (...times: number[]) => times.map((now) => these.tick(now, () => `t${now}`)) };
}

test("an IRC client's PONG confirms the messages that were sent before the PING, and the gateway stores that confirmation a minute later", () => {
  const { got, these, write, ticks } = receipts();
  write('lobby', 2);
  write('lobby', 1);
  expect(ticks(0, 4900, 5000, 20_000)).toEqual([undefined, undefined, 't5000', undefined]);
  write('lobby', 3);
  these.onPong(['another']);
  expect(got).toEqual([]);
  these.onPong(['t5000']);
  ticks(21_000, 80_999);
  expect(got).toEqual([]);
  ticks(81_000);
  expect(got).toEqual(['lobby 2']);
});

test('while messages keep arriving for an IRC client, the gateway sends its PING together with one of those messages', () => {
  const { got, these, write, ticks } = receipts();
  write('lobby', 1);
  ticks(0, 2400);
  expect(these.onSent()).toBeUndefined();
  expect(ticks(2500, 3500)).toEqual([undefined, undefined]);
  expect([these.onSent(), these.onSent()]).toEqual(['t3500', undefined]);
  expect(ticks(5000, 9000)).toEqual([undefined, undefined]);
  these.onPong(['t3500']);
  these.mark();
  expect(got).toEqual(['lobby 1']);
});

test('when an IRC client disconnects cleanly, all messages that were written to its socket count as received', () => {
  const { got, these, write, ticks } = receipts();
  write('lobby', 1);
  ticks(0, 5000);
  write('yard', 1);
  write('lobby', 2);
  these.onSent();
  these.settle();
  these.mark();
  expect(got).toEqual(['lobby 2', 'yard 1']);
});

test('a gateway with many clients delays its PINGs, and spreads them over time', () => {
  const firstPinged = (lot: number) => {
    const these = new Receipts(() => {}, lot);
    these.onWritten('lobby', 1);
    return [0, 39_000, 40_000, 59_000, 60_000].find((now) => these.tick(now, () => 't', false, 10_000));
  };
  expect([0, 1].map(firstPinged)).toEqual([40_000, 60_000]);
});

test('an IRC client that fetches missed messages itself is pinged only after a minute', () => {
  const { these, write } = receipts();
  write('lobby', 1);
  expect([0, 59_000, 60_000].map((now) => these.tick(now, () => 't', true))).toEqual([undefined, undefined, 't']);
});

test("an anonymous user's read markers are saved only on an explicit request, not periodically", () => {
  const markRead = jest.fn();
  const receipts = Object.assign(new Receipts(markRead), { marksPeriodically: false });
  receipts.onJoined('lobby', 7);
  for (const nowMs of [0, 3_600_000]) receipts.tick(nowMs, () => 'token');
  expect([markRead.mock.calls, receipts.isIdle]).toEqual([[], true]);
  receipts.mark();
  expect(markRead.mock.calls).toEqual([['lobby', 7, true]]);
});

test("messages are marked as read only up to the IRC user's own last post in that room, and later ones only as delivered", () => {
  const mark = jest.fn();
  const these = new Receipts(mark);
  these.onUserWrote('lobby', 2);
  for (const room of ['lobby', 'ops']) these.onWritten(room, 3);
  these.settle();
  these.mark();
  expect(mark.mock.calls).toEqual([
    ['lobby', 2],
    ['lobby', 3, true],
    ['ops', 3, true],
  ]);
});
