/** The settings that earlier versions accepted, by their path in the file, and what to do about each. */
export const REMOVED_SETTINGS: ReadonlyMap<string, string> = new Map([
  ['door', 'rename it to "gateway"'],
  ['gateway.shared', 'delete it'],
  ['limits.invitedPerPerson', 'delete it, or use "invitationsPerMember" and "botsPerMember"'],
  ['people.doorKey', 'rename it to "gatewayKey"'],
  ['people.firstOperator', 'rename it to "firstAdmin"'],
  ['people.guests', 'rename it to "anonymousUsers"'],
]);
