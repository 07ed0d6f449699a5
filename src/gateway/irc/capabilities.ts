/** The IRCv3 capabilities of the gateway, with their values. */

/** The maximum number of IRC lines for one message, both in a client's multiline batch and when relaying to a client. */
export const MAX_LINES = 256;

/**
 * The capabilities that the gateway announces to IRC clients.
 * @param textBytes the maximum size of a message
 */
export function capabilitiesOf(textBytes: number): ReadonlyMap<string, string> {
  return new Map([
    ['account-notify', ''],
    ['account-tag', ''],
    ['away-notify', ''],
    ['batch', ''],
    ['cap-notify', ''],
    ['draft/chathistory', ''],
    ['draft/event-playback', ''],
    ['draft/message-redaction', ''],
    ['draft/multiline', `max-bytes=${textBytes},max-lines=${MAX_LINES}`],
    ['draft/read-marker', ''],
    ['draft/webpush', ''],
    ['echo-message', ''],
    ['extended-join', ''],
    ['extended-monitor', ''],
    ['labeled-response', ''],
    ['message-tags', ''],
    ['multi-prefix', ''],
    ['sasl', 'PLAIN'],
    ['server-time', ''],
    ['setname', ''],
    ['soju.im/search', ''],
    ['soju.im/webpush', ''],
    ['standard-replies', ''],
    ['userhost-in-names', ''],
  ]);
}
