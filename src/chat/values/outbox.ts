/**
 * The vocabulary of the outbox (ADR 101), which servers, gateways and clients share. A *notification* is one message to one
 * address. It has a *kind*, travels through a *channel*, and each attempt to send it has a *result*.
 */

import { type Of, oneOf } from '../../lib/schema';

/** The ways in which a notification can leave the cluster. Append new ones: the list index is the wire number. */
export const CHANNEL_NAMES = ['web-push', 'mail'] as const;
export const ChannelName = oneOf(CHANNEL_NAMES);
export type ChannelName = Of<typeof ChannelName>;

/**
 * What a notification is about. A `message` is a mention, a direct message or any message of a room that its recipient
 * follows. A `dismissal` withdraws earlier notifications. A `code` confirms an e-mail address.
 */
export const NotificationKind = oneOf([
  'page',
  'test',
  'security-notice',
  'message',
  'reminder',
  'dismissal',
  'code',
  'invitation',
]);
export type NotificationKind = Of<typeof NotificationKind>;

/**
 * What became of one attempt to send a notification.
 * - `accepted`: the service has taken it. That does not prove that it has reached a device.
 * - `retry`: it has failed, and may succeed later.
 * - `rejected`: the service refuses this notification or its address, so it is not tried again.
 * - `ended`: the address no longer exists, so its contact method is removed.
 * - `unavailable`: this gateway cannot use the service now. The notification is tried again, perhaps by another gateway.
 * - `skipped`: nothing was left to send.
 */
export const AttemptResult = oneOf(['accepted', 'retry', 'rejected', 'ended', 'unavailable', 'skipped']);
export type AttemptResult = Of<typeof AttemptResult>;

/** The properties in which channels differ. All other rules of the outbox apply to each of them alike. */
export interface ChannelRules {
  /** The channel's name on screens. */
  readonly title: string;
  /** What one of its notifications is called in a sentence. */
  readonly noun: string;
  /** The kinds of notifications that wait in a contact method's queue for this channel. */
  readonly carries: readonly NotificationKind[];
  /** Whether a contact method belongs to one of its person's devices, and ends with that device. */
  readonly isOfDevice: boolean;
  /** Whether an accepted notification stays in the queue, so that it can be withdrawn once it no longer applies. */
  readonly withdraws: boolean;
  /** Whether ordinary messages wait until they have been unread for a while, and are then sent together. */
  readonly sendsDigests: boolean;
  /** Whether the service can read what it carries, so that the admins' setting against texts in mails applies. */
  readonly isReadByService: boolean;
  /** How many of the channel's notifications a gateway may be sending at once. */
  readonly maxInFlight: number;
}

export const CHANNELS: { readonly [Name in ChannelName]: ChannelRules } = {
  'web-push': {
    title: 'push',
    noun: 'push',
    carries: ['page', 'test', 'message', 'reminder'],
    isOfDevice: true,
    withdraws: true,
    sendsDigests: false,
    isReadByService: false,
    maxInFlight: 512,
  },
  mail: {
    title: 'e-mail',
    noun: 'mail',
    carries: ['page', 'test', 'message'],
    isOfDevice: false,
    withdraws: false,
    sendsDigests: true,
    isReadByService: true,
    maxInFlight: 8,
  },
};
