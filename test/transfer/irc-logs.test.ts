import { logNames } from '../../src/transfer/log-names';
import { imported, jsonl } from './imported';

// One session, as irssi 1.4.3 and WeeChat 3.8 wrote it.
const IRSSI = `--- Log opened Fri Dec 25 05:42:02 2026
05:42 -!- me [u@h] has joined #Node.js
05:42 -!- Irssi: #Node.js: Total of 5 nicks [2 ops, 0 halfops, 1 voices, 2 normal]
05:42 <@alice> hello
05:42 <+bob[m]> bold red italic a\tb
05:42 < _carol_>   <x> grüße
05:42 <~own> me: hi
05:42  * alice waves
05:42 <@alice>\x20
05:42 <@alice> café
05:42 -alice:#Node.js- a notice
05:42 <@alice:@#Node.js> to ops
05:42 -alice:@#Node.js- ops notice
--- Day changed Thu Jan 02 2020
03:04 <@alice> replayed
--- Day changed Fri Dec 25 2026
05:42 <@alice> after
05:42 -!- alice changed the topic of #Node.js to: new topic
05:42 -!- dan [u@h] has joined #Node.js
05:42 -!- dan is now known as dave
05:42 -!- dave [u@h] has left #Node.js [bye]
--- Log closed Fri Dec 25 05:42:05 2026
`;
const WEECHAT = `2026-12-25 05:42:02\t-->\tme (u@h) has joined #Node.js
2026-12-25 05:42:02\t--\tTopic for #Node.js is "old topic"
2026-12-25 05:42:02\t--\tChannel #Node.js: 5 nicks (2 ops, 1 voice, 2 normals)
2026-12-25 05:42:02\t@alice\thello
2026-12-25 05:42:02\t+bob[m]\tbold red italic a\tb
2026-12-25 05:42:02\t_carol_\t  <x> grüße
2026-12-25 05:42:02\t~own\tme: hi
2026-12-25 05:42:02\t *\talice waves
2026-12-25 05:42:02\t *\talice
2026-12-25 05:42:02\t@alice\t
2026-12-25 05:42:02\t@alice\tcafé
2026-12-25 05:42:02\t--\tNotice(alice): a notice
2026-12-25 05:42:02\t--\tMsg:@(alice): to ops
2026-12-25 05:42:02\t--\tNotice:@(alice): ops notice
2020-01-02 03:04:05\t@alice\treplayed
2026-12-25 05:42:02\t@alice\tafter
2026-12-25 05:42:02\t--\talice has changed topic for #Node.js from "old topic" to "new topic"
2026-12-25 05:42:02\t-->\tdan (u@h) has joined #Node.js
2026-12-25 05:42:02\t--\tdan is now known as dave
2026-12-25 05:42:02\t<--\tdave (u@h) has left #Node.js (bye)
`;

test.each([
  ['net/#node.js.log', IRSSI, 0],
  ['#node.js.2026-12.log', IRSSI.replaceAll('\n', '\r\n'), 0],
  ['#node.js/2026-12-25.log', Buffer.from(IRSSI, 'latin1'), 0],
  ['irc.my.net.#node.js.weechatlog', WEECHAT, 5],
])('%s', async (name, content, seconds) => {
  const { said, told, lines } = await imported({ [name]: content });
  expect(said).toEqual([
    'node.js message alice: hello',
    'node.js message bob-m: bold red italic a\tb',
    'node.js message carol_:   <x> grüße',
    'node.js message own: me: hi',
    'node.js action alice: waves',
    'node.js message alice: café',
    'node.js notice alice: a notice',
    'node.js message alice: replayed',
    'node.js message alice: after',
  ]);
  expect(lines.at(-2)?.time).toBe(new Date(2020, 0, 2, 3, 4, seconds).toISOString());
  expect(told).toEqual([
    expect.stringMatching(/left out a coming, a going or another event, [67] in all$/),
    expect.stringMatching(/left out a line that was not for the whole channel, 2 in all$/),
    'the nick "bob[m]" becomes bob-m',
    'the nick "_carol_" becomes carol_',
  ]);
});

