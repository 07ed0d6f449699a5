/** The part of a gateway's `PushSender` that sends mail, and periodically checks that the mail server works (ADR 82). */

import type { CommandOf } from '../../chat/api/commands';
import { hashOfCode } from '../../chat/values/codes';
import { MINUTE_MS } from '../../chat/values/limits';
import type { ChatSession } from '../../client/session/chat-session';
import { codeOfBytes } from '../../client/session/invitations';
import type { Logger } from '../../lib/log';
import { type Machine, Timer } from '../../lib/machine';
import { Throttle } from '../../lib/rate';
import { SECRET_CHARS } from '../../protocol/wire/proof';
import type { DueMail, MailsAnswer } from '../../protocol/wire/pushes';
import { type MailMessage, mailMessage } from './mail-message';

type Sent = Pick<CommandOf<'mailed'>, 'result' | 'problem'>;

export interface SendOutcome extends Sent {
  /** Whether the mail server has refused this host or the sender address, and not the recipient. Another gateway may then succeed. */
  readonly isGatewayRefused?: boolean;
}

/** The connection to a mail server. Both methods report failures in their result, and never reject. */
export interface MailServer {
  /** Connects and logs in. @returns why that fails, or '' */
  check(): Promise<string>;
  send(message: MailMessage): Promise<SendOutcome>;
}

export interface MailerOptions {
  readonly server: MailServer;
  /** The web app's URL with the cluster's connection details. */
  readonly baseLink: () => string;
  /** Derives 32 secret bytes that are the same at every gateway, so that a mail that is sent twice contains the same code. */
  readonly derive: (purpose: string) => Uint8Array;
}

const CHECK_MS = { working: 5 * MINUTE_MS, failing: MINUTE_MS };
/**
 * How long a gateway reports its mail as failing after the mail server has refused this host or its sender address. The next mail's result
 * replaces that state, but there may be no next mail, because another gateway takes over. The periodic check only logs in, so it cannot
 * detect such a refusal either. Hence this timeout. It is long enough for four other gateways to each try an urgent mail.
 */
const REFUSED_MS = 2 * MINUTE_MS;
/** A placeholder mail ID, used to report a problem of the gateway itself and not of a particular mail or recipient. */
const NO_MAIL_ID = 0;

export class Mailer {
  /** The IDs of the mails in flight. */
  readonly busy = new Set<number>();
  private isClosed = false;
  private problem = '';
  private refusal = { problem: '', untilMs: 0 };
  private readonly timer: Timer;
  private readonly warnings = new Throttle(MINUTE_MS);

  /** @param pollSoon asks the `PushSender` to poll the servers again, because a mail is finished or the mail server's state has changed */
  constructor(
    private readonly options: MailerOptions & { machine: Pick<Machine, 'clock' | 'timers'>; log: Logger },
    private readonly pollSoon: () => void,
  ) {
    this.timer = new Timer(options.machine, () => void this.check());
    this.timer.within(0);
  }

  close(): void {
    this.isClosed = true;
    this.timer.clear();
  }

  /**
   * Handles the servers' answer to a poll for mail: starts to send the mails that are due. It also posts `send-mail` if the mail
   * server's state has changed, or to take over from a gateway that cannot send mail. The servers then trigger the next poll themselves.
   */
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
    this.timer.within(CHECK_MS[problem ? 'failing' : 'working']);
    if (problem === this.problem) return;
    if (problem === '')
      this.options.log.info('the problem with the mail server has cleared, so mail can be tried again');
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
    // The mail server has refused this gateway. The servers store no reason for the result `unreachable`, so send a second report that
    // admins can see. It has no mail ID, because with one it would mark the recipient's address as failing.
    if (isGatewayRefused && sent.result === 'unreachable')
      void session.post({ type: 'mailed', id: NO_MAIL_ID, ended: [], result: 'refused', problem: sent.problem });
    if (sent.problem !== this.problem && this.warnings.pass(machine.clock.monotonicMs()) !== undefined)
      log.warn(`a mail for ${mail.invitee || mail.nick} was not sent: ${sent.problem}`);
    return sent;
  }
}
