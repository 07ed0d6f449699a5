/** Tests the flow control of bulk answers between a server and a gateway (ADR 110), together with the query queue that obeys it. */
import { QueryQueue } from '../../../../src/server/state/query-queue';
import { RelayWindow } from '../../../../src/server/state/relay-window';

const WINDOW_BYTES = 100_000;
const BYTES_PER_MS = 10_000;
const PAGE_BYTES = 500_000;
const NO_BUDGETS = { queriesOfClient: 16, answerBytesPerSec: 1e12, answerBytesAtOnce: 1e12, answerBytesPerTick: 1e12 };

/** A server's side of one attachment. The test plays the gateway, by confirming the marks. */
class Link {
  readonly window = new RelayWindow({ relayWindowBytes: WINDOW_BYTES, relayBytesPerMs: BYTES_PER_MS });
  readonly queries = new QueryQueue(NO_BUDGETS);
  /** The budget owners whose queries were answered, in order. */
  readonly answered: string[] = [];
  nowMs = 0;

  /** @param roundTripMs how long the first confirmation takes; undefined for a gateway that never confirms */
  constructor(roundTripMs: number | undefined) {
    const mark = this.mark();
    this.nowMs += roundTripMs ?? 0;
    if (roundTripMs !== undefined) this.confirm(mark);
  }

  /** Sends a bulk query. @param session the name of its queue */
  read(budgetOwner: string, bytes = PAGE_BYTES, session = budgetOwner): void {
    const start = (done: (bytes: number) => void) => {
      this.answered.push(budgetOwner);
      this.window.onSent(bytes);
      done(bytes);
    };
    this.queries.enqueue(session, start, budgetOwner, { window: () => this.window });
  }

  mark(): number {
    return this.window.mark(this.nowMs);
  }

  confirm(mark = this.mark()): void {
    this.window.onConfirmed(mark, this.nowMs);
  }
}

test('while the window is full, bulk queries wait for a confirmation, and other queries do not', () => {
  const link = new Link(0);
  for (const name of ['ann', 'bob', 'cy']) link.read(name);
  link.queries.enqueue('pager', () => link.answered.push('pager'), 'bob');
  link.queries.tick(1000);
  expect(link.answered).toEqual(['ann', 'pager']);
  link.confirm();
  expect(link.answered).toEqual(['ann', 'pager', 'bob']);
});

test('a gateway that has confirmed nothing yet is not waited for', () => {
  const link = new Link(undefined);
  for (let reader = 0; reader < 100; reader += 1) link.read(`reader ${reader}`);
  expect(link.answered).toHaveLength(100);
});

test('a confirmation covers all earlier marks, whose own confirmations may be lost', () => {
  const link = new Link(0);
  link.read('ann');
  link.mark();
  link.confirm(link.mark());
  expect(link.window.isFull).toBe(false);
});

test('a repeated or late confirmation neither opens nor closes the window', () => {
  const link = new Link(0);
  const early = link.mark();
  link.read('ann');
  const later = link.mark();
  link.confirm(later);
  link.confirm(early);
  expect(link.window.isFull).toBe(false);
  link.read('ann');
  link.confirm(later);
  expect(link.window.isFull).toBe(true);
});

test('a confirmation of more than was sent, which belongs to an earlier attachment, does not open the window', () => {
  const link = new Link(0);
  link.read('ann');
  link.confirm(100 * PAGE_BYTES);
  expect(link.window.isFull).toBe(true);
});

describe('the size of the window', () => {
  function pagesInFlight(link: Link): number {
    link.answered.length = 0;
    for (let reader = 0; reader < 100; reader += 1) link.read(`reader ${reader}`, 10_000);
    return link.answered.length;
  }

  test('grows with the round trip, so that the link to a distant gateway stays full', () => {
    expect([pagesInFlight(new Link(0)), pagesInFlight(new Link(40))]).toEqual([10, 50]);
  });

  test('follows the quickest confirmation, so that it does not grow when a busy gateway confirms slowly', () => {
    const link = new Link(40);
    for (const roundTripMs of [2, 80]) {
      const mark = link.mark();
      link.nowMs += roundTripMs;
      link.confirm(mark);
    }
    expect(pagesInFlight(link)).toBe(12);
  });

  test("does not shrink when a mark's confirmation arrives just after a later mark was sent", () => {
    const link = new Link(40);
    const first = link.mark();
    link.nowMs += 39;
    const second = link.mark();
    link.nowMs += 1;
    link.confirm(first);
    link.mark();
    link.nowMs += 39;
    link.confirm(second);
    expect(pagesInFlight(link)).toBe(50);
  });
});

test('small answers are marked once a second, or when they add up to a quarter of the window', () => {
  const { window } = new Link(0);
  expect(window.isMarkDue(5000)).toBe(false);
  window.onSent(100);
  expect([window.isMarkDue(999), window.isMarkDue(1000)]).toEqual([false, true]);
  window.onSent(WINDOW_BYTES / 4);
  expect(window.isMarkDue(0)).toBe(true);
});

describe('readers who wait for the window', () => {
  test('get equal turns, even if one of them reads with many bots', () => {
    const link = new Link(0);
    for (let bot = 0; bot < 50; bot += 1) link.read('greedy', PAGE_BYTES, `bot ${bot}`);
    for (let page = 0; page < 10; page += 1) link.read('ann');
    for (let turn = 0; turn < 20; turn += 1) link.confirm();
    expect(link.answered.filter((name) => name === 'ann')).toHaveLength(10);
  });

  test('get equal bytes, so that small reads go ahead of all who read large pages', () => {
    const link = new Link(0);
    for (let page = 0; page < 10; page += 1) for (let reader = 0; reader < 8; reader += 1) link.read(`bulk ${reader}`);
    for (let turn = 0; turn < 8; turn += 1) link.confirm();
    for (let turn = 0; turn < 20; turn += 1) {
      link.answered.length = 0;
      link.read('ann', 2000);
      link.confirm();
      expect(link.answered).toEqual(['ann', expect.stringMatching(/^bulk/)]);
    }
  });

  test('cost no work for the clients who do not wait, and a confirmation resumes only as many as fit', () => {
    const link = new Link(0);
    const window = jest.fn(() => link.window);
    link.read('first');
    for (let reader = 0; reader < 2000; reader += 1)
      link.queries.enqueue(`${reader}`, () => link.window.onSent(PAGE_BYTES), `${reader}`, { window });
    window.mockClear();
    link.confirm();
    expect(window).toHaveBeenCalledTimes(1);
  });
});

describe('when the gateway has a page to send', () => {
  test('bulk queries wait for 40 ms, although the window has room, and other queries do not', () => {
    const link = new Link(0);
    link.window.pause(1000);
    link.read('ann', 1);
    link.queries.enqueue('pager', () => link.answered.push('pager'), 'bob');
    link.confirm();
    link.window.tick(1039);
    expect(link.answered).toEqual(['pager']);
    link.window.tick(1040);
    expect(link.answered).toEqual(['pager', 'ann']);
  });

  test('a page in each millisecond leaves the window open for four fifths of the time', () => {
    const { window } = new Link(0);
    let openMs = 0;
    for (let nowMs = 0; nowMs < 1000; nowMs += 1) {
      window.pause(nowMs);
      window.tick(nowMs);
      if (!window.isFull) openMs += 1;
    }
    expect(openMs).toBe(800);
  });
});
