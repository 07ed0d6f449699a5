/** Tests that the balancer forwards payloads unparsed to the right peers, and drops those for an assignment that has ended. */
import { type FakeClient, World } from './world';

const BYTES = Uint8Array.of(1, 2, 3);

describe('messages through the balancer', () => {
  test("are forwarded unparsed to the client's assigned server", () => {
    const world = World.open();
    const client = world.join('alice');
    world.effects.length = 0;
    const { assignment } = client;
    world.fromClient(client, { type: 'data', assignment }, BYTES);
    expect(world.effects).toEqual([
      { type: 'toServer', peer: world.server(1).peer, frame: { type: 'data', assignment }, payload: BYTES },
    ]);
    const [effect] = world.effects;
    expect(effect?.type === 'toServer' && effect.payload).toBe(BYTES);
  });

  test('to several clients are forwarded as one payload, with a sequence number for each client', () => {
    const world = World.open({ servers: 1 });
    const [first, second] = world.joinMany(2) as [FakeClient, FakeClient];
    world.effects.length = 0;
    const to = [first, second].map(({ assignment }, index) => ({ assignment, number: 7 + index }));
    world.fromServer(world.server(1), { type: 'data', to }, BYTES);
    expect(world.effects).toEqual([
      {
        type: 'payloadToClients',
        to: [
          { peer: first.peer, addressee: to[0] },
          { peer: second.peer, addressee: to[1] },
        ],
        payload: BYTES,
      },
    ]);
  });

  test('are silently dropped if a client sends them on an assignment that has ended', () => {
    const world = World.open();
    const client = world.join('alice');
    const { assignment } = client;
    world.hello(client);
    world.effects.length = 0;
    world.fromClient(client, { type: 'data', assignment }, BYTES);
    expect(world.effects).toEqual([]);
  });

  test('from an unknown client are answered with `unknown`', () => {
    const world = World.open();
    const client = world.join('alice');
    world.fromClient(client, { type: 'bye', assignment: client.assignment });
    world.fromClient(client, { type: 'data', assignment: client.assignment }, BYTES);
    expect(client.told.at(-1)).toEqual({ type: 'unknown' });
  });

  test('for an assignment that has ended reach nobody, and the server is told', () => {
    const world = World.open();
    const client = world.join('alice');
    const one = world.server(1);
    const two = world.server(2);
    const { assignment } = client;
    world.effects.length = 0;
    world.fromServer(two, { type: 'data', to: [{ assignment, number: 1 }] }, BYTES); // A client of another server.
    world.fromServer(one, { type: 'data', to: [{ assignment: assignment + 9, number: 1 }] }, BYTES);
    expect(world.effects).toEqual([
      { type: 'toServer', peer: two.peer, frame: { type: 'gone', assignment, hasLeft: false } },
      { type: 'toServer', peer: one.peer, frame: { type: 'gone', assignment: assignment + 9, hasLeft: false } },
    ]);
  });

  test('from a server that is not registered reach nobody', () => {
    const world = World.open();
    const { assignment } = world.join('alice');
    const to = [{ assignment, number: 1 }];
    expect(world.balancer.onServer('a stranger', { type: 'data', to }, BYTES, 0)).toEqual([]);
    expect(world.balancer.onServer('a stranger', { type: 'leaving', differs: false }, BYTES, 0)).toEqual([]);
    expect(world.balancer.onServer('a stranger', { type: 'unassign', assignment }, BYTES, 0)).toEqual([]);
  });
});
