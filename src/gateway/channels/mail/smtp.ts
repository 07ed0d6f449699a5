/** Hands mails to the mail server. nodemailer is loaded at the first use. */

import type { NodemailerError } from 'nodemailer';
import { MAX_PROBLEM_UNITS } from '../../../chat/values/mail';
import { isLoopback } from '../../net/client-addresses';
import type { MailServer, SendOutcome } from './mail';
import type { MailMessage } from './mail-message';

/** The timeout for connecting to the mail server, and for each of its replies. */
const TIMEOUT_MS = 20_000;
/** The deadline for sending a whole mail. The timeout above is not enough, because a server may reply one byte at a time. */
const DEADLINE_MS = 60_000;
/**
 * Match the SMTP replies that refuse this gateway, whoever the recipient is. Postfix and Exim send them only after `RCPT TO`, so only
 * their text distinguishes them from a refused recipient.
 */
const GATEWAY_REFUSALS = [
  /^530\b/,
  /^\d{3} [\d.]+ (<\S*>: )?(Client host|Helo command|Sender address) rejected/,
  /^550 Sender verify failed$/m,
];
/**
 * Matches the replies with which Postfix, Exim, Sendmail and Exchange deny relaying. Either this host is not allowed to relay, or the
 * recipient's address is wrong. For an urgent mail, the host is assumed to be at fault, so that another gateway tries: its address was
 * verified earlier, and the mail must not be dropped. For any other mail, the address is assumed to be at fault.
 */
const RELAY_DENIED =
  /^\d{3} ([\d.]+ )?(<\S*>(:|\.{3}) |SMTP; )?(Relay access denied|relay not permitted|Relaying denied|Unable to relay)/;

export interface SmtpOptions {
  readonly url: string;
  readonly from: string;
  /** Called for each connection, so that a new password needs no restart. @throws with a message that may be shown */
  readonly readPassword: () => string;
}

export class Smtp implements MailServer {
  private readonly url: URL;

  constructor(private readonly options: SmtpOptions) {
    this.url = new URL(options.url);
  }

  async check(): Promise<string> {
    try {
      await (await this.transport()).verify();
      return '';
    } catch (error) {
      return this.describe(error as NodemailerError);
    }
  }

  async send({ to, subject, text, id, thread }: MailMessage, signal?: AbortSignal): Promise<SendOutcome> {
    const { from } = this.options;
    const idOf = (name: string) => `<${name}@${from.replace(/.*@|>/g, '')}>`;
    try {
      await (await this.transport()).sendMail({
        ...{ from, to: { name: '', address: to }, subject, text, messageId: idOf(id) },
        ...(thread && { inReplyTo: idOf(thread), references: idOf(thread), priority: 'high' }),
        // These headers suppress automatic replies, such as out-of-office messages (RFC 3834, and Exchange).
        headers: { 'Auto-Submitted': 'auto-generated', 'X-Auto-Response-Suppress': 'All' },
        signal: AbortSignal.any([AbortSignal.timeout(DEADLINE_MS), ...(signal ? [signal] : [])]),
      });
      return { result: 'accepted', detail: '' };
    } catch (error) {
      const { code, command, response = '', responseCode = 500 } = error as NodemailerError;
      const detail = this.describe(error as NodemailerError, to);
      if (code !== 'EENVELOPE' && code !== 'EMESSAGE') return { result: 'unavailable', detail };
      if (command === 'MAIL FROM' || (code === 'EENVELOPE' && GATEWAY_REFUSALS.some((answer) => answer.test(response))))
        return { result: 'unavailable', detail, isGatewayRefused: true };
      if (thread && RELAY_DENIED.test(response)) return { result: 'unavailable', detail, isGatewayRefused: true };
      return { result: responseCode < 500 ? 'retry' : 'rejected', detail };
    }
  }

  private async transport() {
    const { protocol, hostname, port, username } = this.url;
    const host = hostname.replace(/^\[|\]$/g, '');
    const secure = protocol === 'smtps:';
    const auth = username ? { user: decodeURIComponent(username), pass: this.options.readPassword() } : undefined;
    return (await import('nodemailer')).createTransport({
      ...{ host, port: Number(port) || (secure ? 465 : 587), secure, auth },
      requireTLS: auth !== undefined && !isLoopback(host),
      // Accept any certificate from a mail server on this host: it rarely has one for `localhost`, and loopback cannot be intercepted.
      tls: { rejectUnauthorized: !isLoopback(host) },
      ...{ dnsTimeout: TIMEOUT_MS, connectionTimeout: TIMEOUT_MS },
      ...{ greetingTimeout: TIMEOUT_MS, socketTimeout: TIMEOUT_MS },
    });
  }

  /** Describes an SMTP error for the log and for users. It omits the recipient, and the reply to a login, which may quote the password. */
  private describe({ code, command, message, response, responseCode }: NodemailerError, to = ''): string {
    const isOfLogin = code === 'EAUTH' || /\bAUTH\b/.test(`${command} ${response}`);
    const answer = code === 'ETLS' || !response ? `cannot be used: ${message}` : `answers ${response}`;
    const text = `${this.url.host} ${isOfLogin ? `refuses the login (${responseCode ?? code})` : answer}`;
    const words = text
      .split(/[^!-_a-~]+/)
      .map((word) => (to && word.toLowerCase().includes(to.toLowerCase()) ? 'ADDRESS' : word));
    return words.join(' ').trim().slice(0, MAX_PROBLEM_UNITS);
  }
}
