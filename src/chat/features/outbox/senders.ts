/**
 * Which gateway sends each channel's notifications, and whether that works. One gateway at a time sends a channel, so that
 * a notification goes out once. Another takes over when it goes offline, or cannot use the channel's service.
 */

import type { Application } from '../../rules/application';
import { isGatewaySession, type Result } from '../../rules/feature';
import { tellAdmins } from '../../rules/notices';
import type { ChatState } from '../../state/state';
import type { PersonKey, SessionId } from '../../values/ids';
import { HOUR_MS } from '../../values/limits';
import type { ChannelName } from '../../values/outbox';
import { refuse } from '../../values/refusals';
import { type ContactMethod, channelOf, PushSender } from './contact-methods';
import { MailService, MailSettings } from './mail-state';

/** The admins are told of a failing mail server at most once in this time. */
const TELL_AGAIN_MS = 12 * HOUR_MS;
/** A push subscription counts as broken after this many failures in a row. */
const BROKEN_AFTER_FAILURES = 3;

export const NO_MAILER = 'no running gateway has a mail server';

/** The gateway that has last offered to send a channel, and why it cannot use the channel's service ('' if it can). */
export function offerOf(state: ChatState, channel: ChannelName): { session: string; problem: string } {
  return channel === 'mail' ? state.table(MailService).of() : { ...state.table(PushSender).of(), problem: '' };
}

/** The session of the gateway that sends a channel's notifications; '' if there is none, or if it is offline. */
export function senderOf(state: ChatState, channel: ChannelName): SessionId {
  const { session } = offerOf(state, channel);
  // A gateway of 0.5.0 sends mail only while it also sends the pushes.
  if (channel === 'mail' && session !== state.table(PushSender).of().session) return '';
  return state.sessions.get(session)?.online && isGatewaySession(state, session) ? session : '';
}

/** Why no mail can be sent now; '' if it can. */
export function mailProblem(state: ChatState): string {
  return senderOf(state, 'mail') === '' ? NO_MAILER : offerOf(state, 'mail').problem;
}

/** Why a contact method counts as broken; '' if it works. */
export function contactMethodProblem(state: ChatState, person: PersonKey, method: ContactMethod): string {
  if (channelOf(method) === 'mail') return mailProblem(state) || state.table(MailSettings).of(person).refusal;
  return method.failures < BROKEN_AFTER_FAILURES ? '' : 'its push service cannot be reached, or fails';
}

/**
 * Records that a gateway can send a channel, or why that fails. The gateway takes over if the channel has no sender, or if
 * the present sender cannot use the service while this gateway can.
 */
export function recordOffer(
  application: Application,
  session: SessionId,
  channel: ChannelName,
  problem: string,
): Result {
  const { state, monotonicTime: now } = application;
  const service = state.table(MailService);
  const sender = senderOf(state, channel);
  const mayTakeOver = sender === '' || (problem === '' && offerOf(state, channel).problem !== '');
  if (senderOf(state, 'web-push') === '' || (sender !== session && !mayTakeOver)) return refuse('not-push-sender');
  state.table(PushSender).merge({ session });
  service.merge({ session, problem });
  if (problem === '' || now < service.of().tellAgainAt) return;
  service.merge({ tellAgainAt: now + TELL_AGAIN_MS });
  tellAdmins(application, `Health notice: no mail is sent: \`${problem}\`. What to do: run synod doctor.`);
}
