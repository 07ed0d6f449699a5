/** Checks that the stores of several servers agree on the log ID, and on the value and the snapshot of each round. */
import { areOtherLogs } from '../../chat/values/log-id';
import { compareBallots } from '../../paxos/ballot';
import type { Examined, HeldValue } from './examine';

export interface ExaminedServer extends Examined {
  readonly id: number;
}

/** @returns one line of text per difference */
export function disagreements(servers: readonly ExaminedServer[]): readonly string[] {
  return servers.flatMap((one, at) => servers.slice(at + 1).flatMap((other) => between(one, other)));
}

/**
 * Reports how far `disagreements` could compare: maps each server ID to the last round that it shares with another server. A
 * server that shares no round with any other is omitted.
 */
export function comparedThrough(servers: readonly ExaminedServer[]): ReadonlyMap<number, number> {
  const through = new Map<number, number>();
  for (const one of servers) {
    const last = Math.max(...servers.filter((other) => other !== one).map((other) => lastInCommon(one, other)));
    if (last >= 0) through.set(one.id, last);
  }
  return through;
}

/** The last committed round that both servers have, or −1. A shared snapshot stands for all rounds before it. */
function lastInCommon(one: ExaminedServer, other: ExaminedServer): number {
  let last = -1;
  for (const [round, { committed }] of one.values) {
    if (committed && other.values.get(round)?.committed) last = Math.max(last, round);
  }
  for (const round of one.snapshots.keys()) if (other.snapshots.has(round)) last = Math.max(last, round - 1);
  return last;
}

function between(one: ExaminedServer, other: ExaminedServer): readonly string[] {
  const problems: string[] = [];
  const pair = `servers ${one.id} and ${other.id}`;
  if (areOtherLogs(one.logId, other.logId)) {
    problems.push(`${pair} have different logs: their log IDs differ`);
  }
  for (const [round, value] of one.values) {
    const held = other.values.get(round);
    if (held && held.digest !== value.digest && mustAgree(value, held)) {
      problems.push(`${pair} have different values for round ${round}`);
    }
  }
  for (const [round, digest] of one.snapshots) {
    if ((other.snapshots.get(round) ?? digest) !== digest) {
      problems.push(`${pair} have different snapshots at round ${round}`);
    }
  }
  return problems;
}

/** Whether Paxos requires equal values: a ballot has one value per round, and higher ballots repeat a chosen value. */
function mustAgree(one: HeldValue, other: HeldValue): boolean {
  const order = compareBallots(one.ballot, other.ballot);
  if (order === 0 || (one.committed && other.committed)) return true;
  return order > 0 ? other.committed : one.committed;
}
