/**
 * Posts pages to the operator's own service, signed as Standard Webhooks describes. docs/how-to/pagers.md defines the payload, and what
 * the statuses of the answer mean.
 */
import { Webhook } from 'standardwebhooks';
import { attempt } from '../../../lib/attempt';
import { toDate } from '../../../lib/format';
import type { Channel, Notification, Outcome } from '../channel';
import { type Answer, isSuccess, PagerClient, type PagerOptions, UnansweredError } from '../pager-client';

/** The statuses with which the receiver refuses one address or page. */
const REJECTIONS = [400, 422];
/** The statuses with which the receiver refuses this gateway. */
const REFUSALS = [401, 403, 410];

/**
 * A receiver that has taken a request may fail in any way because of its address, which a member has chosen. So only a refusal
 * or a redirect counts against the whole channel.
 */
function resultOf(answer: Answer): Outcome['result'] {
  if (isSuccess(answer)) return 'accepted';
  if (REJECTIONS.includes(answer.status)) return 'rejected';
  return answer.status < 400 || REFUSALS.includes(answer.status) ? 'unavailable' : 'retry';
}

export function createChannel(options: PagerOptions): Channel {
  const client = new PagerClient(options);

  function signer(): Webhook {
    const secret = options.readSecret();
    const webhook = attempt(() => new Webhook(secret));
    if (!webhook) throw new Error("the webhook's secret is not base64; make one with: openssl rand -base64 32");
    return webhook;
  }

  async function send(notification: Notification, signal: AbortSignal): Promise<Outcome> {
    const { kind, nick, address, pageId, stepId, page, code } = notification;
    // Receivers refuse an old signature, so each attempt is signed anew. Its ID stays, so that they can drop duplicates.
    const now = toDate(options.machine.clock.wallMs());
    const body = JSON.stringify({
      type: page ? kind : 'over',
      timestamp: now,
      person: nick,
      address,
      page: { id: pageId, title: page?.title, text: page?.text, links: page?.links, url: page?.url },
      acknowledgeUrl: page?.acknowledgeUrl || undefined,
      code: code || undefined,
    });
    const headers = {
      'content-type': 'application/json',
      'webhook-id': stepId,
      'webhook-timestamp': String(Math.floor(now.getTime() / 1000)),
      'webhook-signature': signer().sign(stepId, now, body),
    };
    try {
      const answer = await client.request({ method: 'POST', headers, body }, signal);
      return { result: resultOf(answer), detail: client.describe(answer) };
    } catch (error) {
      if (error instanceof UnansweredError) return { result: 'retry', detail: error.message };
      throw error;
    }
  }

  /** Only connects, because some receivers act on a request of any method. */
  async function check(): Promise<string> {
    signer();
    await client.connect();
    return '';
  }

  return { send, check };
}
