/** Helpers for the tests of bots and locks. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from './cluster';
import { PATIENCE_MS } from './constants';

/** Creates a bot in a room. The bot belongs to a user with the nick `owner`. @returns the bot's token */
export async function addBot(cluster: Cluster, nick: string, room: string): Promise<string> {
  const owner = cluster.client('owner', '--room', room);
  await owner.joined(room);
  const { token, message } = await owner.command(`/bot add ${nick}`, room);
  await owner.end();
  if (typeof token !== 'string') throw new Error(`no token for ${nick}: ${message}`);
  return token;
}

export async function until(isSo: () => boolean | Promise<boolean>, what: string): Promise<void> {
  const deadlineMs = performance.now() + PATIENCE_MS;
  while (!(await isSo())) {
    if (performance.now() > deadlineMs) throw new Error(`never came to be: ${what}`);
    await sleep(2);
  }
}
