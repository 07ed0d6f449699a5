/** Rights belong to the credential. One with the scope `chat` has at most a member's, and gives or takes no access to an account. */

import type { PersonKey } from './ids';

/** Whose rights a check asks about: a person, with the key of the credential that they use. A session is an actor. */
export interface Actor {
  readonly person: PersonKey;
  readonly device: PersonKey;
}

/** A person with all their rights, for a check about somebody who is not the sender, such as a recipient or a bot's owner. */
export function asPerson(person: PersonKey): Actor {
  return { person, device: '' };
}

/** An operator with a server's key may send only these. Others, such as `join`, could make their hidden account visible. */
export const ACCOUNT_COMMANDS: ReadonlySet<string> = new Set([
  ...['invite-person', 'invite-guest', 'uninvite', 'set-invitations', 'add-join-link', 'revoke-join-link'],
  ...['role', 'make-guest', 'recover', 'confirm-accounts', 'remove-person', 'remove-keeping-links', 'erase-person'],
  ...['set-email', 'unlink-identity', 'accept-issuer', 'set-permissions'],
  ...['add-bot', 'add-webhook', 'remove-bot', 'take-over-bot', 'set-bot-budget'],
]);

/** With these, people manage their own credentials. */
export const CREDENTIAL_COMMANDS: ReadonlySet<string> = new Set([
  ...['invite', 'expect-terminal', 'add-password', 'add-token', 'add-passkey', 'add-recovery-code'],
  ...['remove-device', 'resume-device'],
]);
