/** Commands for bots, webhooks and locks. */
import { THRESHOLDS } from '../../chat/values/alerts';
import { MAX_HEARTBEAT_SECONDS, MIN_EXPIRY_MINUTES } from '../../chat/values/limits';
import { flag, text, withDefault } from '../../lib/schema';
import { parseInterval } from '../text/dates';
import { type Action, bareNick, invite, needs, post, problem, queryRows, roomOnly } from './actions';
import { type CommandEntry, type JsonForm, jsonForm } from './entry';
import { parseMinutes } from './on-call';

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
  botCommand(
    'webhook',
    'list your webhooks; add gives an address that posts into this room; also NAME pages @GROUP|nobody [from SEVERITY], test NAME, expiry NAME 8h, heartbeat NAME [5m|off]',
  ),
  botCommand(
    'bot',
    'list your bots; add gives the token of a new one, which starts in this room; also NAME pages @GROUP|nobody [from SEVERITY], test NAME, expiry NAME 8h',
  ),
];

export const BOTS_JSON: readonly JsonForm[] = (['add-bot', 'add-webhook'] as const).map((type) =>
  jsonForm(type, { nick: text, room: withDefault(text, ''), renew: withDefault(flag, false) }, (fields) =>
    invite({ type, ...fields }),
  ),
);

/**
 * Matches the arguments of `/webhook NAME pages …`. If NAME is also a verb, only `@GROUP` or `nobody` may follow, because
 * `/webhook add pages` is about a webhook that is named "pages".
 */
const PAGES =
  /^(?!add |renew |remove |test |expiry |heartbeat |take-over |budget )\S+ pages( |$)|^\S+ pages (@|nobody$)/;

function setAlertGroup(name: string, nick: string, group: string | undefined, rest: readonly string[]): Action {
  if (!group) return queryRows('alert-settings', { nick });
  const isOff = /^(nobody|off)$/.test(group);
  const typed = rest.join(' ').replace(/^from /, '') || 'default';
  const severity = THRESHOLDS.find((one) => one === typed);
  if (!severity) return needs(`${name} NAME pages @GROUP from`, `one of ${THRESHOLDS.join(', ')}`);
  return post({
    type: 'set-alert-group',
    nick,
    group: isOff ? undefined : bareNick(group),
    severity,
  });
}

function setHeartbeat(nick: string, typed: string): Action {
  const seconds = typed === 'off' ? 0 : parseInterval(typed);
  return seconds <= MAX_HEARTBEAT_SECONDS
    ? post({ type: 'set-heartbeat', nick, seconds })
    : needs(
        'webhook heartbeat NAME',
        `an interval such as 5m or 25h, up to ${MAX_HEARTBEAT_SECONDS / 86_400}d, or off`,
      );
}

function setExpiry(name: string, nick: string, typed: string): Action {
  const minutes = parseMinutes(typed) ?? 0;
  return minutes >= MIN_EXPIRY_MINUTES
    ? post({ type: 'set-alert-expiry', nick, minutes })
    : needs(`${name} expiry NAME`, `a length from ${MIN_EXPIRY_MINUTES}m to 7d, such as 8h`);
}

function botCommand(name: 'bot' | 'webhook', help: string): CommandEntry {
  const action = (typed: string, _: string, room: string): Action => {
    const [verb = '', who = '', more, ...rest] = typed.split(/\s+/);
    const [type, nick] = [`add-${name}`, bareNick(who)] as const;
    if (verb === '') return queryRows(`${name}s`);
    if (PAGES.test(typed.replace(/\s+/g, ' '))) return setAlertGroup(name, bareNick(verb), more, rest);
    if (nick !== '' && !more) {
      if (verb === 'heartbeat') return queryRows('alert-settings', { nick });
      if (verb === 'expiry') return queryRows('coverage', { nick });
      if (verb === 'test') return post({ type: 'test-alert', nick });
      if (verb === 'add')
        return roomOnly(`${name}s`, room, (place) => invite({ type, nick, room: place, renew: false }));
      if (verb === 'renew') return invite({ type, nick, room: '', renew: true });
      if (verb === 'remove') return post({ type: 'remove-bot', nick });
      if (verb === 'take-over') return post({ type: 'take-over-bot', nick });
    }
    if (verb === 'expiry' && more) return setExpiry(name, nick, more + rest.join(''));
    if (verb === 'heartbeat' && more && name === 'webhook') return setHeartbeat(nick, more + rest.join(''));
    if (verb === 'budget') {
      return more === 'own' || more === 'owner'
        ? post({ type: 'set-bot-budget', nick, own: more === 'own' })
        : needs(`${name} budget`, 'a NAME, and own or owner');
    }
    const verbs = `add, renew, remove, test, expiry, ${name === 'webhook' ? 'heartbeat, ' : ''}take-over or budget`;
    return problem(`/${name} takes ${verbs}, and a NAME; or NAME pages @GROUP`);
  };
  return { name, usage: '[add|renew|remove NAME]', help, action };
}
