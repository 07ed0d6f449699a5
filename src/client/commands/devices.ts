/** `/devices`: manages the user's own devices, passwords and tokens. */
import { type Action, invite, post, problem, queryRows } from './actions';
import type { CommandEntry } from './entry';

export const DEVICES: CommandEntry = {
  name: 'devices',
  usage: '[add|remove NAME|…]',
  help: 'list your devices; add gives a link for a new one, recovery a recovery code, password a password for IRC, token a token for HTTP',
  action: devices,
};

export function devices(typed: string): Action {
  const [, verb, name = ''] = /^(\S*)\s*(.*)$/s.exec(typed) ?? [];
  if (verb === '') return queryRows('devices');
  if (verb === 'add' && name === '') return invite({ type: 'invite' });
  if (verb === 'recovery' && name === '') return invite({ type: 'add-recovery-code' });
  if (verb === 'password') return invite({ type: 'add-password', name });
  if (verb === 'token') return invite({ type: 'add-token', name });
  if (verb === 'remove' && name !== '') return post({ type: 'remove-device', device: name });
  return problem('/devices takes add, recovery, password, token, or remove NAME');
}
