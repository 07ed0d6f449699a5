/**
 * Checks paging for alerts under faults, as part of the scenario in on-call.ts. A monitor's alerts page the team's groups, and the team
 * acknowledges and snoozes them. The model of the paging property test checks the log's commands and events, and the pushes.
 */

import { type Batch, type Command, unbatched } from '../../../src/chat/api/commands';
import { Contacts } from '../../../src/chat/features/outbox/contact-methods';
import type { ChatMachine } from '../../../src/chat/machine';
import type { Severity } from '../../../src/chat/values/alerts';
import type { ChatEvent, Outcome } from '../../../src/chat/values/events';
import type { Random } from '../../../src/lib/prng';
import { hashOfCode } from '../../../src/protocol/wire/proof';
import { PagingModel } from '../../unit/chat/paging-model/model';
import { restored } from '../../unit/chat/world';
import type { VirtualCluster } from './cluster';
import { FIRST_ADMIN } from './config';
import { pick } from './fault-context';
import { streamOf } from './plan';
import { Violation } from './trace';

export const ALERTS_ROOM = 'ops';
export const MONITOR = { nick: 'pager', number: 9310, code: 'pager'.padEnd(32, 'x') };
/** The key of each alert, and the title of its card. */
const ALERTS = { db: 'Down', build: 'Down', disk: 'Full', host: 'Slow' };
/** After this many failed pushes in a row, the chat counts a device as broken. */
const BROKEN_AFTER_FAILURES = 3;

/** The commands with which the admin creates the webhook. */
export const ADD_MONITOR: readonly Command[] = [
  { type: 'join', room: ALERTS_ROOM },
  { type: 'add-webhook', nick: MONITOR.nick, room: ALERTS_ROOM, renew: false, code: hashOfCode(MONITOR.code) },
  { type: 'set-alert-group', nick: MONITOR.nick, group: 'oncall', severity: 'error' },
];

export function reportOf(key: string, state: 'firing' | 'resolved', severity: Severity): Command {
  const title = ALERTS[key as keyof typeof ALERTS] ?? key;
  const alerts = [{ key, state, severity, label: key }];
  return { type: 'alert', room: ALERTS_ROOM, alerts, card: { title }, cardKey: title, urgent: false };
}

export class AlertPages {
  readonly model = new PagingModel((what) => {
    throw new Violation('paging', what);
  });
  private readonly random: Random;
  /** The states in which the cards were shown, the latest last. */
  private readonly shown: { readonly index: number; readonly revision: number }[] = [];
  /** The last command of each session that the model has seen. A client may send a command again. */
  private readonly lastSeqs = new Map<string, number>();
  /** The model's time at the last round. It follows the log's wall clock, except backwards. */
  private now = 0;

  /** @param team the nicks of the teammates */
  constructor(
    private readonly cluster: VirtualCluster,
    seed: number,
    private readonly team: readonly string[],
  ) {
    this.random = streamOf(seed, 108);
    cluster.checks.beforeRound = (round, batch) => this.beforeRound(round, batch);
  }

  /** Chooses a random command, and its sender. */
  nextCommand(): readonly [nick: string, command: Command] {
    const one = <Item>(items: readonly Item[]) => pick(items, this.random.next()) as Item;
    const dice = this.random.next();
    const shown = this.shown.at(-one([1, 1, 2, 4]));
    if (dice < 0.6 || !shown) {
      const state = one(['firing', 'firing', 'resolved'] as const);
      return [MONITOR.nick, reportOf(one(Object.keys(ALERTS)), state, one(['error', 'critical'] as const))];
    }
    const nick = one([FIRST_ADMIN.nick, ...this.team]);
    if (dice < 0.85) return [nick, { type: 'acknowledge-alerts', room: ALERTS_ROOM, ...shown }];
    if (dice < 0.95) return [nick, { type: 'snooze', room: ALERTS_ROOM, ...shown, minutes: one([3, 10]) }];
    return [FIRST_ADMIN.nick, { type: 'snooze-webhook', nick: MONITOR.nick, minutes: 4 }];
  }

