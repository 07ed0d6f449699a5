/** Renders the cluster pane (F2), which is below the conversation and as wide as the window. Pure. */

import type { ClusterEvent, StatusEvent } from '../../client/session/events';
import { clusterHealth, isInStep } from '../../client/text/cluster';
import { counted, formatDuration } from '../../lib/format';
import type { ServerSummary } from '../../protocol/wire/client';
import { cellsOf, padTo, printableLine, truncate, wrap } from '../state/cells';
import type { DemoPanel, WindowState } from '../state/state';
import { ASCII_GLYPHS, type Glyphs, SGR } from './style';

/** A report is stale if it is older than this, or if the client has no server. Its rows are then dimmed, and the heading says so. */
const FRESH_MS = 2000;
/** The column widths of a server's row. The remaining width lists the server's latest rounds, up to `MAX_ROUNDS`. */
const CELLS = { name: 11, role: 13, clients: 22, remark: 12 };
const MAX_ROUNDS = 16;
/** A hint takes at least this many rows, so that the conversation does not jump when the hint changes. */
const HINT_ROWS = 2;
const DEMO_KEYS = '  F5 kill  F6 freeze  F7 wipe  F8 restart  F9 select  F12 hints  Ctrl-X 5 = F5';

/** The legend that explains the cluster pane's terms in the demo. A narrow window cuts off its end, so temporary states come first. */
const MEANINGS = [
  'candidate: asks for votes to become leader',
  'recovering: starting or wiped, no vote yet',
  'restoring: loads a copy of the chat',
  'catching-up: fetches what it has missed',
  'leader N.S: server S won election N',
  'rounds: batches of messages',
  'follower: keeps a copy',
];

const CONNECTION_PROBLEMS: Readonly<Record<StatusEvent['state'], string>> = {
  online: '',
  connecting: 'not connected',
  waiting: 'no server available',
  rerouted: 'changing server',
  'no-majority': 'no majority',
  slowed: 'rate-limited',
};

/** How many rows the pane needs. The layout is computed for each incoming message, so this does not render the servers. */
export function clusterHeight(state: WindowState): number {
  if (!state.cluster || state.overlay) return 0;
  const report = state.cluster.reports.at(-1);
  const serversAndBalancers = report ? report.servers.length + 1 : 0;
  return 1 + serversAndBalancers + footerRows(state, ASCII_GLYPHS).length;
}

export function clusterRows(state: WindowState, glyphs: Glyphs): readonly string[] {
  const { cluster, demo, chat, size } = state;
  const latest = cluster?.reports.at(-1);
  if (!latest) return [rule('Cluster', size.columns, glyphs), ...footerRows(state, glyphs)];
  const report = { ...latest, servers: latest.servers.map((server) => withFault(server, demo)) };
  const isStale = chat.connection.server === 0 || !hasFreshReport(state);
  const age = formatDuration(chat.time - report.time);
  const summary = isStale ? `out of date; the last report is ${age} old` : clusterHealth(report);
  const row = (text: string, style = '') => (isStale ? SGR.dim : style) + truncate(text, size.columns) + SGR.reset;
  return [
    rule(`Cluster: ${summary}`, size.columns, glyphs),
    ...report.servers.map((server) => row(serverText(state, report, server, glyphs), styleOf(server))),
    row(balancersText(report, demo, glyphs)),
    ...footerRows(state, glyphs),
  ];
}

function hasFreshReport({ cluster, chat }: WindowState): boolean {
  const report = cluster?.reports.at(-1);
  return report !== undefined && chat.time - report.time <= FRESH_MS;
}

/** The last rows of the cluster pane: the connection's problem, if any, and the demo's panel. */
function footerRows(state: WindowState, glyphs: Glyphs): readonly string[] {
  const { connection, troubleSince, time } = state.chat;
  const panel = state.demo ? [...legendRows(state), ...demoRows(state.demo, state.size.columns, glyphs)] : [];
  if (troubleSince === undefined || hasFreshReport(state)) return panel;
  const problem = `${CONNECTION_PROBLEMS[connection.state]} for ${formatDuration(time - troubleSince)}`;
  return [...wrap(`  ${problem}: ${printableLine(connection.reason)}`, state.size.columns, '  '), ...panel];
}

function rule(text: string, width: number, glyphs: Glyphs): string {
  const heading = truncate(`${glyphs.rule} ${text} `, width);
  return heading + glyphs.rule.repeat(width - cellsOf(heading));
}

/**
 * Shows a server that the demo has stopped as down, and a wiped one as empty. The report itself does not say so,
 * because it contains only what the other servers last heard from that server.
 */
function withFault(server: ServerSummary, demo: DemoPanel | undefined): ServerSummary {
  const fault = demo?.faults.get(`server ${server.id}`);
  const emptied = fault === 'wiped' && { committed: 0, lag: server.committed + server.lag };
  return fault ? { ...server, state: 'silent', clients: 0, ...emptied } : server;
}

