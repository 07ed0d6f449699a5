/**
 * `synod container` is `synod run` on a container's volume. On an unused volume, it first bootstraps a new cluster for
 * SYNOD_URL (ADR 75).
 */
import { readFileSync } from 'node:fs';
import { readdir, rename } from 'node:fs/promises';
import path from 'node:path';
import { writeAtomically } from '../../config/keys/text-file';
import { checkConfig, loadConfig, readConfigText } from '../../config/load';
import { ConfigError } from '../../config/problems';
import { A_URL, isWebAppUrl } from '../../config/schema';
import { syncDirectory } from '../../lib/directories';
import { baseUrlOf } from '../../lib/format';
import { saveConfig, tell } from '../common/context';
import { FILE, HOME } from '../hosts/host-folders';
import type { HostFlags } from '../run/host-parts';
import { run } from '../run/run';
import { addKeys, containerConfiguration, grantPermit, proxiesIn, refuseSecondChat } from './new-chat';

/**
 * The configuration has this name until the keys and the bootstrap permit exist. If a crash leaves it behind, no server
 * has run on the volume yet, so the setup can safely continue.
 */
const UNFINISHED = `unfinished-${FILE}`;

/**
 * Runs `synod container`.
 * @returns the exit status
 * @throws ConfigError, ExitError, StorageError
 */
export async function container(flags: HostFlags): Promise<number> {
  const folder = flags.config ?? (process.env.SYNOD_CONFIG || HOME);
  const { SYNOD_URL, SYNOD_BACKUP, SYNOD_PROXIES } = process.env;
  const proxies = proxiesIn(SYNOD_PROXIES || undefined, 'SYNOD_PROXIES');
  await prepareVolume(folder, SYNOD_URL || undefined, SYNOD_BACKUP || undefined, proxies);
  return run({ ...flags, config: folder });
}

/**
 * Bootstraps a cluster for `url` if the volume is unused. Otherwise checks that the volume's cluster has that URL.
 * @param to the destination of the continuous backup
 * @throws ConfigError, ExitError
 */
export async function prepareVolume(
  folder: string,
  url: string | undefined,
  to?: string,
  proxies?: readonly string[],
): Promise<void> {
  if (url !== undefined && !isWebAppUrl(url))
    throw new ConfigError([`SYNOD_URL: found ${url}, allowed: ${A_URL.error}`]);
  const file = path.join(folder, FILE);
  const entries = await readdir(folder);
  if (!entries.includes(FILE)) {
    if (!entries.includes(UNFINISHED)) await begin(folder, entries, url, to);
    const config = loadConfig(path.join(folder, UNFINISHED));
    await grantPermit(config);
    await addKeys(config);
    await rename(config.file, file);
    await syncDirectory(folder);
    tell(`${folder} was empty, and now has a new chat at ${config.url}`);
  }
  const { url: found, backup, gateway } = loadConfig(file);
  if (url !== undefined && (found === undefined || baseUrlOf(found) !== baseUrlOf(url))) {
    const advice = 'correct the variable, or follow docs/how-to/change-url.md';
    throw new ConfigError([`SYNOD_URL: found ${url}, but "url" in ${file} is ${found ?? 'not set'}; ${advice}`]);
  }
  const written = () => JSON.parse(readConfigText(file));
  if (to !== undefined && to !== backup?.to) await saveConfig(file, { ...written(), backup: { ...backup, to } });
  if (proxies && gateway && proxies.join() !== gateway.proxies.join())
    await saveConfig(file, { ...written(), gateway: { ...written().gateway, proxies } });
}

/** Writes the unfinished configuration, if the folder is an unused volume. @throws ConfigError */
async function begin(folder: string, entries: readonly string[], url: string | undefined, to?: string): Promise<void> {
  // A crash may have left the temporary file of the write below.
  const used = entries.find((entry) => entry !== 'lost+found' && !entry.startsWith(UNFINISHED));
  if (used !== undefined)
    throw new ConfigError([`${folder}: has ${used} but no ${FILE}; put that file back, or use an empty volume`]);
  if (url === undefined) throw new ConfigError([`SYNOD_URL: not set; a new chat needs ${A_URL.error}`]);
  if (folder === HOME && !readFileSync('/proc/self/mountinfo', 'utf8').includes(` ${HOME} `))
    throw new ConfigError([
      `${HOME}: not a volume, so the data would be deleted with the container; add --volume synod:${HOME}`,
    ]);
  const content = { ...containerConfiguration(url, ['127.0.0.1']), ...(to !== undefined && { backup: { to } }) };
  await refuseSecondChat(checkConfig(path.join(folder, FILE), content));
  await writeAtomically(path.join(folder, UNFINISHED), content, 0o644);
}
