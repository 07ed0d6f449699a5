/** The people. They set up their paging as docs/how-to/on-call.md says, and from then on they use only their phones. */
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Random, randomInt } from '../../../src/lib/prng';
import { BIN } from '../../support/harness/constants';
import { type ClientEvent, JsonClient } from '../../support/harness/json-client';
import type { MailSink } from '../../support/harness/mail-sink';
import type { NtfyEvent, startNtfy } from '../../support/harness/pager-services';
import { until } from '../../support/harness/until';
import { CONFIG } from './hosts';
import type { Page } from './judge';
import type { Webhooks } from './monitors';
import type { Answer } from './plan';
import { log } from './programs';

const ADMIN = 'ann';
/** In the order of their shifts, beginning with the present one. */
export const ROTATION = ['bob', 'carol', 'erin'];
export const FALLBACK = { person: 'dana', afterMs: 120_000 };
/** The least and the most time until somebody presses the button. */
const REACTION_MS = { soon: [5000, 25_000], late: [50_000, 100_000] } as const;
const PRESS_AGAIN_MS = 10_000;

export class Team {
  readonly pages: Page[] = [];
  /** How the person on call answers for each service that has been broken today. */
  readonly answers = new Map<string, Answer>();
  /** The IDs of the notifications that Synod has taken off the phones, so that nobody can press their buttons. */
  private readonly cleared = new Set<string>();
  /** The code in each person's test page, with which they confirm their pager. */
  private readonly codes = new Map<string, string>();

  constructor(
    private readonly random: Random,
    private readonly ntfy: Awaited<ReturnType<typeof startNtfy>>,
    private readonly mail: MailSink,
  ) {}

  /** Gives everybody a pager and a mail address, and creates a schedule with daily shifts and the webhooks. */
  async setUp(firstHandover: number): Promise<Webhooks> {
    const admin = await this.join(ADMIN, {});
    for (const nick of [...ROTATION, FALLBACK.person]) {
      const home = path.resolve(nick);
      await (await this.join(nick, { XDG_CONFIG_HOME: home, XDG_DATA_HOME: home, XDG_STATE_HOME: home })).end();
    }
    const enter = async (command: string) => accepted(await admin.command(command));
    const [present, ...next] = ROTATION;
    const from = new Date(firstHandover).toISOString().slice(0, 16).replace('T', ' ');
    await enter(`/schedule oncall ${next.join(' ')} ${present} every 1d from ${from} UTC now ${present}`);
    await enter(`/group leads set ${FALLBACK.person}`);
    await enter(`/group oncall fallback leads ${FALLBACK.afterMs / 60_000}`);
    const add = async (name: string) => {
      const url = await admin.add('webhook', name);
      await enter(`/webhook ${name} pages @oncall`);
      return url;
    };
    const webhooks = { alerts: await add('alerts'), watchdog: await add('watchdog'), kuma: await add('kuma') };
    await enter('/webhook heartbeat watchdog 5m');
    await admin.end();
    return webhooks;
  }

  private async join(nick: string, env: NodeJS.ProcessEnv): Promise<JsonClient> {
    const client = new JsonClient(CONFIG, nick, [], BIN, env);
    await client.joined();
    await this.mail.confirm(client, `${nick}@example.org`);
    await this.ntfy.subscribe(nick, (event) => this.onNotification(nick, event));
    const send = async (type: string, fields: object) => {
      client.write(JSON.stringify({ type, id: type, ...fields }));
      accepted(await client.until((event) => event.id === type && event.type !== 'sent', `an answer to ${type}`));
    };
    await send('set-pager', { service: 'ntfy', address: nick });
    await until(`${nick} has got the test page`, () => this.codes.has(nick));
    await send('confirm-pager', { code: this.codes.get(nick) });
    return client;
  }

  private async onNotification(person: string, event: NtfyEvent): Promise<void> {
    const { sequence_id: id, title, message, actions } = event;
    if (event.event === 'message_clear') return void this.cleared.add(`${person} ${id}`);
    const button = actions?.find(({ action }) => action === 'http')?.url;
    if (!button) return log(`${person} is told: ${title}`);
    if (!this.codes.has(person)) return void this.codes.set(person, title?.split('code')[1] ?? '');
    const page: Page = { id, at: Date.now(), person, text: `${title}\n${message}` };
    this.pages.push(page);
    log(`${person} is paged: ${title} ${/\d+ alerts in all.*/.exec(page.text) ?? ''}`);
    const answer = person === FALLBACK.person ? 'soon' : this.answerTo(page);
    if (answer === 'never') return;
    const [least, most] = REACTION_MS[answer];
    await sleep(randomInt(this.random, least, most));
    await this.acknowledge(page, button);
  }

  /** A page for several outages is answered like the most pressing one. */
  private answerTo({ text }: Page): Answer {
    const answers = [...this.answers].flatMap(([service, answer]) => (text.includes(service) ? answer : []));
    return answers.length === 0 || answers.includes('soon') ? 'soon' : answers.includes('late') ? 'late' : 'never';
  }

  /** Presses a notification's button until the chat gives a final answer, or the notification is gone. */
  private async acknowledge(page: Page, button: string): Promise<void> {
    while (!this.cleared.has(`${page.person} ${page.id}`)) {
      const status = await press(button);
      log(
        `${page.person} acknowledges at ${new URL(button).host} (${status || 'no answer'}): ${page.text.split('\n')[0]}`,
      );
      if (status === 200) page.acknowledgedAt = Date.now();
      if (status > 0 && status < 500) return;
      await sleep(PRESS_AGAIN_MS);
    }
  }
}

/** @returns the HTTP status; 0 if there is no answer */
async function press(url: string): Promise<number> {
  return (await fetch(url, { method: 'POST', signal: AbortSignal.timeout(30_000) }).catch(() => {}))?.status ?? 0;
}

function accepted(answer: ClientEvent): void {
  if (answer.type !== 'ack') throw new Error(`the chat has refused a step of the setup: ${JSON.stringify(answer)}`);
}
