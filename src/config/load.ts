/** Loads a configuration: reads the file, applies the environment and flags, and checks everything. */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { z } from 'zod';
import { fileProblem } from '../lib/system-errors';
import { type Override, overridesOf } from './environment';
import { parseJson } from './json';
import { limitsOf } from './limits';
import { ConfigError, type KeyPath, showPath, showProblem, suggest } from './problems';
import { brokenRelations } from './relations';
import { BALANCERS, type ClusterConfig, type ClusterFile, clusterSchema, keysAt } from './schema';

/** Far more than any configuration needs. */
const MAX_FILE_BYTES = 1024 * 1024;

/** Values from flags. They override the environment and the file. */
export interface Overrides {
  readonly storage?: string;
}

/**
 * @param file the configuration file
 * @param environment may contain SYNOD_… variables (environment.ts)
 * @throws ConfigError with a line for each problem: file, key, what was found, what is allowed
 */
export function loadConfig(
  file: string,
  flags: Overrides = {},
  environment: NodeJS.ProcessEnv = process.env,
): ClusterConfig {
  return checkConfig(file, readJson(file), flags, environment);
}

/** Like `loadConfig`, for content that is not in the file yet. */
export function checkConfig(
  file: string,
  written: unknown,
  flags: Overrides = {},
  environment: NodeJS.ProcessEnv = process.env,
): ClusterConfig {
  const overrides = checkedOverrides(environment);
  const ofSingle = overrides.find(({ path }) => path[0] === 'balancer');
  if (ofSingle && valueAt(written, ['balancers']) !== undefined) {
    throw new ConfigError([
      `${ofSingle.source}: is for a single balancer, but ${file} has a list; set the address there`,
    ]);
  }
  const reading = new Reading(file, [...overrides, ...flagOverrides(flags)]);
  const checked = clusterSchema.safeParse(reading.put(written));
  if (!checked.success) throw new ConfigError(checked.error.issues.flatMap((issue) => reading.showIssue(issue)));
  return resolve(reading, checked.data);
}

/** What the environment sets. @throws ConfigError with a line for each variable that is unknown or invalid */
export function checkedOverrides(environment: NodeJS.ProcessEnv = process.env): readonly Override[] {
  const { overrides, problems } = overridesOf(environment);
  if (problems.length > 0) throw new ConfigError(problems);
  return overrides;
}

function flagOverrides({ storage }: Overrides): readonly Override[] {
  return storage === undefined ? [] : [{ path: ['storage'], value: storage, source: '--storage' }];
}

function resolve(reading: Reading, written: ClusterFile): ClusterConfig {
  const folder = path.dirname(path.resolve(reading.file));
  const servers = written.servers.map((server) => ({ ...server, dataDir: path.resolve(folder, server.dataDir) }));
  const balancers = balancersOf(reading, written);
  const broken = brokenRelations({ ...written, servers, balancers, isShort: !written.balancers });
  if (broken.length > 0) {
    throw new ConfigError(broken.map(({ path, found, allowed }) => showProblem(reading.nameOf(path), found, allowed)));
  }
  // Running processes follow the file, so this mistake would cut a member off at once.
  const missing = written.founders && written.members?.find((id) => !servers.some((server) => server.id === id));
  if (missing) {
    throw new ConfigError([
      `${reading.file}: servers: member ${missing} is missing; put it back, and remove it with synod members`,
    ]);
  }
  return {
    file: reading.file,
    cluster: written.cluster,
    servers: [...servers].sort((a, b) => a.id - b.id),
    founders: (written.founders ?? servers.map(({ id }) => id)).toSorted((a, b) => a - b),
    generation: written.founders && written.generation,
    balancers,
    storage: written.storage,
    keys: path.resolve(folder, written.keys),
    access: { mode: written.access, ...written.people },
    timeouts: written.timeouts,
    limits: limitsOf(written.timeouts, written.limits),
  };
}

function balancersOf({ file }: Reading, { balancer, balancers }: ClusterFile): ClusterConfig['balancers'] {
  if (balancer && balancers) throw new ConfigError([`${file}: has both balancer and balancers; keep only the list`]);
  const [first, ...others] = balancer ? [{ id: 1, ...balancer }] : (balancers ?? []);
  if (!first) throw new ConfigError([showProblem(`${file}: balancers`, undefined, BALANCERS.error)]);
  return [first, ...others];
}

function readJson(file: string): unknown {
  const parsed = parseJson(readText(file));
  if ('value' in parsed) return parsed.value;
  const { line, column, what } = parsed.problem;
  throw new ConfigError([`${file}:${line}:${column}: not JSON: ${what}`]);
}

function readText(file: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const missing = `${file}: not found; name a configuration with --config, or create one with synod init`;
    throw new ConfigError([code === 'ENOENT' ? missing : fileProblem(file, 'cannot be read', cause)], { cause });
  }
  if (bytes.length > MAX_FILE_BYTES) throw new ConfigError([`${file}: larger than 1 MiB; is this a configuration?`]);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new ConfigError([`${file}: not JSON: the text is not UTF-8`], { cause });
  }
}

/** The file's content with the overrides. Knows where each value comes from, so that errors can name the place. */
class Reading {
  private whole: unknown;

  constructor(
    readonly file: string,
    private readonly overrides: readonly Override[],
  ) {}

  /**
   * Applies the overrides; the last one wins. Leaves a section alone that is not an object, so that the schema refuses
   * it.
   */
  put(written: unknown): unknown {
    this.whole = this.overrides.reduce((whole, { path, value }) => withValue(whole, path, value), written);
    return this.whole;
  }

  /** The place of a value: a key in the file, or the variable or flag that set it. */
  nameOf(path: KeyPath): string {
    const setBy = this.overrides.findLast((override) => showPath(override.path) === showPath(path));
    return setBy?.source ?? `${this.file}: ${showPath(path)}`;
  }

  showIssue(issue: z.core.$ZodIssue): readonly string[] {
    if (issue.code !== 'unrecognized_keys') {
      return [showProblem(this.nameOf(issue.path), valueAt(this.whole, issue.path), issue.message)];
    }
    const known = keysAt(issue.path);
    return issue.keys.map((key) => {
      const where = showPath([...issue.path, key]);
      return `${this.file}: ${where}: unknown key, allowed: ${known.join(', ')}${suggest(key, known)}`;
    });
  }
}

function withValue(whole: unknown, [key, ...rest]: KeyPath, value: unknown): unknown {
  if (key === undefined) return value;
  const isAbsent = whole === undefined;
  if (!isAbsent && !isRecord(whole)) return whole;
  const record = isAbsent ? {} : whole;
  return { ...record, [key]: withValue(record[String(key)], rest, value) };
}

function valueAt(whole: unknown, path: KeyPath): unknown {
  return path.reduce(
    (value, key) => (typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined),
    whole,
  );
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
