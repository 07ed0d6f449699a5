/** `synod people export`: saves a copy of one person's profile, messages and files. */

import { open, rename, rm } from 'node:fs/promises';
import { makeZip } from 'client-zip';
import { safeName } from '../../chat/values/attachments';
import { fold } from '../../chat/values/names';
import { TransferError } from '../../client/session/transfers';
import { PersonExport } from '../../client/text/person-export';
import { EXIT, ExitError } from '../../lib/exit';
import { withRole } from '../chat/admin-session';
import { targetOf } from '../chat/target';
import type { SessionFlags, UserSession } from '../chat/user-session';
import { printResult } from '../common/context';
import { showProgress } from '../common/progress';

/** How long to wait for each response, which includes a failover. Seconds. */
const RESPONSE_S = 60;

export function exportPerson(nick: string, flags: SessionFlags & { readonly out?: string }): Promise<void> {
  const file = flags.out ?? `${safeName(nick)}.zip`;
  const isOwn = ({ session }: UserSession) => fold(session.nick) === fold(nick);
  return withRole(isOwn, targetOf(flags), flags, 'command', async ({ session, done, inTime }) => {
    // Only a finished copy gets the real name. The file is opened first, so that a wrong path does not alarm the person.
    const partial = `${file}.${process.pid}.partial`;
    const output = await open(partial, 'wx', 0o600);
    try {
      const { position } = await done(session.post({ type: 'export-person', who: nick }));
      const copy = new PersonExport(session.transfers, position, (response) => inTime(response, RESPONSE_S));
      for await (const bytes of makeZip(copy.entries())) {
        await output.writeFile(bytes);
        showProgress(`exporting: ${copy.summary}`);
      }
      await output.sync();
      await rename(partial, file);
      if (copy.problems.size > 0)
        throw new ExitError(EXIT.data, `${file} is saved, but incomplete: ${[...copy.problems].join('; ')}`);
      printResult(flags, { nick, file }, `${file} has the profile of ${nick}, ${copy.summary}`);
    } catch (error) {
      throw error instanceof TransferError ? new ExitError(EXIT.failure, error.message) : error;
    } finally {
      await output.close();
      await rm(partial, { force: true });
    }
  });
}
