/** The result of a channel's health check (ADR 102), as servers report it to `synod status`. */

import { type Of, oneOf, record, text } from '../../lib/schema';
import { ChannelName } from './outbox';

/**
 * `host` names one push service; it is '' for a whole channel. The level `unused` means that no running gateway has the
 * channel, and that nobody has a contact method for it.
 */
export const ChannelHealth = record({
  channel: ChannelName,
  host: text,
  level: oneOf(['problem', 'warning', 'ok', 'unused']),
  text,
  advice: text,
});
export type ChannelHealth = Of<typeof ChannelHealth>;
