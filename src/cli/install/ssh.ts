/** Runs shell scripts as root on a host, and copies files there. */

import { spawnSync } from 'node:child_process';
import { isLoopbackHost } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { shellWord } from '../../lib/format';
import { bare } from '../hosts/host-names';

export class Shell {
  private readonly start: string;

  constructor(readonly host: string) {
    this.start = isLoopbackHost(host)
      ? 'sh -c'
      : `ssh -o ConnectTimeout=10 -o ServerAliveInterval=10 root@${bare(host)}`;
  }

  /** @param source a local command whose output the script reads */
  attempt(script: string, source = 'true') {
    const line = `${source} | ${this.start} ${shellWord(`set -e; ${script}`)}`;
    const { status, stdout, stderr } = spawnSync('bash', ['-o', 'pipefail', '-c', line], { encoding: 'utf8' });
    return { status, output: stdout.trim(), errors: stderr.trim() };
  }

  /** Like `attempt`. @returns the script's output @throws ExitError, after printing the script's errors */
  run(script: string, source?: string): string {
    const { status, output, errors } = this.attempt(script, source);
    if (status === 0) return output;
    process.stderr.write(`${errors}\n`);
    throw new ExitError(EXIT.failure, `${this.host}: a step failed, as shown above; correct that, and run this again`);
  }

  /** Copies those files of a local folder into `target`, which is created if necessary. @throws ExitError */
  send(folder: string, files: readonly string[], target: string): void {
    // COPYFILE_DISABLE keeps the tar of macOS from adding files with extended attributes.
    const pack = `COPYFILE_DISABLE=1 tar -chf - -C ${[folder, ...files].map(shellWord).join(' ')}`;
    this.run(`mkdir -p ${target}; tar -xopf - -C ${target}`, pack);
  }
}
