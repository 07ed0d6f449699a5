/** The part of a gateway's `PushSender` that sends mail, and watches the mail server (ADR 82). */

import type { CommandOf } from '../../chat/api/commands';
import { hashOfCode } from '../../chat/values/codes';
import { MINUTE_MS } from '../../chat/values/limits';
import type { ChatSession } from '../../client/session/chat-session';
import { codeOfBytes } from '../../client/session/invitations';
import type { Logger } from '../../lib/log';
import { Alarm, type Machine } from '../../lib/machine';
import { Throttle } from '../../lib/rate';
import { SECRET_CHARS } from '../../protocol/wire/proof';
import type { DueMail, MailsAnswer } from '../../protocol/wire/pushes';
import { type MailMessage, mailMessage } from './mail-message';

type Sent = Pick<CommandOf<'mailed'>, 'result' | 'problem'>;

export interface SendOutcome extends Sent {
  /** Whether the server has refused this host or its sender address, so that another gateway may succeed. */
  readonly isGatewayRefused?: boolean;
}

/** Neither method rejects. */
export interface MailServer {
  /** Connects and logs in. @returns why that fails, or '' */
  check(): Promise<string>;
  send(message: MailMessage): Promise<SendOutcome>;
}

export interface MailerOptions {
  readonly server: MailServer;
  /** The web app's URL with the cluster's connection details. */
  readonly baseLink: () => string;
  /** Derives 32 secret bytes, the same in each gateway, so that a letter that is sent twice has one code. */
  readonly derive: (purpose: string) => Uint8Array;
}

const CHECK_MS = { working: 5 * MINUTE_MS, failing: MINUTE_MS };
/**
 * How long a refused gateway counts as failing, unless a later mail is answered otherwise. A check ends before a refusal would show, and
 * a gateway that was replaced gets no mail. In this time four other gateways can each try an urgent mail.
 */
const REFUSED_MS = 2 * MINUTE_MS;
/** No mailbox or letter has this ID. */
const NO_MAIL_ID = 0;

export class Mailer {
  /** The IDs of the mails in flight. */
  readonly busy = new Set<number>();
  private isClosed = false;
  private problem = '';
  private refusal = { problem: '', untilMs: 0 };
  private readonly alarm: Alarm;
  private readonly warnings = new Throttle(MINUTE_MS);

  /** @param pollSoon called when the next answer of the server may differ, or may need a report */
  constructor(
    private readonly options: MailerOptions & { machine: Pick<Machine, 'clock' | 'timers'>; log: Logger },
    private readonly pollSoon: () => void,
  ) {
    this.alarm = new Alarm(options.machine, () => void this.check());
    this.alarm.within(0);
  }

  close(): void {
    this.isClosed = true;
    this.alarm.clear();
  }

  /** Starts to send the answer's mails, and reports or takes over if that is due. A round that changes anything causes the next poll. */
  onAnswer(session: ChatSession, { sender, hasMailer, problem: reported, mails }: MailsAnswer): void {
    const { problem } = this;
    for (const mail of mails) void this.mail(session, mail);
    const isNews = problem !== reported && (sender === 'you' || problem === '');
    if (sender !== 'nobody' && (!hasMailer || isNews)) void session.post({ type: 'send-mail', problem });
  }

  private async check(): Promise<void> {
    const { server, machine } = this.options;
    const problem = await server.check();
    const isRefused = machine.clock.monotonicMs() < this.refusal.untilMs;
    this.setProblem(problem || (isRefused ? this.refusal.problem : ''));
  }

  private setProblem(problem: string): void {
    if (this.isClosed) return;
    this.alarm.within(CHECK_MS[problem ? 'failing' : 'working']);
    if (problem === this.problem) return;
    if (problem === '') this.options.log.info('mail can be tried again');
    else if (this.problem === '') this.options.log.warn(`no mail is sent: ${problem}`);
    this.problem = problem;
    this.pollSoon();
  }

  private async mail(session: ChatSession, mail: DueMail): Promise<void> {
    const { id, ended } = mail;
    const time = mail.kind === 'call' ? mail.time : undefined;
    this.busy.add(id);
    await session.post({ type: 'mailed', id, ended, time, ...(await this.send(session, mail)) });
    this.busy.delete(id);
    this.pollSoon();
  }

  private async send(session: ChatSession, mail: DueMail): Promise<Sent> {
    const { server, baseLink, derive, machine, log } = this.options;
    const { id, kind, to } = mail;
    const length = kind === 'invitation' ? SECRET_CHARS.link : kind === 'confirmation' ? SECRET_CHARS.mailCode : 0;
    const code = codeOfBytes(derive(`letter ${id} ${to}`).subarray(0, length));
    const isWanted =
      code === '' || (await session.post({ type: 'mail-code', id, hash: hashOfCode(code) })).type === 'ack';
    const message = isWanted && mailMessage(mail, baseLink(), code);
    if (!message) return { result: 'skipped', problem: '' };
    const { isGatewayRefused, ...sent } = await server.send(message);
    this.refusal = { problem: isGatewayRefused ? sent.problem : '', untilMs: machine.clock.monotonicMs() + REFUSED_MS };
    this.setProblem(sent.result === 'unreachable' ? sent.problem : this.refusal.problem);
    // Admins must see a refusal even after later checks pass, but the servers do not record why a mail was `unreachable`.
    // So the refusal gets a report of its own. With the mail's ID, that would mark the recipient's address as failing.
    if (isGatewayRefused && sent.result === 'unreachable')
      void session.post({ type: 'mailed', id: NO_MAIL_ID, ended: [], result: 'refused', problem: sent.problem });
    if (sent.problem !== this.problem && this.warnings.pass(machine.clock.monotonicMs()) !== undefined)
      log.warn(`a mail for ${mail.invitee || mail.nick} was not sent: ${sent.problem}`);
    return sent;
  }
}
