/** The definitions about e-mail that servers, gateways and clients share (ADR 82). */

import { type Of, oneOf, record, textTo } from '../../lib/schema';

/**
 * Matches one plain e-mail address. It rejects anything that a mail server could read as a second recipient, a route or
 * a header.
 */
export const MAIL_ADDRESS = /^(?=.{3,254}$)\w[\w'+=-]*(\.[\w'+=-]+)*@[a-z\d]([a-z\d-]*\.)*[a-z\d-]+$/i;

export const MAX_PROBLEM_UNITS = 200;
/** The reason why a notification or an e-mail could not be sent; '' if it was sent. */
export const Problem = textTo(MAX_PROBLEM_UNITS);

/**
 * The delivery status of a test notification or a transactional mail. `accepted` means that the push service or mail
 * server took it.
 */
export const DELIVERY = { to: textTo(254), status: oneOf(['waiting', 'accepted', 'failed']), problem: Problem };
export const Delivery = record(DELIVERY);
export type Delivery = Of<typeof Delivery>;

export function formatDelivery({ to, status, problem }: Delivery): string {
  return `${to}: ${status}${problem && `, ${problem}`}`;
}
