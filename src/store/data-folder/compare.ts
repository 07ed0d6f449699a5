/** Checks that the stores of several servers agree on the log ID, and on the value and the snapshot of each round. */
import { areOtherLogs } from '../../chat/values/log-id';
import { compareBallots } from '../../paxos/ballot';
import type { Examined, HeldValue } from './examine';

export interface ExaminedServer extends Examined {
  readonly id: number;
}

/** Compares the stores of each pair of servers. @returns one line of text for each difference */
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

/**
 * The last committed round that both servers have stored, or −1. If they have an identical snapshot, all rounds before
 * it count as stored by both.
 */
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
    problems.push(
      `${pair} have different logs: their log IDs differ, so they belong to different clusters or restores`,
    );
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

/**
 * Whether Paxos requires two servers' values for one round to be equal. It does if they have the same ballot, and also
 * if one was chosen and the other has a higher ballot, because every later ballot must propose the chosen value again.
 */
function mustAgree(one: HeldValue, other: HeldValue): boolean {
  const order = compareBallots(one.ballot, other.ballot);
  if (order === 0 || (one.committed && other.committed)) return true;
  return order > 0 ? other.committed : one.committed;
}
