/**
 * Reads the logs of irssi and WeeChat, as they write them by default. Neither notes a time zone, so times are read in that of
 * this process. Only the name of a file says which room it is about.
 */
import path from 'node:path';
import type { LineKind } from '../chat/commands';
import { badInput, type ChatRecord } from './records';

/** How a program writes what follows the time. */
interface Format {
  /** Each finds a nick and a text. */
  readonly said: readonly (readonly [LineKind, RegExp])[];
  /** Comings, goings and the like. Also lines for a room's operators alone, which everybody could read here. */
  readonly other: RegExp;
}

const IRSSI: Format = {
  said: [
    ['message', /^<[ ~&@%+!]?([^\s>:]+)(?::[#&][^\s>]*)?> ?(.*)$/s],
    ['action', /^ \* ([^\s:]+)(?::[#&]\S*)? (.*)$/s],
    ['notice', /^-([^\s:(]+)(?::[#&]\S*|\(\S*\))- (.*)$/s],
  ],
  other: /^-!- |^[<-] ?[^\s:]+:[~@%+]/,
};
const WEECHAT: Format = {
  said: [
    ['action', /^ \*\t[~&@%+!]?(\S+) ?(.*)$/s],
    ['notice', /^--\tNotice\([~&@%+!]?([^\s)]+)\)(?: -> [#&]\S+)?: (.*)$/s],
    ['message', /^<?[ ~&@%+!]?([\p{L}\p{N}[\]\\`_^{|}][^\s>]*)>?\t(.*)$/su],
  ],
  other: /^(?:--|-->|<--|=!=|)\t/,
};

const IRSSI_DAY = /^--- (?:Log opened|Log closed|Day changed) \S+ +(\S+) +(\d\d) (?:[\d:]{8} )?(\d{4})$/;
const IRSSI_LINE = /^(\d\d:\d\d(?::\d\d)?) (.*)$/s;
const WEECHAT_LINE = /^(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d(?:\.\d+)?Z?)\t(.*)$/s;
/** What people add to the name of a file to get one for each month or day. */
const DATE_IN_NAME = /(?:^[\d._-]+|[._-]\d{4}-\d\d(?:-\d\d)?|[._-]\d{8})$/;

export function isIrcLog(firstLine: string): boolean {
  return IRSSI_DAY.test(firstLine) || WEECHAT_LINE.test(firstLine);
}

/** @param me who wrote the log, if that is known @throws ExitError */
export function* readIrcLog(
  file: string,
  lines: Iterable<string>,
  me: string | undefined,
  tell: (text: string) => void,
): Iterable<ChatRecord> {
  const target = targetOf(file);
  const room = /^[#&]/.test(target)
    ? target.slice(1)
    : me === undefined
      ? undefined
      : ([me, target] as [string, string]);
  let [day, number, unknown, firstUnknown] = ['', 0, 0, 0];
  for (const line of lines) {
    number += 1;
    const [, month, date, year] = IRSSI_DAY.exec(line) ?? [];
    if (month) day = `${year}-${monthOf(month, `${file}:${number}`)}-${date}`;
    const said = month || line === '' ? 'other' : readLine(line, day);
    if (said === 'unknown') {
      unknown += 1;
      firstUnknown ||= number;
    } else if (said !== 'other') {
      if (!room) return tell(`${file}: left out, as its name has no #room; --me NICK imports your conversations`);
      yield { type: 'person', nick: said.nick };
      yield { type: 'line', room, ...said };
    }
  }
  if (unknown > 0) tell(`${file}:${firstUnknown}: left out a line of an unknown form, ${unknown} in this file`);
}

function readLine(line: string, irssiDay: string) {
  const weechat = WEECHAT_LINE.exec(line);
  const [day, clock, rest = ''] = weechat?.slice(1) ?? [irssiDay, ...(IRSSI_LINE.exec(line)?.slice(1) ?? [])];
  const time = Date.parse(`${day}T${clock}`);
  if (!(time >= 0)) return 'unknown';
  const { said, other } = weechat ? WEECHAT : IRSSI;
  for (const [kind, pattern] of said) {
    const [, nick, text = ''] = pattern.exec(rest) ?? [];
    if (nick) return { time, nick, kind, text };
  }
  return other.test(rest) ? 'other' : 'unknown';
}

/** The channel or nick in `#dev.log`, `#dev/2024-05.log` or `irc.libera.#dev.weechatlog`. */
function targetOf(file: string): string {
  const bare = path
    .basename(file)
    .replace(/\.(?:log|weechatlog|txt)(?:\.\d+)?$/, '')
    .replace(DATE_IN_NAME, '');
  const name = bare || path.basename(path.dirname(path.resolve(file)));
  // Channels and networks may have dots in their names, nicks may not.
  return /(?:^|\.)([#&].+)$/.exec(name)?.[1] ?? name.slice(name.lastIndexOf('.') + 1);
}

/** In English, then in the language of this process: irssi writes dates in that of its user. */
const MONTHS = ['en', undefined].flatMap((locale) => {
  const { format } = new Intl.DateTimeFormat(locale, { month: 'long', timeZone: 'UTC' });
  return Array.from({ length: 12 }, (_, month) => format(Date.UTC(2000, month)).toLowerCase());
});

/** @returns two digits */
function monthOf(short: string, where: string): string {
  const found = MONTHS.findIndex((name) => name.startsWith(short.toLowerCase().replace(/\.$/, '')));
  if (found < 0) throw badInput(where, 'the month is unknown; set LC_ALL to the language of this log, such as de_DE');
  return String((found % 12) + 1).padStart(2, '0');
}
