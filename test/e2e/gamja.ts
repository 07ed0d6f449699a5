/** `npm run test:gamja`: tests the IRC web client gamja. It runs separately, because neither npm nor Debian 12 packages gamja. */
import { once } from 'node:events';
import { readFile } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { launchBrowser } from '../support/harness/browser';
import { ChatWindow } from '../support/harness/chat-window';
import { ircAccount } from '../support/harness/irc-account';
import { freePorts } from '../support/harness/ports';
import { Conversation, closedLater, irssi, testWithCluster } from '../support/harness/programs';

testWithCluster(
  ['irssi', 'chromium', 'a checkout of gamja in $GAMJA'],
  "users of gamja, irssi and the terminal window see each other's messages while the leader is killed",
  async (cluster) => {
    const webPort = await freePorts(2);
    const port = await cluster.startGateway('--web-port', String(webPort));
    const pass = await ircAccount(cluster.config, 'gam');
    const files = closedLater(
      createServer(({ url = '' }, response) => {
        if (url === '/config.json')
          return void response.end(
            JSON.stringify({
              server: { url: `ws://127.0.0.1:${webPort}`, nick: 'gam', pass, autojoin: '#lobby', autoconnect: true },
            }),
          );
        const type = { '.js': 'javascript', '.css': 'css' }[path.extname(url)] ?? 'html';
        readFile(path.join(process.env.GAMJA ?? '', path.normalize(url)), (error, content) =>
          response.writeHead(error ? 404 : 200, { 'content-type': `text/${type}` }).end(content),
        );
      }),
    );
    await once(files.listen(webPort + 1, '127.0.0.1'), 'listening');
    const window = new ChatWindow({ config: cluster.config, folder: cluster.folder, nick: 'win', rows: 120 });
    closedLater({ close: () => window.dispose() });
    await window.until(/up to date/);
    const page = await closedLater(await launchBrowser()).newPage();
    await page.goto(`http://127.0.0.1:${webPort + 1}/index.html`);
    await page.locator('#member-list').getByText('win').waitFor();
    const input = page.locator('#composer input');
    const conversation = new Conversation([
      closedLater(await irssi(port, cluster.folder, 'irs', await ircAccount(cluster.config, 'irs'))),
      { nick: 'win', say: (text) => window.say(text), shown: () => window.text },
      {
        nick: 'gam',
        say: (text) => input.fill(text).then(() => input.press('Enter')),
        shown: () => page.innerText('#buffer'),
      },
    ]);
    const { leader } = await cluster.untilServing();
    await conversation.talk(12, () => cluster.signal(`server ${leader}`, 'SIGKILL'));
    await conversation.expectComplete(() => cluster.history());
  },
);
