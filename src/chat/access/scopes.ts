/** The commands that a credential with the scope `chat` may not send, because they give or take access to an account. */

/** An operator with a server's key may send only these. Others, such as `join`, could make their hidden account visible. */
export const ACCOUNT_COMMANDS: ReadonlySet<string> = new Set([
  ...['invite-person', 'invite-guest', 'uninvite', 'set-invitations', 'add-join-link', 'revoke-join-link'],
  ...['role', 'make-guest', 'recover', 'confirm-accounts', 'remove-person', 'erase-person'],
  ...['set-email', 'unlink-identity', 'accept-issuer', 'set-permissions'],
  ...['add-bot', 'add-webhook', 'remove-bot', 'take-over-bot', 'set-bot-budget'],
]);

/** With these, people manage their own credentials. */
export const CREDENTIAL_COMMANDS: ReadonlySet<string> = new Set([
  ...['invite', 'expect-terminal', 'add-password', 'add-token', 'add-passkey', 'add-recovery-code'],
  ...['remove-device', 'resume-device'],
]);