  /** The pages that are due by the servers' clocks but have not come, and the pushes too unless none can arrive. */
  missing(canPush: boolean): readonly string[] {
    const { wallMs, checks } = this.cluster;
    this.model.setTime(this.now + Math.max(0, wallMs - checks.chat.time));
    return this.model.missing().filter((what) => canPush || !what.startsWith('a push'));
  }

  /** @returns the function that tells the model of the round's commands, sweeps and events, in the order in which they happened */
  private beforeRound(round: number, batch: Batch) {
    const { chat } = this.cluster.checks;
    const { model } = this;
    const { time, monotonicTime, position } = chat;
    const failing = this.failing();
    // A sweep has no outcome that would place it among the events, so a copy of the state finds out which come before it.
    const sweeps = batch.entries.map(({ type }, at) => {
      if (type !== 'sweep' || at === 0) return position;
      const copy = restored(chat as ChatMachine);
      copy.apply(round, { ...batch, entries: batch.entries.slice(0, at) });
      return copy.position;
    });
    return (events: readonly ChatEvent[], outcomes: readonly Outcome[]) => {
      this.now += chat.time < time ? chat.monotonicTime - monotonicTime : chat.time - time;
      model.setTime(this.now);
      failing.push(...this.failing());
      for (const person of model.roster.people.values()) person.isFailing = failing.includes(person.nick);
      const waiting = events.filter(({ room }) => room === ALERTS_ROOM);
      const showUpTo = (last: number) => {
        while (waiting[0] && waiting[0].position <= last) this.onEvent(waiting.shift() as ChatEvent);
      };
      for (const [at, entry] of batch.entries.entries()) {
        const group = 'group' in entry ? entry.group : entry;
        if (group.type === 'sweep') {
          showUpTo(sweeps[at] as number);
          model.onSweep();
        }
        if (group.type !== 'group') continue;
        for (const [offset, command] of unbatched(group.commands).entries()) {
          const outcome = this.outcomeOf(group.session, group.firstSeq + offset, outcomes);
          if (!outcome) continue;
          showUpTo(outcome.position - 1);
          this.onCommand(group.session, command as Command, outcome.refusal);
        }
      }
      showUpTo(chat.position);
    };
  }

  /** Returns the result of a command if it is applied in this round, and has not been seen before. */
  private outcomeOf(session: string, seq: number, outcomes: readonly Outcome[]) {
    const found = outcomes.findLast(
      (one) => one.session === session && one.firstSeq <= seq && seq < one.firstSeq + one.count,
    );
    if (!found || seq !== (this.lastSeqs.get(session) ?? 0) + 1) return undefined;
    this.lastSeqs.set(session, seq);
    return { position: found.firstPosition + (found.refusal ? 0 : seq - found.firstSeq), refusal: found.refusal?.code };
  }

  private onCommand(session: string, command: Command, refusal: string | undefined): void {
    const { chat } = this.cluster.checks;
    const { nick = '', number = 0 } = chat.people.get(chat.sessions.get(session)?.person ?? '') ?? {};
    const isPerson = nick === FIRST_ADMIN.nick || this.team.includes(nick);
    if (isPerson && !this.model.roster.people.has(nick))
      this.model.addPerson(nick, number, nick === FIRST_ADMIN.nick ? 'admin' : 'member');
    if (isPerson || nick === MONITOR.nick) this.model.onCommand(nick, command, refusal);
  }

  private onEvent(event: ChatEvent): void {
    const { alert, revision = alert?.revision, more } = JSON.parse(event.details || '{}');
    this.model.onEvent(event);
    if (revision) this.shown.push({ index: event.target || event.index, revision });
    if (more) this.cluster.checks.paths.take('several cards combined in one page');
  }

  /** The nicks of the people whose pushes have failed so often that the chat need not wait for them. */
  private failing(): string[] {
    const { chat } = this.cluster.checks;
    const subscribers = chat.table(Contacts).rows();
    return subscribers.flatMap(({ person, methods }) =>
      methods.some(({ failures }) => failures >= BROKEN_AFTER_FAILURES) ? chat.nickOf(person) : [],
    );
  }
}
