/** Stands in for the user's phone in the demo. It receives the pager webhook, so that the window can show a gateway's own page. */
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { pagerSecretFile } from '../../config/keys/channel-secrets';
import { createSecretFile } from '../../config/keys/text-file';
import type { ClusterConfig } from '../../config/schema';
import type { UserSession } from '../chat/user-session';

const POLL_MS = 100;

export class Phone {
  /** The last page, unless it is over. */
  page: { readonly title: string; readonly text: string } | undefined;
  private code = '';
  private readonly server = createServer(async (request, response) => {
    const { type, page, code } = Object(await json(request).catch(() => {}));
    if (type === 'test') this.code = code;
    this.page = type === 'page' ? page : undefined;
    response.end();
  });

  constructor(config: ClusterConfig, port: number) {
    createSecretFile(pagerSecretFile(config, 'webhook') as string, `whsec_${randomBytes(32).toString('base64')}\n`);
    this.server.listen(port, '127.0.0.1').unref();
  }

  /** Makes this phone the user's pager once the gateway offers the webhook, and confirms it with the code of its test page. */
  async setUp({ session, done }: UserSession): Promise<void> {
    while (!(await session.query('pagers', {}))?.length) await sleep(POLL_MS);
    await done(session.post({ type: 'set-pager', service: 'webhook', address: 'demo' }));
    while (!this.code) await sleep(POLL_MS);
    await done(session.post({ type: 'confirm-pager', code: this.code }));
  }
}
