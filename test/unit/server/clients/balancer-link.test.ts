import { defaultLimits } from '../../../../src/config/limits';
import type {
  ClientTransport,
  Liveness,
  OnConnectionChange,
  OnFrames,
} from '../../../../src/protocol/transport/transport';
import { linkToBalancer } from '../../../../src/server/clients/balancer-link';

const { zmtpHeartbeatMs, zmtpTimeoutMs } = defaultLimits().transport;

function linked() {
  const dealers: {
    hear: OnFrames;
    change: OnConnectionChange;
    liveness?: Liveness | undefined;
    send: jest.Mock;
    close: jest.Mock;
  }[] = [];
  const transport: ClientTransport = {
    keyAt: () => '',
    connectDealer: (_, hear, change, liveness) => {
      const dealer = { hear, change, liveness, send: jest.fn(), close: jest.fn() };
      dealers.push(dealer);
      return dealer;
    },
  };
  let timer: { readonly ms: number; readonly act: () => void } | undefined;
  const every = (ms: number, act: () => void) => {
    timer = { ms, act };
    return () => (timer = undefined);
  };
  const timers = { every, after: every, soon: () => {} };
  const onUp = jest.fn();
  const link = linkToBalancer('', { transport, timers, timeoutMs: zmtpTimeoutMs, onFrames: () => {}, onUp });
  const pass = (ms: number) => {
    for (let left = ms; timer && left >= timer.ms; left -= timer?.ms ?? 0) timer.act();
  };
  return { link, dealers, onUp, pass };
}

test('a server connects to a balancer without ZMTP heartbeats', () => {
  expect(linked().dealers).toMatchObject([{ liveness: 'tcp' }]);
});

test("a server replaces a silent connection to the balancer after the timeout that ZeroMQ's own (ZMTP) heartbeats would use", () => {
  const { link, dealers, onUp, pass } = linked();
  dealers[0]?.change('up');
  for (let replies = 0; replies < 3; replies += 1) {
    pass(zmtpTimeoutMs);
    void dealers[0]?.hear([]);
  }
  expect(dealers).toHaveLength(1);
  pass(zmtpHeartbeatMs + zmtpTimeoutMs);
  link.send([]);
  dealers[1]?.change('up');
  link.send([]);
  expect(dealers.map(({ close, send }) => [close.mock.calls.length, send.mock.calls.length])).toEqual([
    [1, 0],
    [0, 1],
  ]);
  expect(onUp).toHaveBeenCalledTimes(2);
});

test('a connection to the balancer is not replaced before it is established, or after it was closed', () => {
  const { link, dealers, pass } = linked();
  pass(10 * zmtpTimeoutMs);
  dealers[0]?.change('up');
  link.close();
  pass(10 * zmtpTimeoutMs);
  expect(dealers).toHaveLength(1);
});
