/**
 * Reads the logs of irssi, WeeChat and ZNC, and decides who may read each line. None notes a time zone, so times are read in that
 * of this process.
 */
import { isService } from '../chat/names';
import type { Origin } from './catalogue';
import { type Format, IRSSI_DAY, type Said, saidIn } from './irc-formats';
import type { LogName } from './log-names';
import { badInput, type ChatRecord, type Reading, shown } from './records';

const CHANNEL = /^(?:[#&]|[+!][a-z])/i;
/** Those in a channel who have some rank. */
const PART_OF_CHANNEL = /^[~&@%+][#&]/;
/** Modules of ZNC, and BitlBee. People send passwords to these, as to services. */
const GATEWAY = /^\*|^&bitlbee$/i;
/** Secret, private, invite-only, or with a key. */
const CLOSING_MODE = /\+[a-zA-Z]*[spik]/;

export function originOfLog({ network }: LogName): Origin {
  return { kind: 'irc', name: network, idOf, nameOf: (written) => written.replace(/^[#&+!](?=.)/, '') };
}

/** Servers agree only about the case of ASCII. */
function idOf(name: string): string {
  return name.replace(/[A-Z]+/g, (capitals) => capitals.toLowerCase());
}

export interface Log {
  readonly file: string;
  readonly name: LogName;
  readonly format: Format;
  /** The first lines. */
  readonly head: readonly string[];
  /** All lines. */
  readonly lines: Iterable<string>;
}

/** @throws ExitError */
export function* readIrcLog(log: Log, { me, leaveOut }: Reading): Iterable<ChatRecord> {
  const { file, name, format } = log;
  const target = targetOf(log);
  const isChannel = CHANNEL.test(target);
  const refusal = refuseLog(target, name, me);
  const room = isChannel ? target : ([me, target] as [string, string]);
  let [day, number] = [name.date.length === 8 ? name.date.replace(/(\d\d)(\d\d)$/, '-$1-$2') : '', 0];
  for (const line of log.lines) {
    number += 1;
    const where = `${file}:${number}`;
    const newDay = irssiDay(line, where);
    day = newDay ?? day;
    if (newDay || line.trim() === '') continue;
    const { rest = '', ...stamp } = format.line.exec(line)?.groups ?? {};
    if (stamp.clock && !stamp.day && day === '') {
      throw badInput(where, 'has no date; put it into the name of the file, as in #dev/2024-05-17.log');
    }
    const time = Date.parse(`${stamp.day ?? day}T${stamp.clock}`);
    const said = time >= 0 ? saidIn(rest, format) : undefined;
    const nick = said?.nick ?? me;
    const why = refusal ?? (said ? refuseLine(said, target) : refuseRest(time >= 0 && format.other.test(rest)));
    if (why !== undefined) leaveOut(why, where);
    else if (nick === undefined) leaveOut('a line of your own (--me NICK imports it)', where);
    else if (said) {
      yield { type: 'person', nick };
      yield { type: 'line', room, time, nick, kind: said.kind, text: said.text };
    }
    if (isChannel && !refusal && CLOSING_MODE.test(format.modes.exec(rest)?.[1] ?? '')) {
      const mine = me === undefined ? [] : [me];
      yield { type: 'room', name: target, rules: ['invite-only'], members: mine, operators: mine };
    }
  }
}

/** @returns what each line of the log is, if none may be imported */
function refuseLog(target: string, { owner }: LogName, me: string | undefined): string | undefined {
  if (target === '' || target === 'status') return "a line of a server's or the program's own window";
  if (PART_OF_CHANNEL.test(target)) return 'a line that was not for the whole channel';
  if (GATEWAY.test(target) || (!CHANNEL.test(target) && isService(target)))
    return `a line of the conversation with ${shown(target)}, which may have passwords`;
  if (CHANNEL.test(target)) return undefined;
  if (me === undefined) return `a line of the conversation with ${shown(target)} (--me NICK imports yours)`;
  if (owner === undefined || idOf(owner) === idOf(me)) return undefined;
  return `a line of the conversations of ${shown(owner)} (if that is you, name only that folder)`;
}

/** The programs also write into a log what merely arrived while its window was in front. */
function refuseLine({ nick, to, isPrivate }: Said, target: string): string | undefined {
  // The name of a file cannot have a slash.
  const isTarget = (name = '') => idOf(name).replace(/[/\\]/g, '_') === idOf(target);
  const isChannel = CHANNEL.test(target);
  if (isPrivate ? !isChannel && isTarget(nick) : to === undefined || isTarget(to)) return undefined;
  return isChannel ? 'a line that was not for the whole channel' : 'a line that was not part of the conversation';
}

function refuseRest(isKnown: boolean): string {
  return isKnown ? 'a coming, a going or another event' : 'a line of an unknown form';
}

/** `#dev.2024-05.log` is a month of `#dev`, unless its lines are of another month or name the channel with the date. */
function targetOf({ file, name: { target, wholeTarget, date }, format, head }: Log): string {
  if (target === wholeTarget || !CHANNEL.test(target)) return target;
  const [first = ''] = head;
  const day = irssiDay(first, `${file}:1`) ?? format.line.exec(first)?.groups?.day;
  const isOfDate = day === undefined || day.replaceAll('-', '').startsWith(date.slice(0, 6));
  const isNamed = head.some((line) => idOf(line).endsWith(` has joined ${idOf(wholeTarget)}`));
  return isOfDate && !isNamed ? target : wholeTarget;
}

/** In English, then in the language of this process: irssi writes dates in that of its user. */
const MONTHS = ['en', undefined].flatMap((locale) => {
  const { format } = new Intl.DateTimeFormat(locale, { month: 'long', timeZone: 'UTC' });
  return Array.from({ length: 12 }, (_, month) => format(Date.UTC(2000, month)).toLowerCase());
});

/** @returns like 2024-05-17, if the line names a day */
function irssiDay(line: string, where: string): string | undefined {
  const [, short, date, year] = IRSSI_DAY.exec(line) ?? [];
  if (short === undefined) return undefined;
  const found = MONTHS.findIndex((name) => name.startsWith(short.toLowerCase().replace(/\.$/, '')));
  if (found < 0) throw badInput(where, 'the month is unknown; set LC_ALL to the language of this log, such as de_DE');
  return `${year}-${String((found % 12) + 1).padStart(2, '0')}-${date}`;
}
