/** The transport contract, which runs on both the ZeroMQ and the in-memory transport. */
import type { ConnectionState, PeerKey, Requester, Router, Transport } from '../../../src/protocol/transport/transport';
import { bytes, freeAddress, PATIENCE_MS, text, until } from '../harness/until';

export interface TransportFixture {
  /** Creates a separate transport, as another process would have. */
  create(): Transport;
}

const ignore = () => {};

export function transportContract(name: string, prepare: () => TransportFixture): void {
  describe(`${name} fulfils the transport contract`, () => {
    const opened: Transport[] = [];
    let fixture: TransportFixture;
    let address: string;

    const create = () => {
      const transport = fixture.create();
      opened.push(transport);
      return transport;
    };

    /** Sets up a router that records what it receives, and a dealer that is connected to it. */
    const pair = async () => {
      const heard: { peer: PeerKey; frames: string[] }[] = [];
      const undelivered: string[] = [];
      let disconnects = 0;
      const router = await create().bindRouter(address, {
        onMessage: (peer, frames) => void heard.push({ peer, frames: frames.map(text) }),
        onUndelivered: (_, frames, reason) => undelivered.push(`${reason}: ${frames.map(text)}`),
        onDisconnect: () => {
          disconnects += 1;
        },
      });
      return { router, heard, undelivered, disconnects: () => disconnects };
    };

    /**
     * Sends a request that the other side leaves unanswered, so that it times out. Repeats it until it has arrived, because the short
     * timeout may expire before the connection is established.
     */
    const requestInVain = (requester: Requester, request: string, hasArrived: () => boolean) =>
      until('it is asked', async () => {
        expect(await requester.sendRequest(bytes(request), 100)).toBeUndefined();
        return hasArrived();
      });

    beforeEach(async () => {
      fixture = prepare();
      address = await freeAddress();
    });

    afterEach(async () => {
      await Promise.all(opened.splice(0).map((transport) => transport.close()));
    });

    it('delivers a burst from a dealer socket completely and in order', async () => {
      const { heard } = await pair();
      const dealer = create().connectDealer(address, ignore, ignore);
      for (let n = 0; n < 10_000; n += 1) dealer.send([bytes('route'), bytes(String(n))]);
      await until('all arrived', () => heard.length >= 10_000);
      expect(heard.map(({ frames }) => Number(frames[1]))).toEqual(Array.from({ length: 10_000 }, (_, n) => n));
      expect(new Set(heard.map(({ frames }) => frames.length))).toEqual(new Set([2]));
    });

    it('delivers a burst from a router socket to the addressed peer, in order', async () => {
      const { router, heard } = await pair();
      const got: [string[], string[]] = [[], []];
      for (const [index, mine] of got.entries()) {
        create()
          .connectDealer(address, (frames) => void mine.push(frames.map(text).join()), ignore)
          .send([bytes(String(index))]);
      }
      await until('both are known', () => heard.length === 2);
      for (let n = 0; n < 500; n += 1)
        for (const { peer, frames } of heard) router.send(peer, [bytes(`${frames}`), bytes(`${n}`)]);
      await until('all arrived', () => got.every((mine) => mine.length === 500));
      for (const [index, mine] of got.entries()) {
        expect(mine).toEqual(Array.from({ length: 500 }, (_, n) => `${index},${n}`));
      }
    });

    it('never calls a message handler synchronously from within `send`', async () => {
      const { router, heard } = await pair();
      let sending = false;
      let inside = 0;
      let answers = 0;
      const dealer = create().connectDealer(
        address,
        () => {
          answers += 1;
          if (sending) inside += 1;
        },
        ignore,
      );
      dealer.send([bytes('hello')]);
      await until('known', () => heard.length === 1);
      const echoing = setInterval(() => {
        for (const { peer } of heard.splice(0)) router.send(peer, [bytes('echo')]);
      }, 1);
      for (let turn = 0; turn < 20; turn += 1) {
        sending = true;
        for (let n = 0; n < 50; n += 1) dealer.send([bytes('more')]);
        sending = false;
        await new Promise((resolve) => setTimeout(resolve, 1));
      }
      await until('all echoed', () => answers === 1001);
      clearInterval(echoing);
      expect(inside).toBe(0);
    });

    it('reads nothing more while the handler of a dealer is busy', async () => {
      const { router, heard } = await pair();
      const got: string[] = [];
      let ready = () => {};
      const dealer = create().connectDealer(
        address,
        (frames) => {
          got.push(text(frames[0]));
          return new Promise((resolve) => {
            ready = resolve;
          });
        },
        ignore,
      );
      dealer.send([bytes('hello')]);
      await until('known', () => heard.length === 1);
      for (const word of ['a', 'b', 'c']) router.send(heard[0]?.peer as PeerKey, [bytes(word)]);
      for (const sofar of ['a', 'ab', 'abc']) {
        await until(`${sofar} arrived`, () => got.join('') === sofar);
        await new Promise((resolve) => setTimeout(resolve, 10));
        expect(got.join('')).toBe(sofar);
        ready();
      }
    });

    it('reports to a router each message that a disconnected peer did not get', async () => {
      const { router, heard, undelivered, disconnects } = await pair();
      const dealer = create().connectDealer(address, ignore, ignore);
      dealer.send([bytes('hello')]);
      await until('known', () => heard.length === 1);
      dealer.close();
      await until('the disconnect is seen', () => disconnects() > 0);
      // ZeroMQ reports a disconnect before it removes the peer's queue. Until then, a message is lost like one on the wire.
      await until('the peer is removed', () => {
        router.send(heard[0]?.peer as PeerKey, [bytes('probe')]);
        return undelivered.length > 0;
      });
      router.send(heard[0]?.peer as PeerKey, [bytes('too'), bytes('late')]);
      const reports = () => undelivered.filter((one) => one !== 'gone: probe');
      await until('it is told', () => reports().length > 0);
      expect(reports()).toEqual(['gone: too,late']);
    });

    it('reports connections and disconnections, and reconnects', async () => {
      const states: ConnectionState[] = [];
      const got: string[] = [];
      const server = create();
      let publisher = await server.bindPublisher(address);
      create().connectSubscriber(
        address,
        (payload) => got.push(text(payload)),
        (state) => states.push(state),
      );
      const hears = async (word: string) => {
        const repeating = setInterval(() => publisher.publish(bytes(word)), 2);
        await until(`${word} is heard`, () => got.includes(word));
        clearInterval(repeating);
      };
      await hears('first');
      await server.close();
      await until('the connection is down', () => states.at(-1) === 'down');
      publisher = await create().bindPublisher(address);
      await hears('second');
      expect(states).toEqual(['up', 'down', 'up']);
    });

    it("queues a dealer's messages until its peer is listening", async () => {
      const states: ConnectionState[] = [];
      const dealer = create().connectDealer(address, ignore, (state) => states.push(state));
      dealer.send([bytes('early')]);
      const { heard } = await pair();
      await until('it arrived', () => heard.length === 1);
      await until('the connection is up', () => states.length > 0);
      expect(states).toEqual(['up']);
    });

    it('publishes to all subscribers in order, and without error if there are none', async () => {
      const publisher = await create().bindPublisher(address);
      publisher.publish(bytes('unheard'));
      const got: [string[], string[]] = [[], []];
      for (const mine of got) create().connectSubscriber(address, (payload) => mine.push(text(payload)), ignore);
      const repeating = setInterval(() => publisher.publish(bytes('hello?')), 2);
      await until('both listen', () => got.every((mine) => mine.length > 0));
      clearInterval(repeating);
      for (let n = 0; n < 400; n += 1) publisher.publish(bytes(String(n)));
      await until('all arrived', () => got.every((mine) => mine.at(-1) === '399'));
      for (const mine of got) {
        expect(mine.filter((word) => word !== 'hello?')).toEqual(Array.from({ length: 400 }, (_, n) => String(n)));
      }
    });

    it('handles requests one at a time, and matches each with its own reply', async () => {
      let open = 0;
      let max = 0;
      await create().bindReplier(address, (request, answer) => {
        open += 1;
        max = Math.max(max, open);
        setImmediate(() => {
          open -= 1;
          answer(bytes(`re: ${text(request)}`));
        });
      });
      const requesters = [create().connectRequester(address), create().connectRequester(address)];
      const answers = await Promise.all(
        requesters.flatMap((requester, who) =>
          Array.from({ length: 20 }, (_, n) => requester.sendRequest(bytes(`${who}.${n}`), PATIENCE_MS)),
        ),
      );
      expect(answers.map(text)).toEqual(
        [0, 1].flatMap((who) => Array.from({ length: 20 }, (_, n) => `re: ${who}.${n}`)),
      );
      expect(max).toBe(1);
    });

    it('ignores a late reply, which neither answers nor fails the next request', async () => {
      const answers: (() => void)[] = [];
      await create().bindReplier(address, (request, answer) => {
        const reply = () => answer(bytes(`re: ${text(request)}`));
        // `requestInVain` may send the first request more than once. Answer such duplicates at once, so that `answers` holds only one reply
        // to it. This is harmless, because the duplicates have already timed out.
        if (text(request) === 'first' && answers.length > 0) reply();
        else answers.push(reply);
      });
      const requester = create().connectRequester(address);
      await requestInVain(requester, 'first', () => answers.length === 1);
      const second = requester.sendRequest(bytes('second'), PATIENCE_MS);
      answers[0]?.();
      await until('the second is asked', () => answers.length === 2);
      // Give the late reply to the first request time to arrive while the second request is still waiting for its own reply.
      await new Promise((resolve) => setTimeout(resolve, 50));
      answers[1]?.();
      expect(text(await second)).toBe('re: second');
    });

    it('can send new requests after a lost reply and a restart of the peer', async () => {
      const first = create();
      let requested = 0;
      await first.bindReplier(address, () => {
        requested += 1;
      });
      const requester = create().connectRequester(address);
      await requestInVain(requester, '?', () => requested > 0);
      await first.close();
      expect(await requester.sendRequest(bytes('nobody there'), 50)).toBeUndefined();
      const requests: string[] = [];
      await create().bindReplier(address, (request, answer) => {
        requests.push(text(request));
        answer(bytes('!'));
      });
      expect(text(await requester.sendRequest(bytes('anew'), PATIENCE_MS))).toBe('!');
      expect(requests).toEqual(['anew']);
    });

    it('fails pending requests when it is closed', async () => {
      const requester = create().connectRequester(address);
      const requested = [
        requester.sendRequest(bytes('a'), PATIENCE_MS),
        requester.sendRequest(bytes('b'), PATIENCE_MS),
      ];
      requester.close();
      expect(await Promise.all([...requested, requester.sendRequest(bytes('c'), PATIENCE_MS)])).toEqual([
        undefined,
        undefined,
        undefined,
      ]);
    });

    it('refuses to bind an address in use, and binds it once it is free', async () => {
      const first = create();
      await first.bindPublisher(address);
      const second = create();
      await expect(second.bindPublisher(address)).rejects.toMatchObject({ code: 'address-in-use', address });
      await first.close();
      await expect(second.bindPublisher(address)).resolves.toBeDefined();
    });

    it('refuses a malformed address', async () => {
      await expect(create().bindPublisher('no address')).rejects.toMatchObject({ code: 'bad-address' });
    });

    it('can be closed twice, and calls no handler afterwards', async () => {
      const said: string[] = [];
      const { router, heard } = await pair();
      const transport = create();
      const publisher = await transport.bindPublisher(await freeAddress());
      const dealer = transport.connectDealer(
        address,
        (frames) => void said.push(text(frames[0])),
        (state) => said.push(state),
      );
      dealer.send([bytes('hello')]);
      await until('known', () => heard.length === 1 && said.length === 1);
      await Promise.all([transport.close(), transport.close()]);
      dealer.close();
      dealer.send([bytes('after')]);
      publisher.publish(bytes('after'));
      sendTwice(router, heard[0]?.peer as PeerKey);
      await new Promise((resolve) => setTimeout(resolve, 20));
      expect(said).toEqual(['up']);
      expect(heard).toHaveLength(1);
    });
  });
}

function sendTwice(router: Router, peer: PeerKey): void {
  router.send(peer, [bytes('anyone?')]);
  router.close();
  router.send(peer, [bytes('closed')]);
}
