/** Tests the IRC features that bots, one-shot senders and bouncers rely on. */

import { hashOfCode } from '../../../../src/protocol/wire/proof';
import { until } from '../../../support/harness/until';
import { register, runs, type TestGateway, withAdmin, withGateway } from '../test-gateway';

const caps = (names: string) => [`CAP REQ :${names}`, 'CAP END'];
/** Returns the command or the numeric reply code of each IRC line. */
const commandsIn = (lines: readonly string[]) => lines.map((line) => /^(?:@\S+ )?(?::\S+ )?(\S+)/.exec(line)?.[1]);
const tagOf = (name: string, line = '') => new RegExp(`^@(?:\\S*;)?${name}=([^; ]+)`).exec(line)?.[1] ?? '';
const hostIn = (line = '') => /![^@ ]+@(\S+)/.exec(line)?.[1];
const withText = (lines: readonly string[], text: string) => lines.find((line) => line.includes(text));

/** Logs in as Bob, a returning user with a password. @param wanted the IRC capabilities to request */
async function returning(gateway: TestGateway, wanted: string) {
  const bob = gateway.client();
  await bob.does(`PASS bob${runs}:sesame`, ...caps(wanted), `NICK bob${runs}`, 'USER bob 0 * :bob');
  return bob;
}

describe('an IRC client that reconnects', () => {
  test('gets a JOIN and the member list when it first sends JOIN for a room that it is already in, and no reply when it repeats the JOIN', () =>
    withGateway(async (gateway, enter, room) => {
      await register(gateway, enter('bob'));
      const bob = await returning(gateway, 'server-time');
      expect(commandsIn(await bob.does(`JOIN ${room}`))).toEqual(['JOIN', '353', '366']);
      expect(await bob.does(`JOIN ${room}`)).toEqual([]);
    }));

  test('is highlighted once for the @channel messages that it missed', () =>
    withGateway(async (gateway, enter, room) => {
      await register(gateway, enter('bob'));
      const posts = ['@channel one', '@channel two', 'three'].map((text) => `PRIVMSG ${room} :${text}`);
      await gateway.client().does(...enter('ann'), ...posts);
      const bob = await returning(gateway, 'server-time');
      expect(bob.lines.filter((line) => line.endsWith(`:bob${runs}: ann${runs} mentioned @channel`))).toHaveLength(1);
    }));

  test('gets no second JOIN if the client is irssi, because irssi would then close the window that shows the missed messages', () =>
    withGateway(async (gateway, enter, room) => {
      await register(gateway, enter('bob'));
      const got = await gateway.client().does('JOIN :', `PASS bob${runs}:sesame`, ...enter('bob'));
      expect(got.filter((line) => line.includes(` JOIN ${room}`))).toHaveLength(1);
    }));

  test('gets missed messages in batches with their original times, and gets replies and reactions only once', () =>
    withGateway(async (gateway, enter, room) => {
      await register(gateway, enter('bob'));
      const ann = gateway.client();
      await ann.does(...caps('message-tags'), ...enter('ann'));
      const wanted = 'batch message-tags server-time';
      const before = await returning(gateway, wanted);
      await before.does(`PRIVMSG ${room} :question`, 'QUIT');
      await ann.does(`@+draft/react=yes TAGMSG ${room}`);
      const reacted = await returning(gateway, wanted);
      expect(withText(reacted.lines, ' TAGMSG ')).toContain('+draft/react=yes');
      await reacted.does('QUIT');
      await ann.does(`@+draft/reply=1-1 PRIVMSG ${room},bob${runs} :old`);
      const bob = await returning(gateway, wanted);
      await ann.does(`PRIVMSG ${room} :new`);
      await bob.gets(':new');

      const lines = bob.lines.filter((line) => / (?:JOIN|BATCH|PRIVMSG|TAGMSG) /.test(line));
      expect(commandsIn(lines).join(' ')).toBe('JOIN BATCH PRIVMSG BATCH BATCH PRIVMSG BATCH PRIVMSG');
      const [join, inRoom, old, , direct, oldDirect, , live] = lines;
      expect(inRoom).toContain(`+${tagOf('batch', old)} chathistory ${room}`);
      expect(direct).toContain(`+${tagOf('batch', oldDirect)} chathistory ann${runs}`);
      expect([old, oldDirect, live].map((line) => tagOf('\\+draft/reply', line))).toEqual(['1-1', '1-1', '']);
      const times = [old, join, live].map((line) => Date.parse(tagOf('time', line)));
      expect(times).toEqual(times.filter(Number.isFinite).toSorted());
    }));
});

