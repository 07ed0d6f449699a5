/** Slash commands for the settings that follow a person to all their devices. */
import { MAX_PAUSE_MINUTES } from '../../chat/values/limits';
import { PAGER_SERVICE_NAMES, PAGER_SERVICES } from '../../chat/values/pager-services';
import { endOfDay, localTimeZone, parseFutureTime, UNIT_MS } from '../text/dates';
import { type Action, bareNick, inRoom, needs, onOrOff, post, problem, queryRows } from './actions';
import type { CommandEntry } from './entry';

const SHOW = queryRows('own-settings');
const STATUS_WITH_END = /^(.+) (?:for (\d+ ?[a-z]+)|until (?!\d+ ?[a-z])(.+))$/is;

/** Turns a trailing "for 2h" or "until 2027-01-31" into the expiry of a status. A date includes that whole day. */
export function withStatusEnd(action: Action, now: number): Action {
  if (action.type !== 'command' || action.command.type !== 'away' || !action.mayEnd) return action;
  const [, text = '', duration = '', end = duration] = STATUS_WITH_END.exec(action.command.text) ?? [];
  const until = endOfDay(end) ?? parseFutureTime(end, now);
  if (until) return post({ type: 'away', text, until });
  return /^\d{4}-\d\d-\d\d$/.test(end) ? needs('status', 'a day that exists') : action;
}

export const SETTINGS: readonly CommandEntry[] = [
  {
    name: 'profile',
    usage: '[TEXT]',
    help: 'show or find profiles; /profile name|fullname|title|zone VALUE sets yours, - clears',
    action: (typed) => {
      const [, who = '', field, value] = /^(?:(\S+) +)??(name|fullname|title|zone) +(.+)$/s.exec(typed) ?? [];
      if (/^(name|fullname|title|zone)$/.test(typed)) return needs(`profile ${typed}`, 'a value, or - to clear it');
      if (!field && /^(#|$)/.test(typed)) return queryRows('profiles', { room: typed });
      if (!field) return queryRows('find-profiles', { text: bareNick(typed) });
      return post({
        type: 'set-profile',
        who: bareNick(who),
        [{ zone: 'timeZone', fullname: 'realName' }[field] ?? field]: value === '-' ? '' : value,
      });
    },
  },
  {
    name: 'status',
    usage: '[TEXT]',
    help: 'set your status, or clear it; TEXT may end in "for 2h" or "until 2027-01-31"',
    action: (text) =>
      STATUS_WITH_END.test(text)
        ? { type: 'command', command: { type: 'away', text }, mayEnd: true }
        : post({ type: 'away', text: /^(clear|off)$/.test(text) ? '' : text }),
  },
  {
    name: 'favourite',
    usage: '[off]',
    help: 'list this room first, on all your devices',
    action: (off, _, room) =>
      /^(off)?$/.test(off)
        ? inRoom(room, (name) => post({ type: 'favourite', room: name, on: off === '' }))
        : needs('favourite', 'off, or no argument'),
  },
  {
    name: 'keyword',
    usage: '[WORD] [off]',
    help: 'be notified of messages with this word; without WORD, list your keywords',
    action: (text, off) => {
      if (text === '') return SHOW;
      return /^(off)?$/.test(off) ? post({ type: 'keyword', text, on: off === '' }) : needs('keyword', 'one word');
    },
  },
  {
    name: 'ignore',
    usage: '[USERNAME] [off]',
    help: "hide somebody's messages, or show them again; without USERNAME, list whom you ignore",
    action: (nick, off) =>
      nick === '' ? SHOW : onOrOff('ignore', off, (on) => post({ type: 'ignore', nick: bareNick(nick), on })),
  },
  {
    name: 'pause',
    usage: '[30m|2h|7d|off]',
    help: 'pause notifications on all your devices, by default for an hour',
    action: (typed) => {
      const [, number, unit = ''] = /^(\d+) ?([mhd])$/.exec(typed || '1h') ?? [];
      const minutes = typed === 'off' ? 0 : (Number(number) * (UNIT_MS[unit] ?? 0)) / 60_000;
      return minutes <= MAX_PAUSE_MINUTES
        ? post({ type: 'pause', minutes })
        : needs('pause', 'a time from 1m to 90d, or off');
    },
  },
  {
    name: 'mail',
    usage: '[TEXT]',
    help: 'e-mail: ADDRESS, CODE, off, unread on|off, texts on|off',
    action: (typed) => {
      const [, what, on] = /^(unread|texts) (on|off)$/.exec(typed) ?? [];
      if (what) return post({ type: what === 'unread' ? 'mail-unread' : 'mail-texts', on: on === 'on' });
      if (/@|^off$/.test(typed)) return post({ type: 'set-mailbox', email: typed === 'off' ? '' : typed });
      if (/^(unread|texts|on|test)\b/.test(typed))
        return needs('mail', 'an address, a code, off, unread on|off or texts on|off');
      return typed ? post({ type: 'confirm-mailbox', code: typed }) : queryRows('notification-channels');
    },
  },
  {
    name: 'pager',
    usage: '[SERVICE] [VALUE]',
    help: 'list, add or (VALUE off) remove your pagers; /pager CODE confirms one',
    action: (name, address) => {
      if (name === '') return queryRows('pagers');
      if (/^\d/.test(name)) return post({ type: 'confirm-pager', code: name + address });
      const service = PAGER_SERVICE_NAMES.find((one) => one === name.toLowerCase());
      if (!service) return needs('pager', `one of ${PAGER_SERVICE_NAMES.join(', ')}`);
      if (/^(off|remove)$/i.test(address)) return post({ type: 'remove-pager', service });
      const { canMakeUpAddress, addressName } = PAGER_SERVICES[service];
      if (address && canMakeUpAddress)
        return problem(`/pager ${service} takes no ${addressName}, because it makes up one that nobody can guess`);
      return address || canMakeUpAddress
        ? post({ type: 'set-pager', service, address })
        : needs(`pager ${service}`, `your ${addressName}`);
    },
  },
  {
    name: 'test',
    usage: '',
    help: 'test your notifications',
    action: () => post({ type: 'test-notifications' }),
  },
  {
    name: 'quiet-hours',
    usage: '[FROM-TO|off]',
    help: 'pause notifications each day, such as 22:00-07:00; a time zone may follow',
    action: (typed) => {
      if (typed === '') return SHOW;
      if (typed === 'off') return post({ type: 'quiet-hours', from: '', to: '', timeZone: '' });
      const [, from, to, timeZone = localTimeZone()] = /^(\d?\d:\d\d)[ -]+(\d?\d:\d\d)(?: +(\S+))?$/.exec(typed) ?? [];
      if (!from || !to) return needs('quiet-hours', 'two times such as 22:00-07:00, or off');
      return post({ type: 'quiet-hours', from: from.padStart(5, '0'), to: to.padStart(5, '0'), timeZone });
    },
  },
];
