/** Commands for a person's own devices and nicks. */
import { type Action, ask, bareNick, post, problem } from './actions';
import type { CommandEntry } from './entry';

export const DEVICES: readonly CommandEntry[] = [
  {
    name: 'devices',
    usage: '[add|remove NAME]',
    help: 'list your devices; add shows a code for a new one, to be used there with synod chat --join CODE',
    action: devices,
  },
  {
    name: 'nicks',
    usage: '',
    help: 'list your nicks',
    action: () => ask({ type: 'query', what: 'nicks', name: '' }),
  },
  {
    name: 'release',
    usage: 'NICK',
    help: 'give up one of your nicks, so that anybody can take it',
    action: (nick) => post({ type: 'release', nick: bareNick(nick) }),
  },
  {
    name: 'give',
    usage: 'NICK WHOM',
    help: 'offer one of your nicks to somebody, who takes it with /nick',
    action: (nick, to) => post({ type: 'give', nick: bareNick(nick), to: bareNick(to) }),
  },
];

/** `/devices`, `/devices add`, `/devices remove NAME`. */
function devices(typed: string): Action {
  if (typed === '') return ask({ type: 'query', what: 'devices', name: '' });
  if (typed === 'add') return { type: 'invite' };
  const [, device] = /^remove\s+(.+?)…?$/.exec(typed) ?? [];
  return device === undefined ? problem('/devices takes add, or remove NAME') : post({ type: 'remove', device });
}
