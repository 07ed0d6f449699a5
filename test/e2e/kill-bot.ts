/** Sends commands to `examples/bot.ts` while killing the bot and the servers, and then counts the bot's replies in the log. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Chat, connect, type Message } from '../../src/client/library';
import { seededRandom } from '../../src/lib/prng';
import { addBot, until } from '../support/harness/bots';
import type { Cluster } from '../support/harness/cluster';

export interface Plan {
  readonly commands: number;
  readonly kills: number;
  readonly serverKills: number;
  readonly seed: number;
}

const ROOM = 'pings';
/** The fraction of kills that hit a bot within `START_MS` of its start. */
const EARLY_SHARE = 0.15;
const START_MS = 300;

/** Runs the scenario. `script` is the path of the compiled example bot. */
export async function killBot(cluster: Cluster, script: string, { commands, kills, serverKills, seed }: Plan) {
  const random = seededRandom(seed);
  const token = await addBot(cluster, 'pingbot', ROOM);
  const sender = await connect({ key: path.join(cluster.folder, 'keys/client.key'), nick: 'sender' });
  const watcher = await connect({ token });
  const copies: ChildProcess[] = [];
  const failures: string[] = [];
  const start = () => {
    const copy = spawn(process.execPath, [script], {
      env: { SYNOD_TOKEN: token },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    copies.push(copy.on('exit', (status) => status !== null && failures.push(`the bot ended with ${status}`)));
    return new Promise((connected) => copy.once('exit', connected).stdout.once('data', connected));
  };
  let answered = 0;
  const untilAnswered = (count: number) =>
    until(() => {
      if (failures.length > 0) throw new Error(failures.join('; '));
      return answered >= count;
    }, `answer ${count}`);
  try {
    await sender.send({ type: 'join', room: ROOM });
    // Create the bot's event consumer before any command is posted. Otherwise commands would be missed if the first bot process were killed
    // before it had created the consumer itself.
    await watcher.send({ type: 'add-consumer', name: 'pings' });
    void (async () => {
      for await (const event of sender) if (event.type === 'message' && event.isFromBot) answered += 1;
    })();
    const posts: Promise<Message>[] = [];
    let busyKills = 0;
    let takeovers = 0;
    let killedServers = 0;
    let servers = Promise.resolve();
    void start();
    for (let kill = 1; kill <= kills; kill += 1) {
      const isPair = kill > (2 * kills) / 3;
      if (isPair) await start();
      const before = posts.length;
      const postUpTo = (count: number) => {
        while (posts.length < count) posts.push(sender.post(ROOM, '!ping'));
      };
      const total = Math.round((commands * kill) / kills);
      // When two instances of the bot run, keep one command for later, so that the standby instance has work to do when it takes over.
      postUpTo(isPair ? total - 1 : total);
      if (killedServers < Math.round((serverKills * kill) / kills)) {
        await servers;
        killedServers += 1;
        servers = killServer(cluster, killedServers % 2 === 1);
      }
      if (!isPair && random.next() < EARLY_SHARE) await sleep(random.next() * START_MS);
      else await untilAnswered(before + Math.floor(random.next() * (posts.length - before)));
      const victim = copies.shift() as ChildProcess;
      if (answered < posts.length) busyKills += 1;
      victim.kill('SIGKILL');
      await once(victim, 'exit');
      postUpTo(total);
      if (isPair) {
        await untilAnswered(total);
        takeovers += 1;
      } else void start();
    }
    await servers;
    const requested = await Promise.all(posts);
    // Wait until the bot's consumer has moved past the last command in the log. After that, the bot posts no more replies.
    const end = requested.at(-1)?.position ?? 0;
    await until(async () => ((await watcher.query('consumers'))[0]?.position ?? 0) >= end, 'the end of the commands');
    return { busyKills, takeovers, ...compare(requested, await answersIn(watcher)) };
  } finally {
    for (const copy of copies) copy.kill('SIGKILL');
    await Promise.all([sender.close(), watcher.close()]);
  }
}

async function killServer(cluster: Cluster, isLeader: boolean): Promise<void> {
  const { leader } = await cluster.untilServing();
  const id = isLeader ? leader : (leader % cluster.serverIds.length) + 1;
  await cluster.signal(`server ${id}`, 'SIGKILL');
  cluster.startServer(id);
  await cluster.until(({ servers }) => servers.every(({ state }) => /follower|leader/.test(state)), 'all vote');
}

/** The indexes of the messages that the bot has replied to, according to the history. */
async function answersIn(chat: Chat): Promise<readonly number[]> {
  const pages: (readonly Message[])[] = [];
  for (let before = 0; before !== 1; before = pages[0]?.[0]?.index ?? 1)
    pages.unshift(await chat.history(ROOM, { before, limit: 500 }));
  return pages.flat().flatMap(({ isFromBot, target = 0 }) => (isFromBot ? target : []));
}

function compare(requested: readonly Message[], targets: readonly number[]) {
  const distinct = new Set(targets);
  return {
    answers: targets.length,
    missing: requested.filter(({ index }) => !distinct.has(index)).length,
    doubled: targets.length - distinct.size,
    disordered: targets.filter((target, at) => target < (targets[at - 1] ?? 0)).length,
  };
}
