import { GatewayDealer, type TextSocket } from '../../../../src/client/session/gateway-dealer';
import { thisMachine } from '../../../../src/lib/machine';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** A dealer that expects the balancer key `KEY`. `receive` passes a line to its latest socket. */
function dialled() {
  const listeners: ((event: { data: string }) => void)[] = [];
  const told: string[] = [];
  const addEventListener = (type: string, listener: () => void) => type === 'message' && listeners.push(listener);
  const send = jest.fn();
  const openSocket = () => ({ addEventListener, send, close() {} }) as unknown as TextSocket;
  const dealer = new GatewayDealer('https://chat/', { machine: thisMachine, openSocket, balancerKey: 'KEY' });
  dealer.listen(
    () => {},
    (state, refused) => told.push(refused ?? state),
  );
  return { dealer, listeners, told, send, receive: (data: string) => listeners.at(-1)?.({ data }) };
}

test('a gateway whose balancers have another key is reported, and tried again later', () => {
  const { told, receive } = dialled();
  receive('{"balancerKey":"OTHER"}');
  jest.advanceTimersByTime(1000);
  receive('{"balancerKey":"KEY"}');
  expect(told).toEqual(['other key', 'up']);
});

test('the gateway connection is reopened after a missing greeting or a malformed line, but not after close()', () => {
  const { dealer, listeners, receive } = dialled();
  jest.advanceTimersByTime(11_000);
  receive('{');
  jest.advanceTimersByTime(1000);
  dealer.close();
  jest.advanceTimersByTime(60_000);
  expect(listeners).toHaveLength(3);
});

test('a large payload is sent as bytes, but as base64 to a gateway of 0.4.0', () => {
  const { dealer, send, receive } = dialled();
  for (const greeting of ['{"balancerKey":"KEY","takesBinary":true}', '{"balancerKey":"KEY"}']) {
    receive(greeting);
    dealer.send([Uint8Array.of(1, 2, 3), new Uint8Array(60_000)]);
  }
  expect(send.mock.calls.map(([message]) => [typeof message, message.length])).toEqual([
    ['object', 60_005],
    ['string', 80_005],
  ]);
});