test('a reaction refers to its message by an ID that both clients know, live and in CHATHISTORY', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
    const wanted = caps('batch echo-message message-tags draft/chathistory draft/event-playback');
    await ann.does(...wanted, ...enter('ann'));
    await bob.does(...wanted, ...enter('bob'));
    for (const [toBob, toAnn] of [
      [room, room],
      [`bob${runs}`, `ann${runs}`],
    ]) {
      await ann.does(`PRIVMSG ${toBob} :for ${toBob}`);
      await bob.gets(`:for ${toBob}`);
      const id = tagOf('msgid', withText(ann.lines, `:for ${toBob}`));
      expect(tagOf('msgid', withText(bob.lines, `:for ${toBob}`))).toBe(id);
      await bob.does(
        `@+draft/reply=${id};+draft/react=yes TAGMSG ${toAnn}`,
        `@+reply=${id};+draft/unreact=yes TAGMSG ${toAnn}`,
      );
      await ann.gets(`=${id};+draft/unreact=yes`);
      const past = await ann.does(`CHATHISTORY AFTER ${toBob} msgid=${id} 9`);
      const tags = ['\\+reply', '\\+draft/reply', '\\+draft/react', '\\+draft/unreact'];
      expect(past.slice(1, -1).map((line) => tags.map((tag) => tagOf(tag, line)))).toEqual([
        [id, id, 'yes', ''],
        [id, id, '', 'yes'],
      ]);
    }
  }));

test('replies, edits and deletions reach each client in a form that it supports, live and in history', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const old = gateway.client();
    await ann.does(
      ...caps('batch echo-message message-tags draft/chathistory draft/message-redaction'),
      ...enter('ann'),
    );
    await old.does(...enter('old'));
    const id = tagOf('msgid', withText(await ann.does(`PRIVMSG ${room} :teh secret`), 'teh secret'));
    const reply = withText(await ann.does(`@+draft/reply=${id} PRIVMSG ${room} :oops`), 'oops');
    expect(['\\+reply', '\\+draft/reply'].map((tag) => tagOf(tag, reply))).toEqual([id, id]);
    await old.gets(`:[re ann${runs}: teh secret] oops`);
    await ann.does(`PRIVMSG ${room} :s/oops/sorry/`);
    await old.gets(`NOTICE ${room} :(edited) sorry`);
    expect(withText(await old.does(`REDACT ${room} ${id}`), 'FAIL REDACT REDACT_FORBIDDEN')).toBeDefined();
    expect(withText(await ann.does(`REDACT ${room} ${id}`), ` REDACT ${room} `)).toContain(id);
    await old.gets(`ann${runs} deleted a message`);
    expect(withText(await ann.does(`REDACT ${room} ${id}`), 'FAIL REDACT UNKNOWN_MSGID')).toBeDefined();
    const past = await ann.does(`CHATHISTORY LATEST ${room} * 9`);
    expect(
      commandsIn(past)
        .filter((one) => one !== 'NOTICE')
        .join(' '),
    ).toBe('BATCH PRIVMSG REDACT BATCH');
    expect(tagOf('\\+reply', withText(past, ' sorry (edited)'))).toBe(id);
    await old.does(`PRIVMSG ${room} :mistake`);
    expect(await old.does(`REDACT ${room}`)).toEqual([`:gateway NOTICE ${room} :old${runs} deleted a message`]);
  }));

test('a reply in a direct conversation quotes its parent only if other messages came in between', () =>
  withGateway(async (gateway, enter) => {
    const ann = gateway.client();
    const old = gateway.client();
    await ann.does(...caps('message-tags'), ...enter('ann'));
    // This client imitates WeeChat, which requests message tags but does not display the reply tag, and so needs the quote.
    await old.does(...caps('message-tags server-time'), ...enter('old'), `PRIVMSG ann${runs} :lunch?`);
    await ann.gets('lunch?');
    const reply = `@+reply=${tagOf('msgid', withText(ann.lines, 'lunch?'))} PRIVMSG old${runs}`;
    await ann.does(`${reply} :yes`, `${reply} :at noon`);
    await old.gets(':yes');
    await old.gets(`:[re old${runs}: lunch?] at noon`);
  }));

