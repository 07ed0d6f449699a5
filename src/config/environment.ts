/**
 * Environment variables that override a configuration file. The name is SYNOD_ and the path of the key: SYNOD_STORAGE
 * sets `storage`, SYNOD_TIMEOUTS_ELECTION_TIMEOUT_MS sets `timeouts.electionTimeoutMs`. Lists cannot be
 * overridden. An empty variable sets nothing. An unknown variable that starts with SYNOD_ is an error, unless
 * Kubernetes or Docker set it.
 */
import { type LogLevel, parseLogLevel } from '../lib/log';
import { type KeyPath, showProblem, suggest } from './problems';
import { VALUE_PATHS } from './schema';

/** A value that replaces one of the file. */
export interface Override {
  readonly path: KeyPath;
  readonly value: unknown;
  /** The variable or flag that sets it, for error messages. */
  readonly source: string;
}

const PREFIX = 'SYNOD_';
const VARIABLES = new Map(VALUE_PATHS.map((path) => [nameOf(path), path]));
const LOG = 'SYNOD_LOG';
const LOG_LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];
/** Variables that are not values of the configuration. */
const OTHERS = ['SYNOD_CONFIG', 'SYNOD_KEY', 'SYNOD_IDENTITY', LOG];
/** Variables that processes and tests set for the processes that they start. */
const INTERNAL = ['SYNOD_SUPERVISED', ...['SYNOD_RUNS', 'SYNOD_SEED', 'SYNOD_SHRINK', 'SYNOD_REWRITE', 'SYNOD_MUTANT']];

/** What the environment sets, and a line for each variable that is unknown or invalid. */
export function overridesOf(environment: NodeJS.ProcessEnv): {
  readonly overrides: readonly Override[];
  readonly problems: readonly string[];
} {
  const overrides: Override[] = [];
  const problems: string[] = [];
  for (const [name, text] of Object.entries(environment)) {
    if (text === undefined || text === '') continue;
    const path = VARIABLES.get(name);
    if (path) overrides.push({ path, value: parseValue(path, text), source: name });
    else if (name === LOG) problems.push(...problemsOfLog(text));
    else if (name.startsWith(PREFIX) && !OTHERS.includes(name) && !INTERNAL.includes(name)) {
      if (isSetByPlatform(name, text, environment)) continue;
      problems.push(`${name}: no such setting${suggest(name, [...VARIABLES.keys(), ...OTHERS])}`);
    }
  }
  return { overrides, problems };
}

/**
 * Whether Kubernetes or Docker set the variable. They describe services and linked containers in the environment of
 * every container. For a service called synod they set SYNOD_PORT=tcp://10.96.4.7:7100 and others, for synod-storage
 * SYNOD_STORAGE_PORT. If a setting could have the same name, the value decides.
 */
function isSetByPlatform(name: string, text: string, environment: NodeJS.ProcessEnv): boolean {
  if (/_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_[A-Z_]+)?$/.test(name)) return true;
  if (name.endsWith('_PORT')) return /^(tcp|udp|sctp):\/\//.test(text);
  if (name.endsWith('_NAME')) return isLink(text);
  return [...name.matchAll(/_ENV(?=_)/g)].some(({ index }) => isLink(environment[`${name.slice(0, index)}_NAME`]));
}

/**
 * Whether this is Docker's name for a linked container: /this-container/alias. Its variables are called ALIAS_ENV_….
 */
function isLink(text: string | undefined): boolean {
  return text !== undefined && /^\/[^/]+\/[^/]+$/.test(text);
}

function problemsOfLog(text: string): readonly string[] {
  return parseLogLevel(text) ? [] : [showProblem(LOG, text, LOG_LEVELS.join(', '))];
}

/** Timeouts and limits become numbers. If the text is not a number, the schema refuses it. */
function parseValue([section]: readonly string[], text: string): unknown {
  const isNumber = (section === 'timeouts' || section === 'limits') && /^\s*-?\d+(\.\d+)?\s*$/.test(text);
  return isNumber ? Number(text) : text;
}

function nameOf(path: readonly string[]): string {
  const snake = path.map((key) => key.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase());
  return `${PREFIX}${snake.join('_')}`;
}
