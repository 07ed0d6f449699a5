/** Tests what an IRC client receives when rooms and people change. */
import { register, runs, TestGateway, withAdmin, withGateway } from '../test-gateway';

async function logIn(gateway: TestGateway, name: string, password: string) {
  const client = gateway.client();
  await client.does('CAP REQ sasl', 'AUTHENTICATE PLAIN', `AUTHENTICATE ${btoa(`\0${name}\0${password}`)}`);
  return client;
}

test('the record of which messages an IRC client has received follows a renamed room, and does not apply to a new room that takes the old name', () =>
  withGateway((gateway, enter, room) =>
    withAdmin(async (does) => {
      const login = [...(await register(gateway, enter('bob'))), 'CAP END', ...enter('bob')];
      const bob = gateway.client();
      const again = gateway.client();
      const name = `new${runs}`;
      const say = (where: string, text: string) => does({ type: 'say', room: where, text, kind: 'message' });
      await does({ type: 'join', room });
      await bob.does(...login);
      await say(room, 'received');
      await does({ type: 'rename-room', room: room.slice(1), name });
      await does({ type: 'join', room, create: true });
      await bob.gets(`#${name} :End of`);
      await bob.does(`JOIN ${room}`);
      bob.send('QUIT');
      await bob.gets('ERROR');
      await say(name, 'missed in the renamed room');
      await say(room, 'missed in the new room');
      await again.does(...login);
      expect(again.texts()).toEqual(['missed in the renamed room', 'missed in the new room']);
    }),
  ));

