// Runs a command for "!deploy staging" once a second member has put 👍 on that message, and holds the lock "staging" meanwhile.
// It keeps no local state: the request and the 👍 are in the chat, and the bot's own ✅ or ❌ marks a request as done.
// If the bot is killed during a deploy, it repeats that deploy. The command gets a fencing token in SYNOD_FENCE, with
// which the target can reject late writes from the first run.
//
//   SYNOD_TOKEN=$(synod bot add deployer --room ops) node deploy-bot.js ./deploy.sh
import { spawn } from 'node:child_process';
import { type ChatEvent, connect, type Lock, type Message, SynodError } from 'synod';

const [program = './deploy.sh', ...args] = process.argv.slice(2);
const DONE = '✅';
const FAILED = '❌';
/** How long the command gets between SIGTERM and SIGKILL. A lock's abort signal fires 10 s before its lease ends. */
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
    // Report the error and go on. If it were rethrown, the same event would crash the bot again at every start.
    if (!(error instanceof SynodError)) throw error;
    event.reply(`Something went wrong: ${error.message}`, { isNotice: true });
  }
}

/**
 * Returns the environment that a message asks to deploy. An edited message is ignored, as it may differ from what was
 * approved.
 */
function placeOf({ text, room, isNotice, isFromBot, edited }: Message): string | undefined {
  if (isNotice || isFromBot || edited || room.startsWith('@')) return undefined;
  return /^!deploy (staging|production)$/.exec(text)?.[1];
}

/**
 * Fetches the current version of the request that this 👍 approves. Returns undefined if the request is done, was
 * edited, or is no longer approved.
 */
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
    // Check again: during the wait for the lock, the approval may have been withdrawn, or another copy may have
    // deployed.
    if (!(await approvedBy(approval))) return;
    const isDone = await deploy(place, lock);
    await chat.send({ type: 'react', room, index, emoji: isDone ? DONE : FAILED });
  } finally {
    await lock.release();
  }
}

/** Runs the command in its own process group, so that all its child processes can be stopped if the lock is lost. */
async function deploy(place: string, { fence, signal }: Lock): Promise<boolean> {
  if (signal.aborted) return false;
  const env = { ...process.env, SYNOD_FENCE: String(fence) };
  const child = spawn(program, [...args, place], { stdio: 'inherit', env, detached: true });
  const signalAll = (name: NodeJS.Signals) => {
    try {
      if (child.pid) process.kill(-child.pid, name);
    } catch {} // All processes of the group have already exited.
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
