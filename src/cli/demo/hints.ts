/**
 * The hints that guide the user through the demo. Each is computed from the cluster's state, so that it stays correct
 * if the user does something unexpected. This file does no I/O.
 */
import type { ClusterEvent } from '../../client/session/events';
import { isInStep } from '../../client/text/cluster';
import type { DemoPanel } from '../../terminal/state/state';
import type { Phone } from './phone';

/** How long the demo's gateway waits before it pages by itself, in place of two minutes. */
export const STANDBY_MS = 2000;

export interface Situation {
  readonly report: ClusterEvent;
  readonly faults: DemoPanel['faults'];
  /** Whether a message of the user is not confirmed yet. */
  readonly isWaiting: boolean;
  /** Whether an alert is paging the user. */
  readonly isPaged: boolean;
  /** The page with which the user's phone rings. */
  readonly page?: Phone['page'];
  /** What has happened so far, which the last hint shows. */
  readonly summary: readonly string[];
}

/** A hint's text, and the process to select so that the key mentioned in the text acts on it. */
type Hint = readonly [text: string, target?: string | undefined];

/**
 * One step of the tour. Returns its hint, or undefined once the step is done.
 * @param down the stopped servers, in the order in which they failed
 */
type Step = (situation: Situation, down: readonly string[]) => Hint | undefined;

const killLeader: Step = ({ report: { leader, server } }, down) => {
  if (down.length > 0) return undefined;
  if (leader === 0) return ['The servers are electing a leader.'];
  const role = leader === server ? 'leads, and serves you' : 'leads';
  return [
    `Three real processes agree on each message: a leader proposes it, and followers keep copies. Server ${leader} ${role}. Press F5 to kill it.`,
    `server ${leader}`,
  ];
};

const wipe: Step = ({ report: { leader, server, servers }, faults }, [victim, second]) => {
  if (!victim || faults.get(victim) === 'wiped') return undefined;
  if (second) return [`There is no majority. Press F8 to restart ${second}.`, second];
  const healthy = servers.filter((one) => isInStep(one) && !faults.has(`server ${one.id}`)).map(({ id }) => id);
  if (healthy.length < 2 || !healthy.includes(leader) || !healthy.includes(server))
    return [`The others are taking over from ${victim}.`, victim];
  return [
    `Now server ${leader} leads, server ${server} serves you, and ${victim} falls behind. Press F7 to wipe its disk too.`,
    victim,
  ];
};

const restartEmpty: Step = ({ report, faults }, [victim]) => {
  if (victim)
    return [`Press F8 to bring ${victim} back${faults.get(victim) === 'wiped' ? ' with an empty disk' : ''}.`, victim];
  return report.servers.every(isInStep) ? undefined : ['It copies the messages that it lacks from the others.'];
};

const killTwo: Step = ({ report, faults }, down) => {
  if (down.length >= 2) return undefined;
  // Do not suggest the user's own server, because the cluster pane gets its reports from it.
  const next = report.servers.find(({ id }) => id !== report.server && !faults.has(`server ${id}`));
  const text =
    down.length === 0 ? 'All three have all messages again. Now kill two: press F5 twice.' : 'Press F5 once more.';
  return [text, next && `server ${next.id}`];
};

const post: Step = ({ isWaiting }, down) =>
  isWaiting || down.length < 2
    ? undefined
    : ['One of three is no majority, so nothing is confirmed. Type a message, and press Enter.'];

const restoreMajority: Step = ({ isWaiting, page }, down) => {
  const paging = page
    ? `Your phone rings: "${page.title}". The gateway pages by itself, here after ${STANDBY_MS / 1000} s instead of 2 minutes.`
    : 'Paging needs no majority, so your phone is about to ring.';
  if (down.length >= 2)
    return [`${paging}\nYour message waits, and so do the bots. Press F8 to restart ${down[0]}.`, down[0]];
  return isWaiting ? ['Two servers are a majority again, as soon as they have a leader.'] : undefined;
};

const restartLast: Step = (_, [last]) =>
  last ? [`With a majority, what has waited arrives once. Press F8 to restart ${last} too.`, last] : undefined;

const killBalancer: Step = ({ report: { balancers }, faults }) => {
  if (balancers.some(({ name }) => faults.has(name))) return undefined;
  const own = balancers.find(({ isOwn }) => isOwn)?.name;
  return [`A balancer finds each client a working server. Yours is ${own}. Press F5 to kill it.`, own];
};

const STEPS = [killLeader, wipe, restartEmpty, killTwo, post, restoreMajority, restartLast, killBalancer];
const NEXT = 'Next, freeze a server with F9 and F6, or open the browser link. Or /quit.';

/**
 * Returns the first unfinished step and its hint.
 * @param step the user's current step, counted from 0
 */
export function nextHint(step: number, situation: Situation): { readonly step: number; readonly hint: Hint } {
  const { report, faults } = situation;
  const balancers = report.balancers.map(({ name }) => name);
  if (balancers.every((name) => faults.has(name)))
    return {
      step,
      hint: [`Without a balancer, nobody reaches a server. Press F8 to restart ${balancers[0]}.`, balancers[0]],
    };
  const down = [...faults.keys()].filter((name) => name.startsWith('server'));
  // Suggest acknowledging the alert only while a majority is up, because the acknowledgement must be committed.
  if (situation.isPaged && down.length === 1)
    return {
      step,
      hint: [`An alert pages you. Press Ctrl-O to acknowledge it. Its card turns green when ${down[0]} is back.`],
    };
  const hint: Hint | undefined =
    step < STEPS.length ? STEPS[step]?.(situation, down) : [[...situation.summary, NEXT].join('\n')];
  return hint ? { step, hint } : nextHint(step + 1, situation);
}
