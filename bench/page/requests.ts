/** The HTTP requests of members and monitors. */
import { setTimeout as sleep } from 'node:timers/promises';

const STORM_ALERTS = 5000;
const RETRY_MS = 200;
const GIVE_UP_MS = 180_000;

/**
 * Sends a request, and repeats it while the chat is busy or unavailable, as a monitor does.
 * @param body if there is one, the request is a POST
 * @returns the body of the response
 * @throws if the request is refused for another reason, or for too long
 */
export async function request(url: string, body?: object, token?: string): Promise<Buffer> {
  const headers = { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) };
  const init = { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) };
  for (const endMs = performance.now() + GIVE_UP_MS; ; await sleep(RETRY_MS)) {
    const response = await fetch(url, init);
    const answer = Buffer.from(await response.arrayBuffer());
    if (response.ok) return answer;
    const isTemporary = response.status === 429 || response.status >= 500;
    if (!isTemporary || performance.now() > endMs) throw new Error(`${url}: ${response.status} ${answer}`);
  }
}

/** Alertmanager's report that this many instances have an alert. */
export function reportOf(alertname: string, severity: string, instances: number) {
  const startsAt = new Date().toISOString();
  const withStatus = (status: string) => ({
    version: '4',
    status,
    groupKey: `{}:{alertname="${alertname}"}`,
    alerts: Array.from({ length: instances }, (_, at) => ({
      status,
      labels: { alertname, instance: `host${at}`, severity },
      startsAt,
      fingerprint: `${alertname}-${at}`,
    })),
  });
  return { firing: withStatus('firing'), resolved: withStatus('resolved') };
}

/** Fires 5,000 alerts that page nobody, and resolves them. @returns the milliseconds until the chat had taken the firing ones */
export async function storm(webhook: string, alertname: string): Promise<number> {
  const { firing, resolved } = reportOf(alertname, 'warning', STORM_ALERTS);
  const startMs = performance.now();
  await request(webhook, firing);
  const takenMs = performance.now() - startMs;
  await request(webhook, resolved);
  return takenMs;
}