function styleOf(server: ServerSummary): string {
  if (!isInStep(server)) return SGR.red;
  return server.state === 'leader' ? SGR.bold : '';
}

function serverText(state: WindowState, report: ClusterEvent, server: ServerSummary, glyphs: Glyphs): string {
  const { cluster, demo, size } = state;
  const name = `server ${server.id}`;
  const fault = demo?.faults.get(name);
  const earlier = cluster?.reports.flatMap(({ servers }) => servers.filter(({ id }) => id === server.id)) ?? [];
  const moved = server.clients - (earlier[0] ?? server).clients;
  const change = moved === 0 ? '' : ` (${moved > 0 ? '+' : ''}${moved})`;
  const you = server.id === report.server && !fault && state.chat.connection.server !== 0 ? ', you' : '';
  const columns = [
    padTo(`${demo?.selected === name ? glyphs.highlighted : ' '} ${name}`, CELLS.name),
    padTo(fault ?? roleOf(server, report), CELLS.role),
    padTo(`${counted(server.clients, 'client')}${change}${you}`, CELLS.clients),
  ].join('');
  if (server.state === 'silent' && server.committed === 0 && fault !== 'wiped') return `${columns}rounds unknown`;
  return `${columns}${roundsText(server, size.columns - cellsOf(columns) - CELLS.remark)} ${remarkOn(server, earlier)}`;
}

function roleOf({ state, silentMs }: ServerSummary, { ballot }: ClusterEvent): string {
  if (state === 'silent') return `silent ${formatDuration(silentMs)}`;
  return state === 'leader' ? `leader ${ballot}` : state;
}

/** Lists the numbers of the log's latest consensus rounds, as `synod log` counts them. A round that this server lacks is shown as `-`. */
function roundsText({ committed, lag }: ServerSummary, width: number): string {
  const total = committed + lag;
  const label = 'rounds';
  const cells = String(total - 1).length + 1;
  const length = Math.min(total, MAX_ROUNDS, Math.max(1, Math.floor((width - label.length) / cells)));
  const rounds = Array.from({ length }, (_, at) => total - length + at);
  return label + rounds.map((round) => String(round < committed ? round : '-').padStart(cells)).join('');
}

/**
 * A short remark on how a server is doing: behind, elected or caught up. `earlier` is its state in the recent reports.
 */
function remarkOn(server: ServerSummary, earlier: readonly ServerSummary[]): string {
  if (!isInStep(server)) return server.lag > 0 ? `${server.lag} behind` : '';
  if (server.state === 'leader' && earlier.some(({ state }) => state !== 'leader')) return 'elected';
  return earlier.some((one) => !isInStep(one) && one.lag > server.lag) ? 'caught up' : '';
}

function balancersText({ balancers }: ClusterEvent, demo: DemoPanel | undefined, glyphs: Glyphs): string {
  const texts = balancers.map(({ name, isUp, isOwn }) => {
    const mark = demo?.selected === name ? glyphs.highlighted : ' ';
    const state = demo?.faults.get(name) ?? (isUp ? 'up' : 'silent');
    return `${mark} ${printableLine(name)} ${state}${isOwn && state === 'up' ? ', you' : ''}`;
  });
  if (demo?.faults.has('gateway')) texts.push(`  gateway ${demo.faults.get('gateway')}: no web app`);
  return texts.join('  ');
}

/** One row that explains the words in the pane, while the demo shows hints. */
function legendRows({ cluster, demo, size }: WindowState): readonly string[] {
  const report = cluster?.reports.at(-1);
  if (!report || !demo?.hint) return [];
  const shown = ['rounds', ...report.servers.map((server) => withFault(server, demo).state)];
  const [election = '', leader = ''] = report.ballot.split('.');
  const meanings = MEANINGS.filter((text) => shown.some((word) => text.startsWith(word))).map((text) =>
    text.replaceAll('N', election).replaceAll('S', leader),
  );
  const add = (row: string, text: string) => (cellsOf(`${row}  ${text}.`) > size.columns ? row : `${row}  ${text}.`);
  return [SGR.dim + meanings.reduce(add, '') + SGR.reset];
}

function demoRows({ counter, hint }: DemoPanel, width: number, glyphs: Glyphs): readonly string[] {
  const hintRows = hint === '' ? [] : hint.split('\n').flatMap((line) => wrap(`  ${line}`, width, '  '));
  while (hint !== '' && hintRows.length < HINT_ROWS) hintRows.push('');
  return [
    rule(printableLine(counter), width, glyphs),
    ...hintRows.map((row) => SGR.bold + row + SGR.reset),
    SGR.dim + truncate(DEMO_KEYS, width) + SGR.reset,
  ];
}
