/** The IRCv3 capabilities of the gateway, with their values. */

/** How many lines a multiline message may have, and how many a client gets of one message. */
export const MAX_LINES = 256;

/** Clients ask for Web Push by one of these names. */
const WEB_PUSH = ['draft/webpush', 'soju.im/webpush'];

/** @param textBytes the longest message @param hasAccounts whether people can log in with a password */
export function capabilitiesOf(
  textBytes: number,
  hasAccounts: boolean,
  hasPushes: boolean,
): ReadonlyMap<string, string> {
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
    ['echo-message', ''],
    ['extended-join', ''],
    ['extended-monitor', ''],
    ['labeled-response', ''],
    ['message-tags', ''],
    ['multi-prefix', ''],
    ...(hasAccounts ? ([['sasl', 'PLAIN']] as const) : []),
    ['server-time', ''],
    ['setname', ''],
    ['soju.im/search', ''],
    ['standard-replies', ''],
    ['userhost-in-names', ''],
    ...(hasPushes ? WEB_PUSH.map((name) => [name, ''] as const) : []),
  ]);
}
