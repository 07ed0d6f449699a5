import type { Timers } from '../../../../src/lib/machine';
import { NO_ANSWER, PeerRequests } from '../../../../src/server/peers/peer-requests';

/** Fake timers that fire only when the test calls `pass`. */
class HandTimers implements Timers {
  private due = new Set<() => void>();

  after(_ms: number, act: () => void) {
    this.due.add(act);
    return () => void this.due.delete(act);
  }

  every = () => () => {};
  soon = () => {};

  pass(): void {
    const due = [...this.due];
    this.due.clear();
    for (const act of due) act();
  }
}

const ready = (text: string) => (number: number) => Buffer.from(`${text} to ${number}`);

function port() {
  const timers = new HandTimers();
  const requests = new PeerRequests(timers, 250);
  const heard: string[] = [];
  const answer = (payload: Uint8Array) =>
    void heard.push(payload === NO_ANSWER ? '-' : Buffer.from(payload).toString());
  return {
    timers,
    requests,
    heard,
    receive: (from: number, number: number) => requests.receive(from, 'Prepare', number, answer),
  };
}

test("a response to a peer that is ready in time is sent once, with the peer's request number", () => {
  const { timers, requests, heard, receive } = port();
  const id = receive(2, 70) as number;
  requests.answer(2, id, ready('yes'));
  requests.answer(2, id, ready('yes'));
  timers.pass();
  expect(heard).toEqual(['yes to 70']);
});

test('if the response to a peer has to wait for the disk, the server frees the socket with an empty reply, and responds when the peer asks again', () => {
  const { timers, requests, heard, receive } = port();
  const id = receive(2, 70) as number;
  timers.pass();
  expect(receive(2, 70)).toBeUndefined();
  timers.pass();
  expect(heard).toEqual(['-', '-']);
  requests.answer(2, id, ready('yes'));
  expect(receive(2, 70)).toBeUndefined();
  expect(heard).toEqual(['-', '-', 'yes to 70']);
});

test("a delayed response is sent at once if it becomes ready while the peer's repeated request is waiting", () => {
  const { timers, requests, heard, receive } = port();
  const id = receive(2, 70) as number;
  timers.pass();
  receive(2, 70);
  requests.answer(2, id, ready('yes'));
  expect(heard).toEqual(['-', 'yes to 70']);
});

test("a peer's request counts as new, not as a repeat, if the earlier one was already answered, had another number, or came from another peer", () => {
  const { requests, heard, receive } = port();
  requests.answer(2, receive(2, 70) as number, ready('first'));
  requests.answer(2, receive(2, 70) as number, ready('second'));
  requests.answer(3, receive(3, 70) as number, ready('third'));
  requests.answer(2, receive(2, 71) as number, ready('fourth'));
  expect(heard).toEqual(['first to 70', 'second to 70', 'third to 70', 'fourth to 71']);
});

test('a restarted peer does not get a late answer meant for its previous process', () => {
  const { timers, requests, heard, receive } = port();
  const id = receive(2, 70) as number;
  timers.pass();
  requests.answer(2, id, ready('old'));
  requests.forget(2);
  const next = receive(2, 70) as number;
  requests.answer(2, id, ready('older'));
  requests.answer(2, next, ready('new'));
  expect(heard).toEqual(['-', 'new to 70']);
});