test.each([
  ['senpai', 'draft/chathistory labeled-response', true],
  ['a client that supports deletion', 'draft/chathistory draft/message-redaction', false],
  ['a bot', 'labeled-response', false],
])(
  'a reply is preceded by a quote of its parent message only for IRC clients that need the quote (client: %s)',
  (_, capabilities, isQuoted) =>
    withGateway(async (gateway, enter, room) => {
      const ann = gateway.client();
      await ann.does(...caps(`batch echo-message message-tags ${capabilities}`), ...enter('ann'));
      const id = tagOf('msgid', withText(await ann.does(`PRIVMSG ${room} :lunch?`), 'lunch?'));
      const reply = withText(await ann.does(`@+reply=${id} PRIVMSG ${room} :at noon`), 'at noon');
      expect(reply?.includes('lunch?')).toBe(isQuoted);
    }),
);

test('a group direct message is a channel; typing, mentions, LEVEL and IGNORE work over IRC', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
    const cy = gateway.client();
    await ann.does(...caps('message-tags'), ...enter('ann'));
    await bob.does(...caps('message-tags'), ...enter('bob'));
    await cy.does(...enter('cy'), 'AWAY :lunch');
    await ann.does(`@+typing=active TAGMSG ${room}`);
    await bob.gets('+typing=active');
    await ann.does(`PRIVMSG ${room} :@here and @cy${runs}`);
    await ann.gets(`cy${runs}'s status: lunch`);
    await ann.does(`PRIVMSG ${room} :@Zed Zimmer, hello`);
    await ann.gets('@Zed notified nobody');
    await bob.gets(`bob${runs}: ann${runs} mentioned @here`);
    expect(withText(await cy.does('INBOX'), '@here and')).toContain(room);
    await ann.does(`JOIN #cy${runs}+bob${runs}`, `PRIVMSG #bob${runs}+cy${runs} :just us`);
    await bob.gets(`JOIN #ann${runs}+cy${runs}`);
    await bob.gets(`PRIVMSG #ann${runs}+cy${runs} :just us`);
    await bob.does(`PRIVMSG #ann${runs}+cy${runs} :yes`, `NICK rob${runs}`);
    await cy.gets(`PRIVMSG #ann${runs}+bob${runs} :yes`);
    await cy.gets(`JOIN #ann${runs}+rob${runs}`);
    expect(withText(await ann.does(`LEVEL ${room} muted`), `${room}: muted`)).toBeDefined();
    expect(withText(await ann.does(`IGNORE rob${runs}`), `ignored: rob${runs}`)).toBeDefined();
    await bob.does(`NICK bob${runs}`, `PRIVMSG ${room} :word of bob`);
    await cy.does(`PRIVMSG ${room} :word of cy`);
    await ann.gets('word of cy');
    expect(withText(ann.lines, 'word of bob')).toBeUndefined();
  }));

test('a CHATHISTORY response keeps the reply tag on its first message, and contains no AWAY lines', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
    await ann.does(...caps('batch message-tags away-notify draft/chathistory draft/event-playback'), ...enter('ann'));
    await ann.does(`PRIVMSG ${room} :one`);
    await bob.does(...caps('message-tags'), ...enter('bob'), `@+draft/reply=1-1 PRIVMSG ${room} :two`, 'AWAY :lunch');
    await ann.gets('AWAY :lunch');
    expect(withText(await ann.does(`CHATHISTORY LATEST ${room} * 1`), 'two')).toContain('+draft/reply=1-1');
    const all = commandsIn(await ann.does(`CHATHISTORY LATEST ${room} * 9`));
    expect(all.join(' ')).toBe('BATCH JOIN PRIVMSG JOIN PRIVMSG BATCH');
  }));

test('a person keeps one host name across nick changes, in all replies and in CHATHISTORY', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
    const nick = `ann${runs}`;
    const next = `anna${runs}`;
    const host = hostIn(withText(await ann.does(...enter('ann'), `PRIVMSG ${room} :before`), ' 001 '));
    const other = await bob.does(...caps('userhost-in-names draft/event-playback'), ...enter('bob'));
    expect([host, hostIn(withText(other, ' 001 '))]).toEqual([
      expect.stringMatching(/^\w+\.synod$/),
      expect.not.stringContaining(`${host}`),
    ]);
    await ann.does(`NICK ${next}`, `MODE ${room} +o bob${runs}`);
    await ann.does(`PRIVMSG ${room} :after`);
    const requested = ['WHO', 'WHOIS', 'USERHOST', 'MONITOR +'].map((command) => `${command} ${next}`);
    await bob.does(...requested, `CHATHISTORY LATEST ${room} * 9`);
    const about = bob.lines.filter((line) => new RegExp(`(?:${nick}|${next})[!=]| (?:311|352) `).test(line));
    expect(new Set(commandsIn(about))).toEqual(new Set('353 NICK MODE PRIVMSG 352 311 302 730 JOIN'.split(' ')));
    expect(about.filter((line) => !line.includes(`${host}`))).toEqual([]);
  }));

