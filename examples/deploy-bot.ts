// Runs a command for "!deploy staging" once a second member has put 👍 on that line, and holds the lock "staging" meanwhile.
// It stores nothing: the chat has the request and the 👍, and the bot's own ✅ or ❌ says that it is done.
// If it is killed during a deploy, it runs that one again. SYNOD_FENCE lets the target refuse what is left of the first run.
//
//   SYNOD_TOKEN=$(synod bot add deployer --room ops) node deploy-bot.js ./deploy.sh
import { spawn } from 'node:child_process';
import { type ChatEvent, connect, type Message, SynodError } from 'synod';

const [program = './deploy.sh', ...args] = process.argv.slice(2);
const [DONE, FAILED] = ['✅', '❌'];

const chat = await connect({ token: process.env.SYNOD_TOKEN });
for await (const event of chat.consume('deploys')) {
  if (event.type === 'message' && placeOf(event))
    event.reply('This needs a 👍 from somebody else.', { isNotice: true });
  if (event.type !== 'reaction' || !event.on || !event.emoji.startsWith('👍')) continue;
  try {
    await onApproval(event);
  } catch (error) {
    // If this threw, the same event would stop the bot at each start.
    if (!(error instanceof SynodError)) throw error;
    event.reply(`Something went wrong: ${error.message}`, { isNotice: true });
  }
}

/** Where a line asks to deploy. One that was edited may not be what was approved. */
function placeOf({ text, room, isNotice, isFromBot, edited }: Message): string | undefined {
  if (isNotice || isFromBot || edited || room.startsWith('@')) return undefined;
  return /^!deploy (staging|production)$/.exec(text)?.[1];
}

/** The line that an event is about, unless this bot is done with it. */
async function openLineOf({ room, target = 0 }: ChatEvent): Promise<Message | undefined> {
  const [line] = await chat.history(room, { before: target + 1, limit: 1 });
  const marks = line?.reactions?.filter(({ emoji }) => emoji === DONE || emoji === FAILED) ?? [];
  const isDone = marks.some(({ by }) => by.some(({ nick }) => nick === chat.nick));
  return line?.index === target && !isDone ? line : undefined;
}

async function onApproval(approval: ChatEvent): Promise<void> {
  const request = await openLineOf(approval);
  const place = request && placeOf(request);
  if (!request || !place || request.author === approval.author) return;
  const { room, index } = request;
  const members = (await chat.query('names', room)).filter(({ bot, guest }) => !bot && !guest);
  if (![request, approval].every(({ author }) => members.some(({ person }) => person === author))) return;

  const lock = await chat.lock(place, { room, why: `${request.nick} asked, ${approval.nick} approved` });
  try {
    // Another copy of the bot may have held the lock for the same line.
    if (!(await openLineOf(approval))) return;
    const env = { ...process.env, SYNOD_FENCE: String(lock.fence) };
    const child = spawn(program, [...args, place], { stdio: 'inherit', env, signal: lock.signal });
    const status = await new Promise((resolve) => child.on('error', console.error).once('close', resolve));
    await chat.send({ type: 'react', room, index, emoji: status === 0 ? DONE : FAILED });
  } finally {
    await lock.release();
  }
}
