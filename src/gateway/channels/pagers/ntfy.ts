/**
 * Pages through an ntfy server, at its highest priority and with a button that acknowledges.
 *
 * Android updates a notification that is still shown without a sound, so each repetition is a new notification, and the previous one is
 * cleared after it. Clearing first and reusing the ID would be unsafe: a clear travels at a lower priority, and could remove the page that
 * has overtaken it.
 */
import { addressOrMadeUp } from '../../../chat/values/pager-services';
import { clipped, shorten, utf8Length } from '../../../chat/values/text';
import { setBounded } from '../../../lib/bounded-map';
import type { Channel, Notification, Outcome, PageContent } from '../channel';
import { type Answer, isSuccess, PagerClient, type PagerOptions, type Request } from '../pager-client';

const HIGHEST_PRIORITY = 5;
const DEFAULT_PRIORITY = 3;
const MAX_TEXT_BYTES = 4095;
/** ntfy's limit for the whole request, with all escapes and buttons. */
const MAX_JSON_BYTES = 8192;
const MAX_ACTIONS = 3;
/** The limits for the title and the links leave room for the text. */
const MAX_TITLE_UNITS = 250;
const MAX_LINK_BYTES = 1000;
const MAX_LABEL_UNITS = 30;
/** The part of the daily quota that only the pages of alerts may use. The public server allows 250 in all. */
const RESERVED_MESSAGES = 100;
const MAX_REMEMBERED_PAGES = 10_000;
/** The statuses that concern one topic or message. A member chooses the topic, so they must not pause the channel for everybody. */
const REJECTIONS = [400, 403, 413, 507];

export function createChannel(options: PagerOptions): Channel {
  const client = new PagerClient(options);
  /** For each page, the sequence ID of the last notification that this gateway has sent. */
  const shown = new Map<string, string>();
  /** How many messages are left of the daily quota, by the last check and this gateway's requests since. */
  let remaining = Number.POSITIVE_INFINITY;

  function request(request: Request, signal?: AbortSignal): Promise<Answer> {
    const token = options.readSecret();
    if (request.method !== 'GET') remaining -= 1;
    return client.request({ ...request, headers: token ? { authorization: `Bearer ${token}` } : {} }, signal);
  }

  function outcomeOf(answer: Answer, topic: string): Outcome {
    // A proxy in front of ntfy may answer with its sign-in page.
    if (answer.isHtml && isSuccess(answer))
      return { result: 'unavailable', detail: client.describe(answer, 'not the answer of an ntfy server') };
    const result = isSuccess(answer) ? 'accepted' : REJECTIONS.includes(answer.status) ? 'rejected' : 'unavailable';
    return { result, detail: client.describe(answer, answer.json.error, topic) };
  }

  async function clear(topic: string, sequenceId: string, signal: AbortSignal): Promise<Outcome> {
    const answer = await request({ method: 'PUT', path: `/${topic}/${sequenceId}/clear` }, signal);
    // Versions before 2.16 cannot clear, but their pages work.
    return { ...outcomeOf(answer, topic), ...(answer.status === 404 && { result: 'skipped' }) };
  }

  async function send({ address, pageId, stepId, page }: Notification, signal: AbortSignal): Promise<Outcome> {
    // A dismissal names the page's last repetition, so that it also clears what another gateway has sent.
    const sequenceId = stepId.replace(/-over$/, '');
    const body = page && messageOf(address, sequenceId, page);
    const outcome = body
      ? outcomeOf(await request({ method: 'POST', path: '/', body }, signal), address)
      : await clear(address, sequenceId, signal);
    if (outcome.result !== 'accepted') return outcome;
    const previous = shown.get(pageId) ?? sequenceId;
    setBounded(shown, pageId, sequenceId, MAX_REMEMBERED_PAGES);
    // The notification was accepted even if its predecessor stays on the phone.
    if (previous !== sequenceId) await clear(address, previous, signal).catch(() => {});
    return outcome;
  }

  /** Reads the account, which tests the token and shows the daily quota, but does not count against it. */
  async function check(): Promise<string> {
    const answer = await request({ method: 'GET', path: '/v1/account' });
    if (!isSuccess(answer)) return client.describe(answer, answer.json.error);
    if (!answer.json.stats) return client.describe(answer, 'not the answer of an ntfy server');
    remaining = Object(answer.json.stats).messages_remaining ?? Number.POSITIVE_INFINITY;
    return remaining === 0 ? client.describe(answer, 'the daily quota of messages is used up') : '';
  }

  /** ntfy checks the right to write before it reads the priority, so an invalid priority tests that right and publishes nothing. */
  async function checkNewAddress(): Promise<string> {
    const answer = await request({ method: 'POST', path: `/${addressOrMadeUp('ntfy', '', 'doctor')}?priority=none` });
    return answer.status === 403 ? client.describe(answer, 'Synod may not write to the topics that it makes up') : '';
  }

  return { send, check, checkNewAddress, isLowOnQuota: () => remaining < RESERVED_MESSAGES };
}

function messageOf(topic: string, sequenceId: string, page: PageContent): string {
  const links = page.links
    .filter(({ url }) => utf8Length(JSON.stringify(url)) <= MAX_LINK_BYTES)
    .map(({ title, url }) => ({ action: 'view', label: clipped(title, MAX_LABEL_UNITS) || 'Open', url }));
  const acknowledge = { action: 'http', label: 'Acknowledge', method: 'POST', url: page.acknowledgeUrl };
  const jsonWith = (message: string) =>
    JSON.stringify({
      topic,
      sequence_id: sequenceId,
      priority: page.acknowledgeUrl ? HIGHEST_PRIORITY : DEFAULT_PRIORITY,
      title: clipped(page.title, MAX_TITLE_UNITS),
      message,
      click: page.url,
      actions: [...(page.acknowledgeUrl ? [acknowledge] : []), ...links].slice(0, MAX_ACTIONS),
    });
  const text = shorten(page.text, MAX_TEXT_BYTES);
  const excessBytes = utf8Length(jsonWith(text)) - MAX_JSON_BYTES;
  return jsonWith(shorten(text, Math.max(0, utf8Length(text) - Math.max(0, excessBytes))));
}
