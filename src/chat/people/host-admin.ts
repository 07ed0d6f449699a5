/**
 * The host admin is the account through which an operator with the key of a server runs `synod invite`, `synod people` and the like.
 * It has an admin's rights, but is no member: it is in no room and in no list, nobody can address it, and it does not count as the
 * first or the last admin. Each command gets a token of its own through a `rescue` entry, which only a server can propose.
 */
import type { Application } from '../application';
import { HOST_ADMIN, withoutCommand } from '../ids';
import { HOST_ADMIN_NICK } from '../names';
import { refuse } from '../refusals';
import type { ChatState } from '../state/state';
import { type Device, MAX_DEVICES, newPerson, unusedPasswordKey } from './people';

/** The lifetime of a host admin token. Without expiry, a token would still grant access after the server key was replaced. */
export const HOST_TOKEN_MS = 15 * 60_000;

/**
 * The commands allowed to an operator who authenticates with a server's key. They run under a hidden built-in account, which
 * other commands, such as `join`, could make visible to users as a room member or moderator.
 */
export const HOST_ADMIN_COMMANDS: ReadonlySet<string> = new Set([
  'invite-person',
  'uninvite',
  'add-join-link',
  'revoke-join-link',
  'role',
  'invite-guest',
  'make-guest',
  'recover',
  'remove-person',
  'erase-person',
  'set-email',
  'unlink-identity',
  'add-bot',
  'add-webhook',
  'remove-bot',
  'set-invitations',
  'take-over-bot',
  'set-bot-budget',
  'close',
]);

/** Creates the built-in account, unless it exists. */
export function addHostAdmin(state: ChatState): void {
  if (!state.people.has(HOST_ADMIN)) state.addPerson({ ...newPerson(HOST_ADMIN, HOST_ADMIN_NICK), role: 'admin' });
}

/** @param code the hash of the token's secret */
export function addHostToken(application: Application, code: string): void {
  const { state, monotonicTime } = application;
  addHostAdmin(state);
  const admin = state.editPerson(HOST_ADMIN);
  revokeHostTokens(application, admin.devices.slice(0, 1 - MAX_DEVICES));
  // The token is stored as a device. Here `since` is monotonic time: it determines the token's expiry and is never displayed.
  state.addDevice(admin, { key: unusedPasswordKey(code), name: code, since: monotonicTime, lastUse: 0 });
  application.audit(withoutCommand(HOST_ADMIN_NICK), 'was used for a command on the host of a server');
}

/** @param monotonicTime now, on the log's monotonic clock */
export function expiredHostTokens({ people }: ChatState, monotonicTime: number): readonly Device[] {
  return people.get(HOST_ADMIN)?.devices.filter(({ since }) => since + HOST_TOKEN_MS < monotonicTime) ?? [];
}

/** Ends these tokens and their sessions. */
export function revokeHostTokens(application: Application, tokens: readonly Device[]): void {
  if (tokens.length === 0) return;
  const { state } = application;
  const [admin, keys] = [state.editPerson(HOST_ADMIN), tokens.map(({ key }) => key)];
  for (const { id, device } of state.sessionsOf(HOST_ADMIN))
    if (keys.includes(device)) application.end(state.edit(id), refuse('host-token-expired'));
  state.revokeDevices(admin, tokens);
  state.trimRevoked(admin, MAX_DEVICES);
}
