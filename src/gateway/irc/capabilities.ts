/** The IRCv3 capabilities of the gateway, with their values. */

/** How many lines a multiline message may have, and how many a client gets of one message. */
export const MAX_LINES = 256;

/** @param textBytes the longest message */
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
