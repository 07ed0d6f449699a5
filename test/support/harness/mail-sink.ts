/** A real SMTP server on loopback that keeps what it is sent. */
import type { AddressInfo, Server } from 'node:net';
import type { Readable } from 'node:stream';
import { text as readText } from 'node:stream/consumers';
import type { JsonClient } from './json-client';
import { until } from './until';

type Done = (error?: Error | null, result?: object) => void;
const { SMTPServer } = require('smtp-server') as {
  SMTPServer: new (
    options: object,
  ) => { server: Server; on(event: 'error', listener: () => void): void; close(done: () => void): void };
};

export interface Mail {
  /** The recipients of the envelope. */
  readonly to: readonly string[];
  /** The unfolded header values, by lower-case name. */
  readonly headers: Readonly<Record<string, string>>;
  readonly text: string;
}

export interface SinkOptions {
  /** If set, clients must log in with this password. */
  readonly password?: string;
  readonly withoutTls?: boolean;
  readonly host?: string;
  readonly port?: number;
}

export class MailSink {
  readonly mails: Mail[] = [];
  /** The passwords that clients have tried. */
  readonly passwords: string[] = [];
  /** The SMTP reply code with which the server refuses every recipient; 0 accepts them. */
  refusal = 0;
  /** The text of the SMTP reply that refuses a recipient. By default, the text says that the address is unknown. */
  refusalText: string | undefined;
  private readonly smtp: InstanceType<typeof SMTPServer>;

  private constructor({ password, withoutTls }: SinkOptions) {
    const refused = (responseCode: number, message: string) => Object.assign(new Error(message), { responseCode });
    this.smtp = new SMTPServer({
      ...{ logger: false, disableReverseLookup: true, closeTimeout: 1, authOptional: password === undefined },
      ...(withoutTls && { disabledCommands: ['STARTTLS'], allowInsecureAuth: true }),
      onAuth: ({ password: given }: { password: string }, _: unknown, done: Done) => {
        this.passwords.push(given);
        done(given === password ? null : refused(535, `${given} is wrong`), { user: 'chat' });
      },
      onRcptTo: ({ address }: { address: string }, _: unknown, done: Done) =>
        done(this.refusal ? refused(this.refusal, this.refusalText ?? `<${address}>: not here`) : null),
      onData: async (data: Readable, { envelope }: { envelope: { rcptTo: { address: string }[] } }, done: Done) => {
        const to = envelope.rcptTo.map(({ address }) => address);
        this.mails.push({ to, ...parse(await readText(data)) });
        done();
      },
    });
    // Ignore socket errors, because a gateway that the test kills resets its connections.
    this.smtp.on('error', () => {});
  }

  static async start(options: SinkOptions = {}): Promise<MailSink> {
    const sink = new MailSink(options);
    await new Promise<void>((done) => sink.smtp.server.listen(options.port ?? 0, options.host ?? '127.0.0.1', done));
    return sink;
  }

  get port(): number {
    return (this.smtp.server.address() as AddressInfo).port;
  }

  /** The value of `mail` in cluster.json. */
  get config(): { url: string; from: string } {
    return { url: `smtp://127.0.0.1:${this.port}`, from: 'Chat <chat@example.org>' };
  }

  /** Waits for the first mail to this address whose subject matches. */
  async mailTo(address: string, subject: RegExp): Promise<Mail> {
    const find = () =>
      this.mails.find(({ to, headers }) => to.includes(address) && subject.test(headers.subject ?? ''));
    await until(`a mail to ${address} about ${subject}`, async () => find() !== undefined);
    return find() as Mail;
  }

  /** Adds and confirms a mail address as a contact method of the client's user. First waits until a gateway can send mail. */
  async confirm(client: JsonClient, address: string): Promise<void> {
    await until('a gateway sends mail', async () => (await client.command(`/mail ${address}`)).type === 'ack');
    const { text } = await this.mailTo(address, /^Confirm/);
    const outcome = await client.command(`/mail ${/code is (\S+)/.exec(text)?.[1]}`);
    if (outcome.type !== 'ack') throw new Error(`${address} was not confirmed: ${JSON.stringify(outcome)}`);
  }

  close(): Promise<void> {
    return new Promise((done) => this.smtp.close(done));
  }
}

function parse(raw: string): Omit<Mail, 'to'> {
  const [head = '', ...rest] = raw.split('\r\n\r\n');
  const lines = head.replace(/\r\n(?=[ \t])/g, '').split('\r\n');
  const headers = Object.fromEntries(
    lines.map((line) => [line.replace(/:.*/, '').toLowerCase(), line.replace(/^.*?: */, '')]),
  );
  const body = rest.join('\r\n\r\n');
  const isQuoted = headers['content-transfer-encoding'] === 'quoted-printable';
  const text = isQuoted
    ? decodeURIComponent(body.replaceAll('=\r\n', '').replaceAll('%', '%25').replaceAll('=', '%'))
    : body;
  return { headers, text: text.replaceAll('\r\n', '\n') };
}
