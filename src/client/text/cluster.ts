/** Formats server reports for display: the state of the servers, and how many more may fail. */
import type { SummaryState } from '../../protocol/wire/client';
import type { ClusterEvent } from '../session/events';

/** The answer to `/cluster`. */
export function clusterLines(event: ClusterEvent): readonly string[] {
  const { server, leader, ballot, servers } = event;
  const led = leader === 0 ? 'no leader' : `leader ${leader}, ballot ${ballot}`;
  const rows = servers.map(({ id, state, committed, lag, clients, silentMs }) => {
    return [id, state, committed, lag, clients, state === 'silent' ? `${(silentMs / 1000).toFixed(0)} s` : '-'];
  });
  const lines = table(['server', 'state', 'committed', 'lag', 'clients', 'silent'], rows).map((row) => `  ${row}`);
  return [clusterHealth(event), `${led}; as seen by server ${server}, which serves you`, ...lines];
}

// ---- How many may fail -------------------------------------------------------------------------------------------

/** Only servers in these states vote, so only they count for a majority. */
const VOTING: readonly string[] = ['leader', 'follower', 'candidate', 'catching-up'] satisfies readonly SummaryState[];

const NUMBER_TEXTS = ['none', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight'];

/** Whether posting works, and how many more servers may fail before it stops. */
export function clusterHealth({ servers, leader }: Pick<ClusterEvent, 'servers' | 'leader'>): string {
  return healthFacts(servers.filter(votes).length, servers.length, leader).join('; ');
}

/** Whether a server in this state counts for a majority. */
export function votes({ state }: { readonly state: string }): boolean {
  return VOTING.includes(state);
}

/** Whether a server in this state votes, and keeps up with the log. */
export function isInStep({ state }: { readonly state: string }): boolean {
  return state === 'leader' || state === 'follower';
}

/**
 * Returns phrases that say whether posting works, and how many more servers may fail.
 * @param voting how many of the `all` servers are up and can vote
 * @param leader the leader's ID; 0 if there is none
 */
export function healthFacts(voting: number, all: number, leader: number): readonly string[] {
  const majority = Math.floor(all / 2) + 1;
  const someUp = `${voting} of ${all} servers ${voting === 1 ? 'is' : 'are'} up`;
  if (voting < majority) return [`posting has stopped: ${someUp}, ${majority} ${majority === 1 ? 'is' : 'are'} needed`];
  const up = voting === all ? `all ${all} servers are up` : someUp;
  const facts = all === 1 ? ['running on one server'] : [up, formatSpare(voting - majority, voting === all)];
  return leader === 0 ? [...facts, 'no leader yet: posting waits for an election'] : facts;
}

function formatSpare(spare: number, all: boolean): string {
  if (spare === 0) return all ? 'one failure stops posting' : 'one more failure stops posting';
  return `${NUMBER_TEXTS[spare] ?? spare}${all ? '' : ' more'} may fail`;
}

/** Formats a table as lines of text, headings first. Each column is as wide as its widest cell. */
export function table(heads: readonly string[], rows: readonly (readonly (string | number)[])[]): readonly string[] {
  const widths = heads.map((head, column) => Math.max(head.length, ...rows.map((row) => String(row[column]).length)));
  const line = (cells: readonly (string | number)[]) =>
    cells
      .map((cell, column) => String(cell).padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd();
  return [line(heads), ...rows.map(line)];
}
