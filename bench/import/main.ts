/** Times `synod import` of generated Slack exports into three servers: `npm run bench:import -- [MESSAGES] [SHAPE]`. */
import { execFileSync } from 'node:child_process';
import { createWriteStream, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ZipFile } from 'yazl';

/** Every `replyEvery`th message replies to the one before it, and every `reactEvery`th has a reaction. */
const SHAPES = {
  team: { channels: 100, days: 250, replyEvery: 5, reactEvery: 5 },
  'one-channel': { channels: 1, days: 100, replyEvery: 2, reactEvery: 1 },
};
type Shape = (typeof SHAPES)['team'];
const PEOPLE = 500;
const DAY_SECONDS = 86_400;
const BIN = path.join(__dirname, '../../src/bin.js');

function dayOf({ replyEvery, reactEvery }: Shape, channel: number, start: number, length: number): object[] {
  const tsOf = (at: number) => (start + (at * DAY_SECONDS) / length + channel / 1000).toFixed(6);
  return Array.from({ length }, (_, at) => {
    const user = `U${(channel + at * 7) % PEOPLE}`;
    const text = `Build ${start + at} of service ${channel} is on staging; could somebody look at it before the release?`;
    return {
      type: 'message',
      ts: tsOf(at),
      user,
      text,
      blocks: [{ type: 'rich_text', elements: [{ type: 'rich_text_section', elements: [{ type: 'text', text }] }] }],
      ...((at + 1) % replyEvery === 0 && { thread_ts: tsOf(at - 1) }),
      ...(at % reactEvery === 0 && { reactions: [{ name: 'tada', users: [user], count: 1 }] }),
    };
  });
}

function writeExport(file: string, shape: Shape, messages: number): Promise<void> {
  const zip = new ZipFile();
  const add = (name: string, list: () => object[]) =>
    zip.addReadStreamLazy(name, (give) => give(null, Readable.from([Buffer.from(JSON.stringify(list()))])));
  const members = Array.from({ length: PEOPLE }, (_, at) => `U${at}`);
  const channels = Array.from({ length: shape.channels }, (_, at) => ({ id: `C${at}`, name: `room${at}`, members }));
  add('users.json', () => members.map((id, at) => ({ id, name: `user${at}` })));
  add('channels.json', () => channels);
  const perDay = Math.ceil(messages / shape.channels / shape.days);
  for (const [at, { name }] of channels.entries()) {
    for (let day = 0; day < shape.days; day += 1) {
      const start = (18_000 + day) * DAY_SECONDS;
      add(`${name}/${new Date(start * 1000).toISOString().slice(0, 10)}.json`, () => dayOf(shape, at, start, perDay));
    }
  }
  zip.end();
  return pipeline(zip.outputStream, createWriteStream(file));
}

async function measure(name: string, shape: Shape, messages: number): Promise<void> {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-bench-'));
  const synod = (...args: string[]) =>
    execFileSync(process.execPath, ['-r', './probe.js', BIN, ...args, '--identity', 'me.key'], {
      cwd: folder,
      stdio: 'pipe',
    });
  try {
    const probe =
      "process.on('exit', () => require('fs').writeFileSync('usage', JSON.stringify(process.resourceUsage())))";
    writeFileSync(path.join(folder, 'probe.js'), probe);
    await writeExport(path.join(folder, 'slack.zip'), shape, messages);
    synod('init', '--servers', '3', '--out', 'cluster');
    const startMs = performance.now();
    const report = String(synod('import', 'slack.zip', '--me', 'user0', '--config', 'cluster'));
    const seconds = (performance.now() - startMs) / 1000;
    const { maxRSS, userCPUTime, systemCPUTime } = JSON.parse(readFileSync(path.join(folder, 'usage'), 'utf8'));
    const usage = `${((userCPUTime + systemCPUTime) / 1e6).toFixed(1)} s of CPU, peak RSS ${Math.round((maxRSS * 1024) / 1e6)} MB`;
    console.log(`${name}: ${seconds.toFixed(1)} s, ${usage}; ${/^messages: .*/m.exec(report)}`);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function main([messages = '1000000', only]: readonly string[]): Promise<void> {
  for (const [name, shape] of Object.entries(SHAPES))
    if (name === (only ?? name)) await measure(name, shape, Number(messages));
}

void main(process.argv.slice(2));
