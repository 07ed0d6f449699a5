/**
 * Test data for a user, Maya, who was away for a day: 300 messages in six rooms, three threads and a direct conversation. A few of the
 * messages are addressed to Maya.
 */
import type { Cluster } from '../support/harness/cluster';
import type { JsonClient } from '../support/harness/json-client';

const NICKS = ['maya', 'ada', 'jonas', 'priya'];
const CHATTER = [
  'Staging is green again.',
  'I moved the review to Thursday, so that everybody can come.',
  'Does anybody still use the old dashboard?',
  'Only for the weekly numbers.',
  'The notes are at https://example.org/@maya/notes',
  'I think maya is back tomorrow.',
  'That was the cache. It is fixed in `2.0.3`.',
  'Nice, thank you!',
  'Two customers asked for the export today.',
  'I will write it up after lunch.',
  'The German translation is complete.',
  'Merged. It goes out with the next build.',
  'Can we keep the old address for another month?',
];

/** Posts the day's messages. @returns the clients of two users: Maya, who has read none of the messages, and her colleague Ada */
export async function busyDay(cluster: Cluster) {
  const team = NICKS.map((nick) => cluster.client(nick));
  const [maya, ada, jonas, priya] = team as [JsonClient, JsonClient, JsonClient, JsonClient];
  await Promise.all(team.map((one) => one.joined()));
  for (const room of ['launch', 'design', 'on-call', 'support', 'random']) {
    await maya.command(`/create ${room}`);
    await Promise.all(team.slice(1).map((one) => one.command(`/join ${room}`)));
  }
  let posts = 0;
  const chatter = async (room: string, count: number, prefix = '') => {
    for (const end = posts + count; posts < end; posts += 1)
      await team[1 + (posts % 3)]?.command(prefix + CHATTER[posts % CHATTER.length], room);
  };
  await maya.command('Which icon do you prefer, the round or the square one?', 'design');
  await ada.command('Good morning! Two days until the launch.', 'launch');
  await chatter('launch', 30);
  await ada.command('@maya will you write the release notes?', 'launch');
  await chatter('launch', 100);
  await jonas.command('/reply #1 The round one. It reads better when it is small.', 'design');
  await priya.command('/reply #1 Round for me, too.', 'design');
  await chatter('design', 5);
  await jonas.command('Search was slow last night.', 'on-call');
  await chatter('on-call', 30, '/reply #1 ');
  await priya.command('/reply #1 @maya may we rebuild the index?', 'on-call');
  await priya.command('Where shall we have lunch?', 'random');
  await chatter('random', 20, '/reply #1 ');
  await chatter('support', 35);
  await jonas.command('@channel who can take the phone on Friday?', 'support');
  await chatter('support', 66);
  await chatter('lobby', 5);
  await ada.command('Do you have a minute later?', '@maya');
  return { maya, ada };
}
