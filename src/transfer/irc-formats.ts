/** The lines that irssi, WeeChat and ZNC write into their logs by default. Pure. */
import type { LineKind } from '../chat/features/lines';

/** What a line says after its time. */
export interface Said {
  readonly kind: LineKind;
  /** Undefined: whoever wrote the log. */
  readonly nick: string | undefined;
  /** A channel, a part of one such as `@#dev`, or a nick. Undefined: whatever the log is about. */
  readonly to: string | undefined;
  /** It was sent to whoever wrote the log, or to somebody whom the line does not name. */
  readonly isPrivate: boolean;
  readonly text: string;
}

export interface Format {
  /** Finds `clock` and `rest`, and `day` if each line has one. */
  readonly line: RegExp;
  /** Each finds `text`, and what the line has of `nick` and `to`. The first that fits counts. */
  readonly said: readonly (readonly [LineKind, RegExp, 'private'?])[];
  /** Finds the modes that were set for the channel. */
  readonly modes: RegExp;
  /** Comings, goings and the like. */
  readonly other: RegExp;
  /** What the user has to know, as no line shows it. */
  readonly warning?: string;
}

const IRSSI: Format = {
  line: /^(?<clock>\d\d:\d\d(?::\d\d)?) (?<rest>.*)$/s,
  said: [
    ['message', /^<[ ~&@%+!]?(?<nick>[^\s>:*]+)(?::(?<to>[^\s>]+))?> ?(?<text>.*)$/s],
    ['action', /^ \* (?<nick>[^\s:]+)(?::(?<to>\S+))?(?: (?<text>.*))?$/s],
    ['notice', /^-(?<nick>[^\s:(]+):(?<to>\S+)- (?<text>.*)$/s],
    ['notice', /^\[notice\((?<to>\S+)\)\] (?<text>.*)$/s],
    ['message', /^\[msg\((?<to>\S+)\)\] (?<text>.*)$/s],
    ['notice', /^-(?<nick>[^\s(!]+)(?:\(\S*\))?- (?<text>.*)$/s, 'private'],
    ['message', /^\[(?<nick>[^\s(]+)\(\S*\)\] (?<text>.*)$/s, 'private'],
    ['action', /^ \(\*\) (?<nick>\S+) (?<text>.*)$/s, 'private'],
    // A server's notice to the operators of a channel looks like one to all.
    ['notice', /^!(?<nick>\S+) (?<text>.*)$/s, 'private'],
  ],
  modes: /^-!- (?:mode|ServerMode)\/\S+ \[([^\s\]]+)/,
  other: /^-!- |^< ?\*{3}> /,
};

const WEECHAT: Format = {
  line: /^(?<day>\d{4}-\d\d-\d\d) (?<clock>\d\d:\d\d:\d\d(?:\.\d+)?Z?)\t(?<rest>.*)$/s,
  said: [
    ['action', /^ \*\t[~&@%+!]?(?<nick>\S+)(?: -> (?<to>[~&@%+][#&]\S+):)? ?(?<text>.*)$/s],
    ['notice', /^--\tNotice(?:\([~&@%+!]?(?<nick>[^\s)]+)\))?(?: -> (?<to>\S+))?: (?<text>.*)$/s],
    ['message', /^--\tMsg(?:\([~&@%+!]?(?<nick>[^\s)]+)\))? -> (?<to>\S+): (?<text>.*)$/s],
    ['notice', /^--\tPvNotice\((?<nick>[^\s)]+)\): (?<text>.*)$/s, 'private'],
    // To operators, or from the log's writer to somebody without a buffer.
    ['notice', /^--\t(?:(?:Msg|Notice):\S\(\S+\)|(?:NoticeOp|Action) -> \S+|MSG\(\S+\)): (?<text>.*)$/s, 'private'],
    ['notice', /^--\t(?<nick>[^\s:(]+)(?: \(\S*\))?: (?<text>.*)$/s, 'private'],
    ['message', /^<?[ ~&@%+!]?(?<nick>[\p{L}\p{N}[\]\\`_^{|}][^\s>]*)>?\t(?<text>.*)$/su],
  ],
  // The first word is in the user's language.
  modes: /^--\t\S+ [#&+!]\S* \[([+-][^\s\]]+)/,
  other: /^(?:--|-->|<--|=!=|\*{3})\t/,
};

const ZNC: Format = {
  line: /^\[(?<clock>\d\d:\d\d:\d\d)\] (?<rest>.*)$/s,
  said: [
    ['message', /^<[~&@%+!]?(?<nick>[^\s>]+)> ?(?<text>.*)$/s],
    ['action', /^\* (?<nick>\S+) ?(?<text>.*)$/s],
    ['notice', /^-(?<nick>[^\s:(]+)- (?<text>.*)$/s],
  ],
  modes: /^\*{3} \S+ sets mode: (\S+)/,
  other: /^(?:\*{3}|Connected to IRC|Disconnected from IRC|Broadcast:) /,
  warning: "ZNC logs a line to a channel's operators like any other, so everybody in the room can read it",
};

/** Finds the month in words, the day and the year. */
export const IRSSI_DAY = /^--- (?:Log opened|Log closed|Day changed) \S+ +(\S+) +(\d\d) (?:[\d:]{8} )?(\d{4})$/;

export function formatOf(firstLine: string): Format | undefined {
  return IRSSI_DAY.test(firstLine) ? IRSSI : [IRSSI, WEECHAT, ZNC].find(({ line }) => line.test(firstLine));
}

/** @param rest a line after its time */
export function saidIn(rest: string, { said }: Format): Said | undefined {
  for (const [kind, pattern, isPrivate] of said) {
    const found = pattern.exec(rest)?.groups;
    if (found) return { kind, nick: found.nick, to: found.to, isPrivate: Boolean(isPrivate), text: found.text ?? '' };
  }
  return undefined;
}
