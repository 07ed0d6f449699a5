/** The demo's bots. Each is an ordinary client of the library, with a connection of its own. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fold } from '../../chat/values/names';
import type { Chat } from '../../client/library/chat';
import { connect } from '../../client/library/connect';
import { asHostAdmin } from '../chat/admin-session';
import { type TargetFlags, targetOf } from '../chat/target';
import { configOf } from '../common/context';
import type { Tally } from './tally';

const NICKS = ['ada', 'lin', 'ci'];
const ADA = 0;
const LIN = 1;
const CI = 2;
const PAUSE_MS = 2500;
/** How many made-up builds the bots report. They last about two hours; the limit bounds the demo's memory and disk use. */
const BUILDS = 600;
/** How often the demo's bot named `ci` checks whether a server is down. */
const WATCH_MS = 100;
const CHANGES = ['the faster search', 'the new login page', 'the fix for time zones', 'the smaller images'];

/** One message of a bot. `bot` is an index into `NICKS`. A `reply` is posted in the thread of the bots' last top-level message. */
type Line = readonly [bot: number, text: string, kind?: 'reply'];

/**
 * The bots' script: a welcome, then made-up builds. Each text is unique, because `Tally` identifies messages by their
 * text.
 * @param link an invitation link for a browser
 */
export function* conversation(user: string, link: string): Generator<Line> {
  yield [ADA, `Welcome, @${user}. Break what you like, we keep talking.`];
  yield [LIN, 'All that we need is a majority:\n```js\nconst quorum = Math.floor(n / 2) + 1;\n```'];
  yield [ADA, 'So of our three servers, one may fail.', 'reply'];
  yield [LIN, `You can be somebody else in a browser:\n${link}`];
  for (let build = 1; build <= BUILDS; build += 1) {
    const [author, reviewer] = build % 2 === 0 ? [ADA, LIN] : [LIN, ADA];
    yield [author, `Build ${build} has ${CHANGES[build % CHANGES.length]}.`];
    yield [CI, `Build ${build} **passed** all ${400 + 3 * build} tests.`];
    yield [reviewer, `I tried build ${build} on staging, and it looks good.`, 'reply'];
    yield [author, `Then I tag it as \`v1.${build}\`.`];
    yield [CI, `Version 1.${build} is live.`];
  }
}

/** Adds the bots to a room, and connects them. @throws ExitError, SynodError */
export async function connectBots(flags: TargetFlags, room: string, user: string): Promise<readonly Chat[]> {
  const tokens: (string | undefined)[] = [];
  await asHostAdmin(configOf(flags), targetOf(flags), flags, async ({ session, done }) => {
    for (const name of NICKS) {
      const nick = name === fold(user) ? `${name}-bot` : name;
      tokens.push((await done(session.invite({ type: 'add-bot', nick, room, renew: false }))).token);
    }
  });
  const bots: Chat[] = [];
  // Connect the bots one at a time. Otherwise both balancers would assign them to the same least occupied server.
  for (const token of tokens) bots.push(await connect({ token }));
  return bots;
}

/** Lets the bots talk, and counts what they send and receive. @throws SynodError if a bot's session ends */
export async function talk(bots: readonly Chat[], room: string, lines: Iterable<Line>, tally: Tally): Promise<void> {
  await Promise.all([post(bots, room, lines, tally), ...bots.map((bot) => listen(bot, tally))]);
}

/**
 * Makes the bot named `ci` act as a monitoring system. The first time that a server goes down, it fires an alert that pages the user until
 * the server is back. Later faults fire no alert, because the paging banner would cover the demo's hints.
 * @param faults a live map of the processes that do not run
 */
export async function monitor(bots: readonly Chat[], room: string, user: string, faults: ReadonlyMap<string, unknown>) {
  const firstDown = () => [...faults.keys()].find((name) => name.startsWith('server'));
  let key = firstDown();
  for (; key === undefined; key = firstDown()) await sleep(WATCH_MS);
  const card = { title: `${key} is down`, text: `@${user} is on call.` };
  const alert = { key, severity: 'critical', label: '' } as const;
  const ci = bots[CI] as Chat;
  await ci.send({ type: 'alert', room, alerts: [{ ...alert, state: 'firing' }], card, urgent: true });
  while (faults.has(key)) await sleep(WATCH_MS);
  await ci.send({ type: 'alert', room, alerts: [{ ...alert, state: 'resolved' }] });
}

async function post(bots: readonly Chat[], room: string, lines: Iterable<Line>, tally: Tally): Promise<void> {
  let root = 0;
  for (const [speaker, text, kind] of lines) {
    const options = kind === 'reply' ? { target: root } : {};
    const posted = await tally.track(text, (bots[speaker] as Chat).post(room, text, options));
    if (posted && kind !== 'reply') root = posted.index;
    await sleep(PAUSE_MS);
  }
}

async function listen(bot: Chat, tally: Tally): Promise<void> {
  for await (const event of bot) {
    // Stop counting for a bot that rejoins after a kick: the messages that it missed meanwhile would be counted as
    // lost.
    if (event.type === 'join' && event.nick === bot.nick) return;
    if (event.type === 'message' && event.isFromBot) tally.onReceived(bot.nick, event.text, event.position);
  }
}
