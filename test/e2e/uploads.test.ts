/** Tests files and search on real clusters: on the command line, in the terminal window, over HTTP and over IRC. */
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ChatWindow } from '../support/harness/chat-window';
import { Cluster, synod } from '../support/harness/cluster';
import { filesWith } from '../support/harness/files';
import { ircAccount } from '../support/harness/irc-account';
import { IrcClient } from '../support/harness/irc-client';
import { freePorts } from '../support/harness/ports';
import { closeAll, closedLater } from '../support/harness/programs';
import { until } from '../support/harness/until';

const MARK = 'tulip4711inside';
const WORD = 'xylophonequartz';

let cluster: Cluster;
afterEach(async () => {
  await closeAll();
  await cluster.stop();
});

const run = (command: string, ...args: string[]) => synod([command, '--config', cluster.config, ...args]);
const bytesAt = async (url: string, headers = {}) => Buffer.from(await (await fetch(url, { headers })).arrayBuffer());
const dataOf = (id: number) => cluster.dataDir(id);

/** Writes a file of random bytes, with a searchable marker in each chunk. */
function fileWith(name: string, bytes: number): { readonly file: string; readonly content: Buffer } {
  const file = path.join(cluster.folder, name);
  const content = randomBytes(bytes);
  for (let at = 100; at + 100 < bytes; at += 30_000) content.write(MARK, at);
  writeFileSync(file, content);
  return { file, content };
}

test('a file sent while the leader is killed is restored to a wiped server, exported, and erased with its message', async () => {
  cluster = await Cluster.start();
  const web = await freePorts(1);
  cluster.configure((config) => Object.assign(config, { url: `http://127.0.0.1:${web}` }));
  const { file, content } = fileWith('dump.bin', 12_000_000);
  const ann = cluster.client('ann');
  await ann.joined();
  const { leader } = await cluster.untilServing();
  const posted = run('post', '--nick', 'ann', '--file', file, '--json', `the ${WORD}`);
  await until('some chunks have come', () => filesWith(dataOf(leader), MARK).length > 0);
  await cluster.signal(`server ${leader}`, 'SIGKILL');
  expect(ann.transcript()).toEqual([]);
  const { url } = JSON.parse((await posted).stdout);
  await ann.sees([`the ${WORD}`]);
  expect(ann.transcript()).toMatchObject([{ file: { name: 'dump.bin', bytes: content.length } }]);

  // Connect a second client, so that both surviving servers have one. The next client then goes to the restarted server.
  const bob = cluster.client('bob');
  await bob.joined();
  // Unless somebody searches, the index is updated only every 256 events.
  for (let count = 1; count <= 256; count += 1) bob.post(`${count}`, `filler ${count}`);
  await ann.until((event) => event.type === 'message' && event.text === 'filler 256', 'the last filler');
  rmSync(dataOf(leader), { recursive: true });
  cluster.startServer(leader);
  await cluster.untilEqual();
  const others = [1, 2, 3].filter((id) => id !== leader);
  await until('each index has the word', () =>
    [1, 2, 3].every((id) => filesWith(path.join(dataOf(id)), WORD).some((one) => one.includes('search'))),
  );
  expect((await run('status')).stdout).toContain('files 1   11.4 MB of 10 GB');
  // The balancer assigns the gateway to the server that was wiped. The gateway stays there when the other two servers are killed, so the
  // download proves that the wiped server has fetched the file.
  await cluster.startGateway('--web-port', String(web));
  expect((await fetch(url, { method: 'HEAD' })).status).toBe(200);
  await cluster.signal(`server ${others[0]}`, 'SIGKILL');
  await cluster.signal(`server ${others[1]}`, 'SIGKILL');
  expect((await bytesAt(url)).equals(content)).toBe(true);
  for (const id of others) cluster.startServer(id);
  await cluster.untilServing();

  const backup = path.join(cluster.folder, 'backup');
  const imported = path.join(cluster.folder, 'imported');
  expect((await run('backup', backup)).status).toBe(0);
  const exported = (await synod(['export', backup])).stdout;
  writeFileSync(file, exported);
  expect(await run('import', '--out', imported, file)).toMatchObject({ status: 0 });
  const chunksIn = (records: string) =>
    records
      .split('\n')
      .filter((line) => line.startsWith('{"type":"chunk"'))
      .map((line) => Buffer.from(JSON.parse(line).data, 'base64'));
  const again = (await synod(['export', imported])).stdout;
  expect([exported, again].map((records) => Buffer.concat(chunksIn(records)).equals(content))).toEqual([true, true]);
  expect(again).toContain(`"file":{"id":"${url.split('/').at(-2)}","name":"dump.bin"}`);

  expect((await run('history', '--search', 'XYLO has:file dump')).stdout).toContain(`the ${WORD} (dump.bin, 11.4 MB) `);
  await ann.command('/delete #1');
  await ann.until((event) => event.type === 'erased' && event.erased === 3, 'erased on all servers');
  expect([1, 2, 3].flatMap((id) => [MARK, WORD, 'dump'].flatMap((text) => filesWith(dataOf(id), text)))).toEqual([]);
  expect((await fetch(url)).status).toBe(404);
  expect(await run('history', '--search', WORD)).toMatchObject({ status: 0, stdout: '' });
});

