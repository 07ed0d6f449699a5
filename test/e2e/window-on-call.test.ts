/** Tests schedules and the On call screen in the chat window on a real terminal, and `synod oncall`, with a real server. */
import path from 'node:path';
import { ChatWindow } from '../support/harness/chat-window';
import { Cluster, synod } from '../support/harness/cluster';
import { closeAll, closedLater } from '../support/harness/programs';

afterEach(closeAll);

const ALT_C = '\u001bc';

test('somebody takes over a shift in the window, is paged, and acknowledges and resolves on the On call screen', async () => {
  const cluster = await Cluster.create({ servers: 1 });
  closedLater({ close: () => cluster.stop() });
  cluster.startAll();
  const ann = cluster.client('ann', '--commands');
  await ann.joined();
  const secret = path.basename(await ann.add('webhook', 'prom'));
  const run = (...words: string[]) =>
    synod([...words, '--config', cluster.config], '', { ...process.env, SYNOD_TOKEN: secret });
  const bob = new ChatWindow({ config: cluster.config, folder: cluster.folder, nick: 'bob' });
  closedLater({ close: () => bob.dispose() });
  await bob.until(/bob \| #lobby \| up to date/);

  // The second line uses the group that the first creates, so it must wait for it.
  ann.write('/schedule oncall bob ann every 2w UTC now ann\n/webhook prom pages @oncall from error');
  ann.write('done');
  await bob.until(/ done$/m);
  bob.say('/cover for 4h');
  await bob.until(/you are on call in @oncall from now until/);
  bob.write(ALT_C);
  await bob.until(/No alert is firing.*@oncall +YOU /s);

  await run('post', '--alert', 'disk', 'Disk is full');
  await run('post', '--alert', 'db', 'Database is down');
  await bob.until(/2 alerts are paging you/);
  bob.write('A');
  await bob.until(/Nothing is paging you.*(you: acknowledged.*){2}/s);
  bob.write('ry');
  await bob.until(/1 open, 0 unowned/);
  // The selection has followed the first alert, although the second one was listed above it.
  expect(bob.text).not.toContain('Disk is full');
  bob.write('\r');
  await bob.until(/▸✗ FIRING +Database is down.*acknowledged by bob.*Alt-Z snooze/s);

  const [json, text] = await Promise.all(
    [['--json'], []].map((flags) => synod(['oncall', 'oncall', '--config', cluster.config, ...flags])),
  );
  expect(JSON.parse(json?.stdout ?? '')).toMatchObject({ group: 'oncall', onCall: [{ nick: 'bob' }] });
  expect(text?.stdout).toMatch(/@oncall: bob.*, until .*; then \w+/);
});