test('an IRC client follows a renamed room, cannot post to an archived one, and is kicked from a deleted one', () =>
  withGateway((gateway, enter, room) =>
    withAdmin(async (does) => {
      const bob = gateway.client();
      const name = `new${runs}`;
      await does({ type: 'join', room });
      await bob.does(...enter('bob'));
      let from = bob.lines.length;
      await does({ type: 'rename-room', room: room.slice(1), name });
      await does({ type: 'say', room: name, text: 'here now', kind: 'message' });
      await bob.gets(`PRIVMSG #${name} :here now`);
      await bob.gets(`#${name} :End of`);
      expect(bob.lines.slice(from).join('\n')).toMatch(
        new RegExp(`PART ${room} :it is now called #${name}\n\\S+ JOIN #${name}\n.* 353 `, 's'),
      );
      expect(await bob.does(`JOIN ${room}`)).toEqual([expect.stringMatching(/ 403 .* is now called #new/)]);

      await does({ type: 'set-room-option', room: name, option: 'archived', on: true });
      await bob.gets('archived');
      expect(await bob.does(`PRIVMSG #${name} :too late`)).toEqual([expect.stringMatching(/ 404 .*archived/)]);

      await does({ type: 'delete-room', room: name, confirmed: true });
      await bob.gets(`KICK #${name} bob${runs} :op deleted this room`);
      from = bob.lines.length;
      await bob.does(`JOIN #${name}`);
      expect(bob.lines.slice(from).find((line) => line.includes(' 353 '))).toMatch(/ :?@bob\d+$/);
    }),
  ));

test('a generated password works only with the current nick, and only until the person is removed', () =>
  withGateway((gateway, enter) =>
    withAdmin(async (does) => {
      const bob = gateway.client();
      const before = `bob${runs}`;
      const after = `rob${runs}`;
      const told = await bob.does(...enter('bob'), 'DEVICES password');
      const password = /(?:\w{4}-){6}\w{4}$/.exec(told.at(-1) ?? '')?.[0] ?? '';
      const outcome = async (name: string) => / 90[34] /.exec((await logIn(gateway, name, password)).lines.join())?.[0];
      expect([await outcome('op'), await outcome(before)]).toEqual([' 904 ', ' 903 ']);
      await bob.does(`NICK ${after}`);
      expect(await outcome(before)).toBe(' 904 ');
      const again = await logIn(gateway, after, password);
      expect((await again.does('CAP END', 'NICK other', 'USER bob 0 * :bob')).join()).toContain(` 001 ${after} `);

      await does({ type: 'remove-person', who: after, text: 'has left' });
      for (const client of [bob, again]) {
        await client.gets('*closed');
        expect(client.lines.slice(-3).join()).toMatch(/NOTICE .*op has removed you from this chat: has left.* ERROR /);
      }
      expect(await outcome(after)).toBe(' 904 ');
    }),
  ));

test("a person's display name is their IRC real name, and SETNAME changes it", () =>
  withGateway(async (gateway, enter, room) => {
    const login = await register(gateway, enter('bob'));
    const ann = gateway.client();
    const bob = gateway.client();
    const name = `Bob Okafor ${runs}`;
    await ann.does('CAP REQ :setname extended-join', 'CAP END', ...enter('ann'));
    await bob.does(...login, 'CAP END', ...enter('bob'));
    expect((await bob.does('SETNAME :a@b')).join()).toContain('FAIL SETNAME INVALID_REALNAME');
    await bob.does(`SETNAME :${name}`);
    // The name change is sent with a short delay to the room's members, so wait for it before Bob leaves the room.
    await ann.gets(`SETNAME :${name}`);
    await bob.does(`PART ${room}`, `JOIN ${room}`);
    await ann.gets(`JOIN ${room} bob${runs} :${name}`);
    for (const line of [`WHO ${room}`, 'WHO bob*', `WHOIS bob${runs}`])
      expect((await ann.does(line)).join()).toContain(name);
  }));

test('an IRC client that logs in after it has registered its connection is told its display name, and any later changes to that name', () =>
  withGateway(async (gateway, enter) => {
    const login = await register(gateway, enter('bob'));
    const bob = gateway.client();
    const late = gateway.client();
    await bob.does(...login, 'CAP END', ...enter('bob'), `SETNAME :Bob Before ${runs}`);
    await late.does('CAP REQ setname', 'CAP END', ...enter('ann').slice(0, 2), ...login);
    await late.gets('SETNAME :Bob Before');
    await bob.does(`SETNAME :Bob After ${runs}`);
    await late.gets('SETNAME :Bob After');
  }));

test("an anonymous user's real name is sent to a member who uses MONITOR on them, but not to a guest", () =>
  withGateway((gateway, enter) =>
    withAdmin(async (does) => {
      const login = await register(gateway, enter('bob'));
      const ann = gateway.client();
      const bob = gateway.client();
      await ann.does(...enter('ann').slice(0, 2));
      await bob.does(...login, 'CAP REQ :setname extended-monitor', 'CAP END', ...enter('bob'), `MONITOR + ann${runs}`);
      await ann.does('SETNAME :First');
      await bob.gets('First');
      await does({ type: 'make-guest', who: `bob${runs}`, until: 0 });
      // Once this command is confirmed, the server has also applied the role change that made Bob a guest.
      await bob.does('AWAY :out');
      await ann.does('SETNAME :Second');
      await bob.does(`ISON ann${runs}`);
      expect(bob.lines.join()).not.toContain('Second');
    }),
  ));

test('a room that reuses a name does not show who set the topic of the earlier room', () =>
  withGateway((gateway, enter, room) =>
    withAdmin(async (does) => {
      const ann = gateway.client();
      const bob = gateway.client();
      await ann.does(...enter('ann'), `TOPIC ${room} :old`);
      expect((await ann.does(`TOPIC ${room}`, `PART ${room}`)).join()).toContain(' 333 ');
      await does({ type: 'join', room });
      await does({ type: 'delete-room', room, confirmed: true });
      await does({ type: 'join', room });
      await does({ type: 'topic', room, text: 'new' });
      expect((await bob.does(...enter('bob'))).join()).not.toContain(' 333 ');
    }),
  ));

test('MONITOR reports a user who came online while the gateway was disconnected from the cluster, and reports when they quit', () =>
  withGateway(async (gateway, enter) => {
    const ann = gateway.client();
    await ann.does(...enter('ann'), `MONITOR + nobody,bob${runs}`);
    gateway.setCut(true);
    const other = new TestGateway();
    try {
      const bob = other.client();
      await bob.does(...enter('bob').slice(0, 2));
      gateway.setCut(false);
      await ann.gets(` 730 ann${runs} bob${runs}!`);
      ann.lines.length = 0;
      bob.send('QUIT');
      await ann.gets(` 731 ann${runs} bob${runs}`);
    } finally {
      await other.stop();
    }
  }));