test('files can be sent and saved in the terminal, downloaded safely by link, and uploaded and searched over IRC', async () => {
  cluster = await Cluster.create({ servers: 1 });
  cluster.configure(({ limits }) => Object.assign(limits, { fileBytes: 1_000_000 }));
  cluster.startAll();
  await cluster.untilServing();
  const port = await cluster.startGateway('--web-port', String(await freePorts(1)));
  const pass = `PASS ${await ircAccount(cluster.config, 'bob')}`;
  const bob = closedLater(await new IrcClient('bob', [pass, 'CAP REQ :batch soju.im/search', 'CAP END']).enter(port));
  await bob.does('JOIN #lobby');
  const login = [`PASS ${await ircAccount(cluster.config, 'carol')}`, 'CAP REQ :batch', 'CAP END'];
  const carol = closedLater(await new IrcClient('carol', login).enter(port));
  await carol.does('JOIN #lobby');
  const window = new ChatWindow({ config: cluster.config, folder: cluster.folder, nick: 'ann', columns: 120 });
  closedLater({ close: () => window.dispose() });
  await window.until(/ann has joined/);

  const { file, content } = fileWith('my page.html', 300_000);
  window.say(`/upload '${file}'`);
  const [link = ''] = /http\S+$/.exec(await bob.until(/PRIVMSG #lobby :my page.html \(293 KB\) /)) ?? [];
  await window.until(/my page.html 293 KB/);
  window.say(`/save ${cluster.folder}`);
  await window.until(/saved as/);
  expect(readFileSync(path.join(cluster.folder, 'my page-2.html')).equals(content)).toBe(true);
  window.say(`/upload ${fileWith('a note', 10).file.replaceAll(' ', '\\ ')} read this :tada:`);
  await bob.until(/PRIVMSG #lobby :.*read this 🎉/);
  window.say(`/upload ${fileWith('large', 1_100_000).file}`);
  await window.until(/large: the file is 1 MB, which is more than the 977 KB allowed/);

  const { headers } = await fetch(link, { method: 'HEAD' });
  expect(Object.fromEntries(headers)).toMatchObject({
    'content-type': 'application/octet-stream',
    'content-length': '300000',
    'content-disposition': "attachment; filename*=UTF-8''my%20page.html",
    'content-security-policy': expect.stringMatching(/^sandbox /),
    'x-content-type-options': 'nosniff',
    'cache-control': 'no-store',
  });
  expect(await bytesAt(link, { range: 'bytes=65530-65545' })).toEqual(content.subarray(65_530, 65_546));
  expect((await fetch(link.replace(/[0-9a-f]{32}/, '0'.repeat(32)))).status).toBe(401);
  expect((await fetch(link.replace(/\?.*/, ''))).status).toBe(401);

  const [, address = ''] = /soju.im\/FILEHOST=(\S+)/.exec(await bob.until(/FILEHOST/)) ?? [];
  const post = (to: string, body: Uint8Array<ArrayBuffer>) =>
    fetch(to, { method: 'POST', body, headers: { 'content-disposition': 'attachment; filename="cat.gif"' } });
  const picture = Buffer.concat([Buffer.from('GIF89a'), content]);
  expect((await post(`${address}0`, picture)).status).toBe(403);
  const tooLarge = await post(address, Buffer.alloc(20_000_000));
  expect([tooLarge.status, await tooLarge.text()]).toEqual([413, expect.stringContaining('977 KB allowed')]);
  const location = (await post(address, picture)).headers.get('location') ?? '';
  await bob.does(`PRIVMSG #lobby :Réunion ${location}`);
  await window.until(/cat.gif 293 KB/);
  expect((await fetch(location, { method: 'HEAD' })).headers.get('content-type')).toBe('image/gif');
  expect((await bytesAt(location)).equals(picture)).toBe(true);
  // Each IRC user gets personal download links, even for a link that another user has posted.
  for (const [ofBob, line] of [
    [link, /:my page.html \(293 KB\) \S+$/],
    [location, /:Réunion \S+$/],
  ] as const) {
    const [ofCarol = ''] = /\S+$/.exec(await carol.until(line)) ?? [];
    expect([ofCarol === ofBob, (await fetch(ofCarol, { method: 'HEAD' })).status]).toEqual([false, 200]);
  }

  expect(await bob.does('SEARCH text=reunion\\shas:file;in=#lobby;from=bob')).toEqual([
    expect.stringMatching(/ BATCH \+\S+ :?soju.im\/search$/),
    expect.stringMatching(new RegExp(`PRIVMSG #lobby :.*Réunion ${location.replace('?', '\\?')}$`)),
    expect.stringMatching(/ BATCH :?-/),
  ]);
  expect(await bob.does('SEARCH after=soon')).toEqual([expect.stringContaining('FAIL SEARCH INVALID_PARAMS')]);
  window.say('/search html from:ann');
  await window.until(/> \d\d:\d\d #lobby ann: my page.html \[293 KB\]/);
});
