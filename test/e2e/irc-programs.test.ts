/** The IRC clients that people have, unchanged, at the gateway of a real cluster. */
import { Conversation, closedLater, ircFramework, irssi, testWithCluster, weechat } from './programs';

testWithCluster(
  ['irssi', 'weechat-headless'],
  'WeeChat, irssi and irc-framework notice nothing when the leader, the balancer and the worker die',
  async (cluster) => {
    const port = await cluster.startGateway();
    const people = [
      closedLater(await weechat(port, cluster.folder, 'wee')),
      closedLater(await irssi(port, cluster.folder, 'irs')),
      closedLater(await ircFramework(port, 'fra')),
    ];
    const conversation = new Conversation(people);
    const { leader } = await cluster.untilServing();
    await conversation.talk(20, () => cluster.signal(`server ${leader}`, 'SIGKILL'));
    await conversation.talk(30, () => cluster.signal('balancer', 'SIGKILL').then(() => cluster.startBalancer()));
    await conversation.expectComplete(() => cluster.history());
    await conversation.talk(30, () => cluster.restartGateway('SIGKILL'));
    await conversation.talk(30, () => cluster.restartGateway('SIGTERM'));
    await conversation.expectComplete(() => cluster.history());
    for (const { shown } of people) {
      expect(shown().slice(shown().indexOf('line-fra-1.'))).not.toMatch(
        /has joined|has quit|has left|now known|disconnected/,
      );
    }
  },
);
