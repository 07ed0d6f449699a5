/** Clients that share a connection. */
import { sharingConnections } from '../../src/transport/channels';
import type { OnFrames } from '../../src/transport/sockets';
import type { Frames, OnLink } from '../../src/transport/transport';
import { bytes, text, until } from './until';

/** Two channels a connection, whose other end returns each message. */
function mirror() {
  const links: OnLink[] = [];
  const connectDealer = (_: string, onMessage: OnFrames, onLink: OnLink) => {
    links.push(onLink);
    return { send: onMessage, close: () => {} };
  };
  const transport = sharingConnections({ keyAt: () => '', connectDealer }, 2);
  const client = (busy?: Promise<void>) => {
    const got: string[] = [];
    const dealer = transport.connectDealer(
      'there',
      (frames) => (got.push(frames.map(text).join()) ? busy : undefined),
      (state) => got.push(state),
    );
    return { got, send: (what: string) => dealer.send([bytes(what)]), close: dealer.close };
  };
  return { links, client };
}

test('each client gets its own messages, and the state of its own connection', async () => {
  const { links, client } = mirror();
  const all = [client(), client(), client()];
  await Promise.resolve();
  links[0]?.('up');
  all[0]?.close();
  all.push(client());
  await Promise.resolve();
  for (const [number, { send }] of all.entries()) send(`m${number}`);
  expect(all.map(({ got }) => got)).toEqual([['up'], ['up', 'm1'], ['m2'], ['up', 'm3']]);
  expect(links).toHaveLength(2);
});

test('a client that does not read holds up no other, and misses nothing', async () => {
  const { client } = mirror();
  let readOn = () => {};
  const [slow, quick] = [
    client(
      new Promise((resolve) => {
        readOn = resolve;
      }),
    ),
    client(),
  ];
  for (const what of 'abc') for (const { send } of [slow, quick]) send(what);
  await new Promise(setImmediate);
  expect([slow.got, quick.got]).toEqual([['a'], ['a', 'b', 'c']]);
  readOn();
  await until('it has read', () => slow.got.join('') === 'abc');
});

test('the channel that was closed last is used last', () => {
  const numbers: unknown[] = [];
  const connectDealer = () => ({ send: (frames: Frames) => void numbers.push(frames.at(-1)?.[0]), close: () => {} });
  const transport = sharingConnections({ keyAt: () => '', connectDealer }, 2);
  for (let count = 0; count < 3; count += 1) {
    const dealer = transport.connectDealer(
      'there',
      () => {},
      () => {},
    );
    dealer.send([]);
    dealer.close();
  }
  expect(numbers).toEqual([0, 1, 0]);
});
