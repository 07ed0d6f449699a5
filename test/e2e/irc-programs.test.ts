/** Tests unmodified third-party IRC clients against the gateway of a real cluster. */

import { synod } from '../support/harness/cluster';
import { ircAccount } from '../support/harness/irc-account';
import { Conversation, closedLater, ircFramework, irssi, testWithCluster, weechat } from '../support/harness/programs';
import { until } from '../support/harness/until';

testWithCluster(
  ['irssi', 'weechat-headless'],
  'WeeChat, irssi and irc-framework are unaffected when the leader and the balancer die, and miss nothing after a gateway restart',
  async (cluster) => {
    const port = await cluster.startGateway();
    const logIn = (nick: string) => ircAccount(cluster.config, nick);
    const people = [
      closedLater(await weechat(port, cluster.folder, 'wee', await logIn('wee'))),
      closedLater(await irssi(port, cluster.folder, 'irs', await logIn('irs'))),
      closedLater(await ircFramework(port, 'fra', await logIn('fra'))),
    ];
    const conversation = new Conversation(people);
    const { leader } = await cluster.untilServing();
    await conversation.talk(20, () => cluster.signal(`server ${leader}`, 'SIGKILL'));
    await conversation.talk(30, () => cluster.signal('balancer', 'SIGKILL').then(() => cluster.startBalancer()));
    await conversation.expectComplete(() => cluster.history());
    for (const { shown } of people) {
      expect(shown().slice(shown().indexOf('line-fra-1.'))).not.toMatch(
        /has joined|has quit|has left|now known|disconnected/,
      );
    }

    const before = people.map(({ shown }) => shown().length);
    await cluster.restartGateway('SIGTERM', () =>
      synod(['chat', '--plain', '--config', cluster.config], 'in the gap\n'),
    );
    for (const [at, { nick, shown }] of people.slice(0, 2).entries()) {
      await until(`${nick} has reconnected`, () => shown().includes('in the gap'));
      expect(
        shown()
          .slice(before[at])
          .match(/line-\w+|in the gap/g),
      ).toEqual(['in the gap']);
    }
  },
);
