/** Commands for bots, webhooks and locks. */
import { flag, text, withDefault } from '../../lib/schema';
import { type Action, bareNick, invite, needs, post, problem, queryRows, roomOnly } from './actions';
import { type CommandEntry, type JsonForm, jsonForm } from './entry';

export const BOTS_AND_LOCKS: readonly CommandEntry[] = [
  {
    name: 'lock',
    usage: 'NAME [WHY]',
    help: 'take a lock, such as staging, or wait in the queue for it',
    action: (name, why, room) =>
      roomOnly('locks', room, (place) =>
        post({ type: 'lock', name, claim: '', room: place, text: why, leaseMs: 0, wait: true }),
      ),
  },
  {
    name: 'unlock',
    usage: 'NAME [USERNAME]',
    help: 'release a lock or leave its queue; with USERNAME, release theirs; * means all locks',
    action: (name, nick) => post({ type: 'unlock', name, claim: '', nick: bareNick(nick) }),
  },
  {
    name: 'locks',
    usage: '[NAME]',
    help: 'list who holds which lock, and who waits',
    action: (name) => queryRows('locks', { name }),
  },
  botCommand('webhook', 'list your webhooks; add gives an address that posts into this room'),
  botCommand('bot', 'list your bots; add gives the token of a new one, which starts in this room'),
];

export const BOTS_JSON: readonly JsonForm[] = (['add-bot', 'add-webhook'] as const).map((type) =>
  jsonForm(type, { nick: text, room: withDefault(text, ''), renew: withDefault(flag, false) }, (fields) =>
    invite({ type, ...fields }),
  ),
);

function botCommand(name: 'bot' | 'webhook', help: string): CommandEntry {
  const action = (typed: string, _: string, room: string): Action => {
    const [verb = '', who = '', more] = typed.split(/\s+/);
    const [type, nick] = [`add-${name}`, bareNick(who)] as const;
    if (verb === '') return queryRows(`${name}s`);
    if (nick !== '' && !more) {
      if (verb === 'add')
        return roomOnly(`${name}s`, room, (place) => invite({ type, nick, room: place, renew: false }));
      if (verb === 'renew') return invite({ type, nick, room: '', renew: true });
      if (verb === 'remove') return post({ type: 'remove-bot', nick });
      if (verb === 'take-over') return post({ type: 'take-over-bot', nick });
    }
    if (verb === 'budget') {
      return more === 'own' || more === 'owner'
        ? post({ type: 'set-bot-budget', nick, own: more === 'own' })
        : needs(`${name} budget`, 'a NAME, and own or owner');
    }
    return problem(`/${name} takes add, renew, remove, take-over or budget, and a NAME`);
  };
  return { name, usage: '[add|renew|remove NAME]', help, action };
}