const irssi = (...lines: string[]) =>
  ['--- Log opened Fri May 17 09:30:00 2024', ...lines.map((one) => `09:31 ${one}`)].join('\n');
const weechat = (...lines: string[]) => lines.map((one) => `2024-05-17 09:31:00\t${one}`).join('\n');
const znc = (...lines: string[]) => lines.map((one) => `[09:31:00] ${one}`).join('\n');

test('ZNC, with the day from the path', async () => {
  const log = znc('*** Joins: a-b (u@h)', '<a-b> hi', '* a-b waves', '-a-b- listen');
  const { said, lines, told } = await imported({ 'net/#dev/2024-05-17.log': log });
  expect(said).toEqual(['dev message a-b: hi', 'dev action a-b: waves', 'dev notice a-b: listen']);
  expect(lines[0]?.time).toBe(new Date(2024, 4, 17, 9, 31).toISOString());
  expect(told.at(-1)).toContain("ZNC logs a line to a channel's operators like any other");
  await expect(imported({ '#dev.log': log })).rejects.toThrow('#dev.log:1: has no date');
});

test.each([
  ['users/me/moddata/log/Libera/#dev/2024-05-17.log', 'libera', '#dev', '20240517'],
  ['users/me/networks/libera/moddata/log/#dev/2024-05-17.log', 'libera', '#dev', '20240517'],
  ['me_libera_#my_dev_20240517.log', 'libera', '#my_dev', '20240517'],
  ['2024/05/#dev_20240517.log.txt', '', '#dev', '20240517'],
  ['libera/#dev/2024/05/17.log', 'libera', '#dev', '20240517'],
  ['2024/libera/#dev.05-17.log', 'libera', '#dev', '20240517'],
  ['libera/2024-05-17.#dev.log', 'libera', '#dev', '20240517'],
  ['irssi/#node.js.log.1', '', '#node.js', ''],
  ['logs/irc.my.net.#node.js.weechatlog', 'my.net', '#node.js', ''],
  ['irc/libera/#dev.weechatlog', 'libera', '#dev', ''],
  ['irc.libera.bob.weechatlog', 'libera', 'bob', ''],
  ['192/#dev.log', '192', '#dev', ''],
  ['libera/john.doe.log', 'libera', 'john.doe', ''],
  ['#dev/__.log', '#dev', '__', ''],
  ['irc.server.libera.weechatlog', 'server', '', ''],
])('the path %s', (file, network, target, date) => {
  expect(logNames([`/in/${file}`], ['/in']).get(`/in/${file}`)).toMatchObject({ network, target, date });
});

