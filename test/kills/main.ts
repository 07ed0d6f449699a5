/** `npm run kills`: the documented bot answers commands on three real servers, while it and they are killed. */
import { randomInt } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { Command } from 'commander';
import { transformSync } from 'esbuild';
import { Cluster } from '../e2e/cluster';
import { endWith } from '../harness/command';
import { killBot, type Plan } from './kill-bot';

const ROOT = path.resolve(__dirname, '../..');

const plan = new Command('kills')
  .description('Kills a bot and its servers at random moments, and checks that each command has one answer, in order.')
  .option('--commands <n>', 'how many the bot gets', Number, 10_000)
  .option('--kills <n>', 'how often it is killed', Number, 100)
  .option('--server-kills <n>', 'how often a server is killed, every other time the leader', Number, 12)
  .option('--seed <seed>', 'chooses the moments (default: by chance)', Number, randomInt(1e9))
  .parse()
  .opts<Plan>();

endWith(run());

async function run(): Promise<void> {
  const { commands, kills, serverKills, seed } = plan;
  console.log(`kills --commands ${commands} --kills ${kills} --server-kills ${serverKills} --seed ${seed}`);
  const cluster = await Cluster.start();
  try {
    const bot = path.join(cluster.folder, 'bot.mjs');
    const { code } = transformSync(readFileSync(path.join(ROOT, 'examples/bot.ts')), { loader: 'ts' });
    writeFileSync(bot, code.replace('"synod"', `"${pathToFileURL(path.join(ROOT, 'dist/client/library/index.js'))}"`));
    const beganMs = performance.now();
    const { busyKills, takeovers, answers, missing, doubled, disordered } = await killBot(cluster, bot, plan);
    console.log(`the bot was killed ${kills} times, ${busyKills} times while commands waited for it`);
    console.log(`${takeovers} times a second copy went on alone; ${serverKills} times a server was killed`);
    console.log(
      `${commands} commands, ${answers} answers: ${missing} missing, ${doubled} twice, ${disordered} out of order`,
    );
    if (answers !== commands || missing + doubled + disordered > 0) throw new Error('the answers are wrong');
    console.log(`nothing was wrong, in ${Math.round((performance.now() - beganMs) / 1000)} s`);
  } finally {
    await cluster.stop();
  }
}
