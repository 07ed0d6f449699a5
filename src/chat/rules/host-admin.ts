/**
 * The host admin is the account through which an operator with the key of a server runs `synod invite`, `synod people` and the like.
 * It has an admin's rights, but is no member: it is in no room and in no list, nobody can address it, and it does not count as the
 * first or the last admin. Each command gets a token of its own through a `rescue` entry, which only a server can propose.
 */
import { type Credential, MAX_DEVICES } from '../state/credentials';
import { newPerson } from '../state/people';
import type { ChatState } from '../state/state';
import { HOST_ADMIN, withoutCommand } from '../values/ids';
import { HOST_ADMIN_NICK } from '../values/names';
import { refuse } from '../values/refusals';
import type { Application } from './application';

/** The lifetime of a host admin token. Without expiry, a token would still grant access after the server key was replaced. */
export const HOST_TOKEN_MS = 15 * 60_000;

/** Creates the built-in account, unless it exists. */
export function addHostAdmin(state: ChatState): void {
  if (!state.people.has(HOST_ADMIN)) state.addPerson({ ...newPerson(HOST_ADMIN, HOST_ADMIN_NICK), role: 'admin' });
}

/**
 * Adds a short-lived token with which one command acts as the host admin.
 * @param code the hash of the token's secret
 */
export function addHostToken(application: Application, code: string): void {
  const { state } = application;
  addHostAdmin(state);
  revokeHostTokens(application, state.credentialsOf(HOST_ADMIN).slice(0, 1 - MAX_DEVICES));
  state.addCredential({ kind: 'token', owner: HOST_ADMIN, hash: code, expiry: state.expiryIn(HOST_TOKEN_MS) });
  application.audit(withoutCommand(HOST_ADMIN_NICK), 'was used for a command on the host of a server');
}

/** Returns the host admin's tokens that have expired. `monotonicTime` is the current time on the log's monotonic clock. */
export function expiredHostTokens(state: ChatState, monotonicTime: number): readonly Credential[] {
  return state.credentialsOf(HOST_ADMIN).filter(({ expiry }) => expiry && expiry.monotonicTime < monotonicTime);
}

/** Revokes these tokens of the host admin, and ends their sessions. */
export function revokeHostTokens(application: Application, tokens: readonly Credential[]): void {
  const { state } = application;
  for (const token of tokens) {
    application.disconnect(token, refuse('host-token-expired'));
    state.revoke(token);
    state.trimRevoked(state.editPerson(HOST_ADMIN), MAX_DEVICES);
  }
}
