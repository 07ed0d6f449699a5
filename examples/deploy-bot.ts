// Runs a command for "!deploy staging" once a second member has put 👍 on that message, and holds the lock "staging" meanwhile.
// It stores nothing: the chat has the request and the 👍, and the bot's own ✅ or ❌ says that it is done.
// If it is killed during a deploy, it runs that one again. SYNOD_FENCE lets the target refuse what is left of the first run.
//
//   SYNOD_TOKEN=$(synod bot add deployer --room ops) node deploy-bot.js ./deploy.sh
import { spawn } from 'node:child_process';
import { type ChatEvent, connect, type Lock, type Message, SynodError } from 'synod';

const [program = './deploy.sh', ...args] = process.argv.slice(2);
const [DONE, FAILED] = ['✅', '❌'];
/** Between SIGTERM and SIGKILL. A lock's signal comes 10 s before its lease ends. */
const GRACE_MS = 5000;

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => stop.abort());

const chat = await connect({ token: process.env.SYNOD_TOKEN, signal: stop.signal });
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

/** Where a message asks to deploy. One that was edited may not be what was approved. */
function placeOf({ text, room, isNotice, isFromBot, edited }: Message): string | undefined {
  if (isNotice || isFromBot || edited || room.startsWith('@')) return undefined;
  return /^!deploy (staging|production)$/.exec(text)?.[1];
}

/** The request that this 👍 approves, as the chat has it now; undefined: it is done, was changed, or is no longer approved. */
async function approvedBy({ room, target = 0, author: approver }: ChatEvent): Promise<Message | undefined> {
  const [message] = await chat.history(room, { before: target + 1, limit: 1 });
  if (message?.index !== target || !placeOf(message) || message.author === approver) return undefined;
  const marks = (message.reactions ?? []).flatMap(({ emoji, by }) => by.map((who) => ({ emoji, ...who })));
  if (marks.some(({ emoji, nick }) => nick === chat.nick && (emoji === DONE || emoji === FAILED))) return undefined;
  if (!marks.some(({ emoji, author }) => author === approver && emoji.startsWith('👍'))) return undefined;
  const members = (await chat.query('names', { room })).filter(({ bot, anonymous }) => !bot && !anonymous);
  return [message.author, approver].every((one) => members.some(({ person }) => person === one)) ? message : undefined;
}

async function onApproval(approval: ChatEvent): Promise<void> {
  const request = await approvedBy(approval);
  const place = request && placeOf(request);
  if (!request || !place) return;
  const { room, index } = request;
  const lock = await chat.lock(place, { room, why: `${request.nick} asked, ${approval.nick} approved` });
  try {
    // While it waited, people may have changed their minds, or another copy of the bot may have deployed.
    if (!(await approvedBy(approval))) return;
    const isDone = await deploy(place, lock);
    await chat.send({ type: 'react', room, index, emoji: isDone ? DONE : FAILED });
  } finally {
    await lock.release();
  }
}

/** Runs the command in a process group of its own, so that all it has started is stopped if the lock is lost. */
async function deploy(place: string, { fence, signal }: Lock): Promise<boolean> {
  if (signal.aborted) return false;
  const env = { ...process.env, SYNOD_FENCE: String(fence) };
  const child = spawn(program, [...args, place], { stdio: 'inherit', env, detached: true });
  const signalAll = (name: NodeJS.Signals) => {
    try {
      if (child.pid) process.kill(-child.pid, name);
    } catch {} // All have ended.
  };
  let timer: NodeJS.Timeout | undefined;
  const onLost = () => {
    signalAll('SIGTERM');
    timer = setTimeout(signalAll, GRACE_MS, 'SIGKILL');
  };
  signal.addEventListener('abort', onLost);
  const status = await new Promise((resolve) => child.on('error', console.error).once('close', resolve));
  signal.removeEventListener('abort', onLost);
  clearTimeout(timer);
  if (signal.aborted) signalAll('SIGKILL');
  return status === 0 && !signal.aborted;
}
