/** `/devices`: manages the user's own devices, passwords and tokens. */
import { toDate } from '../../lib/format';
import { type Action, invite, needs, post, problem, queryRows } from './actions';
import type { CommandEntry } from './entry';

export const DEVICES: CommandEntry = {
  name: 'devices',
  usage: '[add|remove NAME|…]',
  help: 'list your devices; add gives a link for a new one, recovery a recovery code, password one for IRC, token one for HTTP; stolen NAME also revokes all that it created',
  action: devices,
};

export function devices(typed: string): Action {
  const [, verb, name = ''] = /^(\S*)\s*(.*)$/s.exec(typed) ?? [];
  if (verb === 'password' || verb === 'token') {
    const rest = name.replace(/(^|\s)--full(?!\S)/, '');
    return invite({ type: `add-${verb}`, name: rest.trim(), full: rest !== name || undefined });
  }
  if (name === '') {
    if (verb === '') return queryRows('devices');
    if (verb === 'removed') return queryRows('devices', { removed: true });
    if (verb === 'recent') return queryRows('additions');
    if (verb === 'add') return invite({ type: 'invite' });
    if (verb === 'recovery') return invite({ type: 'add-recovery-code' });
  } else {
    if (verb === 'remove') return post({ type: 'remove-device', device: name });
    if (verb === 'unused') return post({ type: 'remove-device', device: name, stolen: false });
    if (verb === 'stolen') return stolen(name);
    if (verb === 'resume') return post({ type: 'resume-device', device: name });
  }
  return problem(
    '/devices takes add, recovery, recent, removed, password or token [--full], or remove, unused, stolen or resume NAME',
  );
}

function stolen(typed: string): Action {
  const [, device = '', day, ids] = /^(.*?)(?: since (\S+))?(?: keep (\d[\d, ]{0,999}))?$/s.exec(typed) ?? [];
  const since = day === undefined ? undefined : toDate(`${day}T00:00`).getTime();
  if (since !== undefined && !(since >= 0)) return needs('devices stolen', 'NAME [since YYYY-MM-DD] [keep ID…]');
  return post({ type: 'remove-device', device, stolen: true, since, keep: ids?.match(/\d{1,15}/g)?.map(Number) });
}
