/** Connects a gateway's standby pager (ADR 104) to this host: its file, its own URL, and the other hosts. */

import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import path from 'node:path';
import { addressesOf, type ClusterConfig, hostUrlOf } from '../../config/schema';
import type { Sealer } from '../../gateway/sessions/sealer';
import type { Saved, StandbyOptions } from '../../gateway/standby/standby';
import { attempt } from '../../lib/attempt';
import { replaceFile } from '../../lib/directories';
import { baseUrlOf } from '../../lib/format';
import type { Logger } from '../../lib/log';
import { belongsHere } from '../hosts/host-folders';

/** The purpose also names the file's format. A file of another format or cluster cannot be opened, and is ignored. */
const PURPOSE = 'standby list 1';
const PROBE_TIMEOUT_MS = 3000;

/** The file lies beside the servers' data folders, because that place survives a restart in every kind of installation. */
export function standbyFileOf(config: ClusterConfig): string {
  const isHere = belongsHere(config);
  const server = config.servers.find(({ pub }) => isHere(pub)) ?? config.servers[0];
  return path.join(path.dirname(server?.dataDir ?? config.file), 'standby');
}

function fileAt(file: string, sealer: Sealer, log: Logger): StandbyOptions['file'] {
  let hasWarned = false;
  return {
    load: () => attempt(() => sealer.open<Saved>(PURPOSE, readFileSync(file, 'utf8'))),
    save(saved) {
      try {
        replaceFile(file, sealer.seal(PURPOSE, saved), { flush: true });
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        if (!hasWarned)
          log.warn(`${file}: cannot be written (${code}), so after a restart this host could not page alone`);
        hasWarned = true;
      }
    },
  };
}

/** Only a gateway's own words count, because a proxy may answer 200 with any page. */
async function isReady(url: string): Promise<boolean> {
  const response = await fetch(`${url}readyz`, { redirect: 'error', signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) });
  return response.ok && (await response.text()) === 'serving\n';
}

/**
 * @param config undefined for a gateway that has only a key file, and then no place for the list
 * @param chatUrl returns the web app's URL, with a final slash
 */
export function hostSideOf(config: ClusterConfig | undefined, chatUrl: () => string, sealer: Sealer, log: Logger) {
  const own = config?.balancers.find(({ servers }) => belongsHere(config)(servers));
  const hostUrl = config && own && hostUrlOf(config, own);
  const urls = config ? [...addressesOf(config).gateways, ...(config.url ? [baseUrlOf(config.url)] : [])] : [];
  return {
    host: hostUrl ? new URL(hostUrl).host : hostname(),
    ownUrl: () => hostUrl || chatUrl(),
    file: config ? fileAt(standbyFileOf(config), sealer, log) : { load: () => undefined, save() {} },
    async isAnyHostReady() {
      const answers = await Promise.all([...new Set(urls)].map((url) => isReady(url).catch(() => false)));
      return answers.includes(true);
    },
  };
}
