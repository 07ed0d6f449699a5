/** Tests which connections a listener evicts when too many of them have not logged in yet. */
import { Server, type Socket } from 'node:net';
import { Listener, MAX_UNAUTHENTICATED } from '../../../src/gateway/net/listen';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** Creates a listener. @returns a function that opens the given number of unauthenticated connections to it */
function newPort() {
  const listener = new Listener(new Server(), { host: '127.0.0.1', port: 0 }, () => {});
  let remotePort = 0;
  return (length: number) =>
    Array.from({ length }, () => {
      const socket = {
        remotePort: remotePort++,
        destroyed: false,
        destroy: () => {
          socket.destroyed = true;
        },
      };
      const setAdmitted = listener.admissionOf(socket as unknown as Socket);
      setAdmitted(false);
      return { isOpen: () => !socket.destroyed, logIn: () => setAdmitted(true) };
    });
}

const stillOpen = (connections: ReturnType<ReturnType<typeof newPort>>) => connections.filter(({ isOpen }) => isOpen());

test('if more clients connect than the limit for unauthenticated connections allows, all of them eventually log in, even if evicted clients reconnect at once', () => {
  const connect = newPort();
  let outside = 2 * MAX_UNAUTHENTICATED;
  let loggingIn = connect(outside);
  for (let second = 0; second < 10; second += 1) {
    const reconnected = connect(outside - stillOpen(loggingIn).length);
    expect(stillOpen([...loggingIn, ...reconnected]).length).toBeLessThanOrEqual(MAX_UNAUTHENTICATED);
    jest.advanceTimersByTime(1000);
    for (const { logIn } of stillOpen(loggingIn)) logIn();
    outside -= stillOpen(loggingIn).length;
    loggingIn = reconnected;
  }
  expect(outside).toBe(0);
});

test('a port that is full of idle unauthenticated connections still accepts 4,096 new ones, and evicts no logged-in client', () => {
  const connect = newPort();
  const members = connect(10);
  for (const { logIn } of members) logIn();
  connect(MAX_UNAUTHENTICATED);
  const newcomers = connect(4096);
  expect(stillOpen([...members, ...newcomers]).length).toBe(members.length + newcomers.length);
});

test('connections that have not logged in for a long time are evicted first', () => {
  const connect = newPort();
  const idle = connect(MAX_UNAUTHENTICATED);
  jest.advanceTimersByTime(60_000);
  connect(MAX_UNAUTHENTICATED);
  expect(stillOpen(idle).length).toBe(0);
});