test('an IRC line of maximum length, with tags of maximum length, is relayed in full', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
    await ann.does(...caps('message-tags'), ...enter('ann'));
    await bob.does(...caps('message-tags'), ...enter('bob'));
    const tags = '@+long='.padEnd(4095, 't');
    const starts = [`PRIVMSG ${room} :`, `NOTICE ${room} :`, `NOTICE bob${runs} :`, `PRIVMSG ${room} :\x01ACTION `];
    for (const start of starts) {
      const from = bob.lines.length;
      expect(await ann.does(`${tags} ${start.padEnd(510, 'Z')}`)).toEqual([]);
      await ann.does(`PRIVMSG ${room} :end${from}.`);
      await bob.gets(`end${from}.`);
      const got = bob.lines.slice(from);
      expect(got.join().match(/Z/g)).toHaveLength(510 - start.length);
      expect(got[0]).toContain(tags.slice(1));
      expect(got.filter((line) => line.replace(/^@\S+ /, '').length > 510)).toEqual([]);
    }
    expect(commandsIn(await ann.does(`TOPIC ${room} :`.padEnd(510, 'Z')))).toEqual(['TOPIC']);
  }));

test('a NOTICE that cannot be posted gets an error reply', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    await ann.does(...enter('ann'));
    const lost = ['#elsewhere :alert', 'nobody :alert', `${room} : `, `${room} :\x01PING 1\x01`, ''];
    const answers = [];
    for (const rest of lost) answers.push(...(await ann.does(`NOTICE ${rest}`)));
    expect(commandsIn(answers)).toEqual(['404', '401', '412', 'NOTICE', '411']);
  }));

test('the IRC command MODE accepts modes that are already set, and applies the known modes in a list that also has unknown ones', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    await ann.does(...enter('ann'));
    expect(await ann.does(`MODE ${room} +nt`)).toEqual([]);
    expect(commandsIn(await ann.does(`MODE ${room} -n`, `MODE ann${runs} +i-ws`))).toEqual(['472', 'MODE', '501']);
  }));

test('in a moderated (+m) channel, a member can send a tagged reply, but no top-level message or notice', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
    await ann.does(...enter('ann'), `MODE ${room} +m`);
    await bob.does(...caps('message-tags'), ...enter('bob'));
    await ann.does(`PRIVMSG ${room} :news`);
    await bob.gets(':news');
    const id = tagOf('msgid', withText(bob.lines, ':news'));
    expect(commandsIn(await bob.does(`PRIVMSG ${room} :mine`, `NOTICE ${room} :mine`))).toEqual(['404', '404']);
    expect(await bob.does(`@+reply=${id} PRIVMSG ${room} :thanks`)).toEqual([]);
    await ann.gets('thanks');
  }));

test('the nick NickServ is reserved, and a message to it gets login instructions', () =>
  withGateway(async (gateway, enter) => {
    const ann = gateway.client();
    expect(commandsIn(await ann.does('NICK NickServ', 'USER ann 0 * :ann'))).toEqual(['432']);
    await ann.does(...enter('ann'));
    expect(await ann.does('PRIVMSG nickserv :IDENTIFY sesame')).toEqual([expect.stringMatching(/ 401 .* PASS name:/)]);
  }));

test('a nick with a space is refused as not valid', () =>
  withGateway(async (gateway) => {
    const lines = await gateway.client().does('NICK :a b', 'USER ann 0 * :ann');
    expect(lines).toEqual([expect.stringMatching(/ 432 .*is not valid/)]);
  }));

