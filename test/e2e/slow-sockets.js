/** Runs in a page, and delays what its WebSockets send and receive by up to `LATENCY_MS` each way. The order is kept. */

// Keep the real timer functions, because a test may replace the page's clock later.
const setTimer = setTimeout.bind(window);
const now = performance.now.bind(performance);

function delayLine() {
  let last = Promise.resolve();
  return (act) => {
    const dueMs = now() + LATENCY_MS * Math.random() ** 2;
    last = last.then(() => dueMs > now() && new Promise((resolve) => setTimer(resolve, dueMs - now()))).then(act);
  };
}

window.WebSocket = class extends WebSocket {
  #outgoing = delayLine();

  constructor(url, protocol) {
    super(url, protocol);
    const incoming = delayLine();
    const delay = (event) => {
      if (!event.isTrusted) return;
      event.stopImmediatePropagation();
      incoming(() => this.dispatchEvent(new event.constructor(event.type, event)));
    };
    for (const type of ['message', 'close']) this.addEventListener(type, delay);
  }

  send(data) {
    this.#outgoing(() => this.readyState === this.OPEN && super.send(data));
  }
};
