/**
 * Posts pages to the operator's own service, signed as Standard Webhooks describes. docs/how-to/pagers.md defines the payload, and what
 * the statuses of the answer mean.
 */
import { Webhook } from 'standardwebhooks';
import { attempt } from '../../../lib/attempt';
import { toDate } from '../../../lib/format';
import type { Channel, Notification, Outcome } from '../channel';
import { isSuccess, PagerClient, type PagerOptions } from '../pager-client';

/** The statuses with which the receiver refuses one address or page. */
const REJECTIONS = [400, 422];

export function createChannel(options: PagerOptions): Channel {
  const client = new PagerClient(options);

  function signer(): Webhook {
    const secret = options.readSecret();
    const webhook = attempt(() => new Webhook(secret));
    if (!webhook) throw new Error("the webhook's secret is not base64; make one with: openssl rand -base64 32");
    return webhook;
  }

  async function send(notification: Notification, signal: AbortSignal): Promise<Outcome> {
    const { kind, nick, address, pageId, stepId, page } = notification;
    // Receivers refuse an old signature, so each attempt is signed anew. Its ID stays, so that they can drop duplicates.
    const now = toDate(options.machine.clock.wallMs());
    const body = JSON.stringify({
      type: page ? (kind === 'test' ? 'test' : 'page') : 'over',
      timestamp: now,
      person: nick,
      address,
      page: { id: pageId, title: page?.title, text: page?.text, links: page?.links, url: page?.url },
      acknowledgeUrl: page?.acknowledgeUrl,
    });
    const headers = {
      'content-type': 'application/json',
      'webhook-id': stepId,
      'webhook-timestamp': String(Math.floor(now.getTime() / 1000)),
      'webhook-signature': signer().sign(stepId, now, body),
    };
    const answer = await client.request({ method: 'POST', headers, body }, signal);
    const result = isSuccess(answer) ? 'accepted' : REJECTIONS.includes(answer.status) ? 'rejected' : 'unavailable';
    return { result, detail: client.describe(answer) };
  }

  /** Only connects, because some receivers act on a request of any method. */
  async function check(): Promise<string> {
    signer();
    await client.connect();
    return '';
  }

  return { send, check };
}