describe('an IRC login', () => {
  const user = 'USER bot 0 * :bot';

  test('works with PASS in all its forms, with any nick, and in a cluster without anonymous users', () =>
    withGateway(async (gateway, enter) => {
      const sasl = await register(gateway, enter('bob'), 'open:sesame now');
      const bob = `bob${runs}`;
      const pass = `PASS :bob${runs}:open:sesame now`;
      await gateway.client().does(...enter('ann'));
      gateway.requestsAnonymous = true;
      for (const lines of [
        [pass, `NICK ${bob}`, user],
        ['PASS open:sesame now', `NICK ${bob}`, 'USER bot 0 * :J\xf6rg'],
        [pass, `NICK ann${runs}`, 'USER bot 0 * :HTTP/2 checker'],
        ['NICK bob|afk', pass, user],
        [`NICK ${bob}`, user, pass],
        ['CAP LS 302', 'NICK bob|afk', user, ...sasl, 'CAP END'],
        ['NICK newcomer', user, ...sasl, 'CAP END'],
        ['PASS stale', ...sasl, `NICK ${bob}`, user, 'CAP END'],
      ]) {
        const client = gateway.client();
        const got = await client.does(...lines);
        expect([lines, got.filter((line) => / 4\d\d |FAIL/.test(line))]).toEqual([lines, []]);
        expect(withText(got, ' 900 ')).toContain(`logged in as ${bob}`);
        expect(commandsIn(got)).toContain('001');
        await client.does('QUIT');
      }
      expect(withText(await gateway.client().does('NICK stranger', user), ' 465 ')).toContain('PASS name:password');
    }));

  test('is required for an IRC client that runs on a remote website', () =>
    withGateway(async (gateway, enter) => {
      await register(gateway, enter('bob'), 'sesame now');
      const reply = async (...lines: string[]) => commandsIn(await gateway.client(true, true).does(...lines, user));
      expect(await reply(`NICK eve${runs}`)).toEqual(['465', 'ERROR', '*closed']);
      expect(await reply('PASS :sesame now', `NICK bob${runs}`)).toContain('001');
    }));

  test('with a wrong PASS is refused and throttled, and does not fall back to anonymous access', () =>
    withGateway(async (gateway) => {
      const guess = () => gateway.client().does(`PASS eve${runs}:barley`, `NICK eve${runs}`, user);
      const answers: (readonly string[])[] = [];
      for (let count = 0; count < 8; count += 1) void guess().then((lines) => answers.push(lines));
      await until('all but one are refused', () => answers.length === 7);
      await gateway.fire(1000);
      await until('the last one is refused', () => answers.length === 8);
      expect(new Set(answers.map((lines) => commandsIn(lines).join(' ')))).toEqual(new Set(['464 ERROR *closed']));
      expect(answers.filter((lines) => withText(lines, 'Too many tries'))).toHaveLength(2);
    }));
});

test('a bot that logs in to IRC with its token gets the bot mode, which any client may also set', () =>
  withGateway(async (gateway, enter, room) => {
    const nick = `ci${runs}`;
    const secret = 'abcdefghjkmnpqrstuvwxyz2';
    await withAdmin(async (does) => {
      await does({ type: 'join', room: room.slice(1) });
      await does({ type: 'add-bot', nick, room: room.slice(1), renew: false, code: hashOfCode(secret) });
    });
    const ann = gateway.client();
    const bot = gateway.client();
    expect(withText(await ann.does(...caps('message-tags echo-message'), ...enter('ann')), 'BOT=B')).toBeDefined();
    expect(commandsIn(await gateway.client().does(`PASS ${secret}`, ...enter('ci')))).toContain('464');
    await bot.does(`PASS synod_${secret}.way`, ...enter('ci'), `PRIVMSG ${room} :passed`);
    await ann.gets(':passed');
    expect(withText(ann.lines, ':passed')).toMatch(/^@\S*;bot[; ]/);
    expect(withText(await ann.does(`WHO ${room}`), ` ${nick} HB `)).toBeDefined();
    expect(commandsIn(await ann.does(`WHOIS ${nick}`))).toContain('335');
    expect(await bot.does(`MODE ${nick} -B`, `MODE ${nick}`)).toMatchObject([
      expect.stringContaining(' 501 '),
      expect.stringMatching(/ 221 .*\+B$/),
    ]);

    const said = await ann.does(`PRIVMSG ${room} :human`, `MODE ann${runs} +B`, `PRIVMSG ${room} :robot`);
    expect([':human', ':robot'].map((text) => withText(said, text)?.includes(';bot'))).toEqual([false, true]);
  }));

test('the IRC command LOCK makes a second client wait until the first sends UNLOCK, and the room gets notices about the lock', () =>
  withGateway(async (gateway, enter, room) => {
    const ann = gateway.client();
    const bob = gateway.client();
    await ann.does(...enter('ann'), `LOCK ${room} staging new release`);
    await bob.does(...enter('bob'), 'LOCK staging');
    await ann.gets(`NOTICE ${room} :bob${runs} waits for the lock staging, which ann${runs} holds`);
    expect(withText(await bob.does('LOCKS'), 'staging:')).toMatch(/holds it since [\d-]+ \d\d:\d\d: new release$/);
    expect(withText(await bob.does('UNLOCK other'), 'you neither hold the lock other')).toBeDefined();
    await ann.does('UNLOCK staging');
    await bob.gets(`NOTICE ${room} :bob${runs} holds the lock staging`);
  }));