describe('what was not for everybody', () => {
  test('does not come into the room, and is counted', async () => {
    const hidden = {
      '#a.log': irssi(
        '-bob(u@h)- [#a] x',
        '-bob- x',
        '<@bob:&#a> x',
        ' * bob:@#a x',
        '-bob:#staff- x',
        '<bob:#staff> x',
        '[bob(u@h)] x',
        ' (*) bob x',
        '[msg(bob)] x',
        '[notice(@#a)] x',
        '!my.server x',
      ),
      'irc.net.#a.weechatlog': weechat(
        '--\tPvNotice(bob): x',
        '--\tMsg:@(bob): x',
        '--\tNotice(bob) -> @#a: x',
        '--\tNotice -> bob: x',
        '--\tNoticeOp -> #a: x',
        '--\tMSG(bob): x',
        '--\tbob (u@h): x',
        ' *\tbob -> @#a: x',
      ),
      'net/@#a/2024-05-17.log': znc('<me> x'),
    };
    const { said, told } = await imported({ ...hidden, '#b.log': irssi('[notice(#B)] for all') }, 'me');
    expect(said).toEqual(['b notice me: for all']);
    expect(told[0]).toBe('#a.log:2: left out a line that was not for the whole channel, 20 in all');
  });

  test('a conversation needs --me, and has only what passed between the two', async () => {
    const files = {
      '#a.log': irssi('<me> hi'),
      'bob.log': irssi('-bob(u@h)- one', '[notice(bob)] two', '-carl(u@h)- x', '[msg(carl)] x'),
      'irc.net.bob.weechatlog': weechat('--\tbob: three', '--\tNotice -> Bob: four', '--\tcarl (u@h): x'),
    };
    const without = await imported(files);
    expect(without.said).toEqual(['a message me: hi']);
    expect(without.told).toEqual([
      'bob.log:2: left out a line of the conversation with "bob" (--me NICK imports yours), 7 in all',
    ]);
    const { said } = await imported(files, 'me');
    expect(said.slice(1)).toEqual(
      ['bob: one', 'me: two', 'bob: three', 'me: four'].map((one) => `bob,me notice ${one}`),
    );
  });

  test("passwords, windows of servers and plugins, and the conversations of a bouncer's other users stay out", async () => {
    const { said } = await imported(
      {
        'me/net/nickserv/2024-05-17.log': znc('<me> identify x'),
        'me/net/*status/2024-05-17.log': znc('<me> x'),
        'me/net/bob/2024-05-17.log': znc('<bob> for me'),
        'carl/net/bob/2024-05-17.log': znc('<bob> x'),
        'irc.server.net.weechatlog': weechat('bob\tx'),
        'python.slack.team.&staff.weechatlog': weechat('bob\tx'),
      },
      'me',
    );
    expect(said).toEqual(['bob,me message bob: for me']);
  });

  test('a channel that was secret, invite-only or had a key becomes invite-only', async () => {
    const files = {
      '#a.log': irssi('<bob> -!- mode/#a [+s] by bob', '-!- mode/#a [+o-s kips] by bob'),
      '#b.log': irssi('<bob> hi', '-!- mode/#b [+i] by bob'),
      'irc.net.#c.weechatlog': weechat('--\tMode #c [+nst]'),
      'net/#d/2024-05-16.log': znc('<me> hi'),
      'net/#d/2024-05-17.log': znc('*** Server sets mode: +ntk word'),
    };
    const { privateRooms, chat, told } = await imported(files, 'me');
    expect(privateRooms).toEqual(['b', 'c', 'd']);
    expect(chat.roomsByKey.get('d')?.members.map((key) => chat.nickOf(key))).toEqual(['me']);
    expect(told).toContain('#d is invite-only, as the channel was secret, invite-only or had a key');
    const own = jsonl(
      { type: 'room', name: 'a', rules: ['invite-only'] },
      { type: 'room', name: 'b', rules: [] },
      { type: 'room', name: 'c', topic: 'hi' },
    );
    expect((await imported({ ...files, own })).privateRooms.sort()).toEqual(['a', 'c', 'd']);
  });
});

test('networks, and channels with similar names, stay apart; only you are the same everywhere', async () => {
  const { said, told } = await imported(
    {
      'irc.libera.#dev.weechatlog': weechat('bob\t1', 'me\t2'),
      'libera/##dev.log': irssi('<bob> 4'),
      'libera/#!audit.log': irssi('<bob> 3'),
      'libera/#Dev.2024-05.log': irssi('<Bob> 5'),
      'libera/#dev-2019-05.log': irssi('<bob> 6'),
      'oftc/#dev.log': irssi('<bob> 7', '<me> 8'),
    },
    'me',
  );
  expect(said.map((one) => one.replace(' message', ''))).toEqual([
    'dev bob: 1',
    'dev me: 2',
    'audit bob: 3',
    'dev-3 bob: 4',
    'dev Bob: 5',
    'dev-2019-05 bob: 6',
    'dev-2 bob-2: 7',
    'dev-2 me: 8',
  ]);
  expect(told).toContain('the room "dev" of "oftc" becomes dev-2');
});

test('the quotation marks of Windows are kept', async () => {
  const { said } = await imported({ '#a.log': Buffer.from(irssi('<bob> \x93\x805\x94'), 'latin1') });
  expect(said).toEqual(['a message bob: “€5”']);
});

test('lines of another theme are counted, and an unknown month is refused', async () => {
  const { told } = await imported({ '#a.log': irssi('<bob> hi', 'bob | hi'), '#b.log': `${irssi()}\nwhat` });
  expect(told).toEqual(['#a.log:3: left out a line of an unknown form, 2 in all']);
  await expect(imported({ '#a.log': IRSSI.replace('Dec', 'Xyz') })).rejects.toThrow('log:1: the month is unknown');
});
