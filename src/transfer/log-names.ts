/** What the path of an IRC log says: its network, its channel or partner, its day. The lines do not say it. */
import path from 'node:path';

export interface LogName {
  /** '': unknown. */
  readonly network: string;
  /** A channel or a nick. '': a buffer of the server or the client. */
  readonly target: string;
  /** The target if what looks like a date in its name is none. */
  readonly wholeTarget: string;
  /** The digits of the date in the path, from the year on: `202405`, `20240517`. */
  readonly date: string;
  /** The user of a bouncer whose log it is, if the files are of several. */
  readonly owner: string | undefined;
}

const EXTENSION = /(?:\.(?:log|weechatlog|txt))+(?:[.-]\d+)?$/;
const MONTH_AND_DAY = String.raw`[._-]?(?:0\d|1[0-2])(?:[._-]?[0-3]\d)?`;
const YEAR = String.raw`(?:19|20)\d\d`;
const ONLY_DATE = new RegExp(`^${YEAR}(?:${MONTH_AND_DAY})?$`);
const DATE_AT_START = new RegExp(`^(${YEAR}${MONTH_AND_DAY})[._-]`);
const DATE_AT_END = new RegExp(`[._-](${YEAR}${MONTH_AND_DAY})$`);
/** Below a folder for the year. */
const ONLY_REST_OF_DATE = /^\d\d(?:-?\d\d)?$/;
const REST_OF_DATE_AT_END = /[._](\d\d(?:-\d\d)?)$/;
/** Folders that the programs make, or that are named after them. */
const PLAIN_FOLDER = /^\.?(?:(?:irc|irssi|weechat|znc)[_-]?)?(?:logs?)?$|^(?:moddata|users|networks)$/i;
/** WeeChat's buffers that are no channels or conversations on IRC. */
const NO_CHAT =
  /^(?:irc\.server|irc\.list_\S*|core|xfer|relay|exec|python|perl|ruby|lua|tcl|guile|javascript|php)(?:\.|$)/;
/** Finds what is before the channel: in `user_network_#dev_20240517.log` of ZNC before 1.6, and in `irc.libera.#dev`. */
const PREFIX = /^([^#&]+?)(?:_(?=[~@%+]?[#&].*_\d{8}\.)|\.(?=[~@%+]?[#&]))/;

/** @param files absolute paths @param named the absolute paths that the user named: folders above all of them name no network */
export function logNames(files: readonly string[], named: readonly string[]): ReadonlyMap<string, LogName> {
  const parts = named.map((one) => one.split(path.sep));
  const differing = (parts[0] ?? []).findIndex((part, at) => parts.some((other) => other[at] !== part));
  const shared = differing < 0 ? (parts[0]?.length ?? 0) : differing;
  const bare = files.map((file) => path.basename(file).replace(DATE_AT_START, ''));
  const prefixes = new Set(bare.flatMap((name) => PREFIX.exec(name)?.[0] ?? []));
  const names = files.map((file) => [file, nameOf(file, shared, [...prefixes])] as const);
  const hasSeveralOwners = new Set(names.flatMap(([, { owner }]) => owner ?? [])).size > 1;
  return new Map(names.map(([file, name]) => [file, hasSeveralOwners ? name : { ...name, owner: undefined }]));
}

/**
 * @param shared so many parts of the path are the same in all files
 * @param prefixes those before channels. They show where the nick begins in the name of a conversation.
 */
function nameOf(file: string, shared: number, prefixes: readonly string[]): LogName {
  const { folders, name, whole, date, isInFolder } = withoutDate(file.split(path.sep));
  const own = folders.slice(shared).filter((one) => !PLAIN_FOLDER.test(one));
  const isWeeChat = /\.weechatlog\b/.test(path.basename(file));
  const known = prefixes.filter((one) => name.startsWith(one)).sort();
  const prefix = known.at(-1) ?? (isWeeChat ? (/^[^#&]*\./.exec(name)?.[0] ?? '') : '');
  const target = name.slice(prefix.length);
  const [, user, network = ''] =
    (prefix.endsWith('_') ? /^(?:(.*)_)?(.*)_$/ : /^()(?:irc\.)?(.*?)\.?$/).exec(prefix) ?? [];
  return {
    network: (network || (own.at(-1) ?? '')).toLowerCase(),
    target: prefix.endsWith('.') && NO_CHAT.test(name) ? '' : target,
    wholeTarget: whole.startsWith(name) && !prefix.endsWith('_') ? whole.slice(prefix.length) : target,
    date,
    owner: user || (isInFolder ? own.at(-2) : undefined),
  };
}

/** The date may be in the name of the file, be all of it, or be spread over folders. */
function withoutDate(parts: readonly string[]) {
  const folders = parts.slice(0, -1);
  const base = (parts.at(-1) ?? '').replace(EXTENSION, '');
  const year = folders.findLastIndex((one) => ONLY_DATE.test(one));
  const isDate = (part: string) => ONLY_DATE.test(part) || (year >= 0 && ONLY_REST_OF_DATE.test(part));
  const inFolders = year < 0 ? '' : folders.slice(year).filter(isDate).join('');
  const digits = (own: string) => (ONLY_DATE.test(own) ? own : inFolders + own).replace(/\D/g, '');
  // They keep their places, as the caller counts them.
  const undated = folders.map((one) => (isDate(one) ? '' : one));
  if (isDate(base)) {
    const at = folders.findLastIndex((one) => !isDate(one));
    const name = folders[at] ?? '';
    return { folders: undated.slice(0, at), name, whole: name, date: digits(base), isInFolder: true };
  }
  const found =
    DATE_AT_END.exec(base) ?? DATE_AT_START.exec(base) ?? (year < 0 ? null : REST_OF_DATE_AT_END.exec(base));
  const name = found ? base.slice(0, found.index) + base.slice(found.index + found[0].length) : base;
  return { folders: undated, name, whole: base, date: digits(found?.[1] ?? ''), isInFolder: false };
}
