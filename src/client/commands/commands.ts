/**
 * All commands: how each is typed, its object in `--json`, its help, and what it does. `input.ts` reads lines by this table.
 */
import type { Command, LineKind, OperatorCommand, RoomRule, RulingKind } from '../../chat/commands';
import { MAX_PAUSE_MS } from '../../chat/limits';
import { AUDIT_ROOM, isConversation } from '../../chat/names';
import type { Question } from '../session/questions';

/** What a line of input asks for. */
export type Action =
  /** A command for the log. */
  | { readonly type: 'command'; readonly command: Command }
  /** Switch to a room that the person is in, or to a conversation. */
  | { readonly type: 'switch'; readonly room: string }
  /** A question to the server. */
  | { readonly type: 'ask'; readonly question: Question }
  /** Own posts. `which`: '' for the last one, `all`, or a number counted from the last one. */
  | { readonly type: 'retry' | 'cancel'; readonly which: string }
  /** Help. `about`: the name of a command, `operators` for their commands, or '' for all others. */
  | { readonly type: 'help'; readonly about: string }
  | { readonly type: 'window'; readonly command: WindowCommand }
  /** Make a code for a new device of the person. */
  | { readonly type: 'invite' }
  | { readonly type: 'quit' }
  /** The line is wrong. The message says why. */
  | { readonly type: 'problem'; readonly message: string };

/** A command for the window itself. Line modes only know `ignore` and `unignore`. */
export type WindowCommand =
  /** Changes a setting. The value '' shows it; the key '' shows all. */
  | { readonly type: 'set'; readonly key: string; readonly value: string }
  /** Adds a nick to the ignored ones; '' lists them. */
  | { readonly type: 'ignore'; readonly nick: string }
  | { readonly type: 'unignore'; readonly nick: string }
  | { readonly type: 'clear' }
  /** Searches all rooms. */
  | { readonly type: 'search-all'; readonly text: string }
  /** Shows a place in the past. `place`: as it was typed. */
  | { readonly type: 'goto'; readonly place: string }
  /** Opens a link of this room, counted from its end. */
  | { readonly type: 'open'; readonly back: number }
  /** Shows the first unread line. */
  | { readonly type: 'since' };

export type Mode = 'window' | 'plain' | 'json';

export interface CommandEntry {
  readonly name: string;
  /**
   * The arguments after the name, one word each; optional ones are in brackets. TEXT, WHY, VALUE and PLACE may be many words.
   * If there is a choice (`on|off`), the command itself checks the argument.
   */
  readonly usage: string;
  readonly help: string;
  /** Only operators may use the command, so `/help` lists it separately. */
  readonly operators?: true;
  /** Modes without this command, and what to do there instead. */
  readonly missing?: { readonly in: readonly Mode[]; readonly instead: string };
  /**
   * @param first,second the arguments; '' if one was left out
   * @param room the current room, '' for none
   */
  action(first: string, second: string, room: string): Action;
  /** The command as an object of `--json`. If it has none, `{"type":"command","text":"/…"}` runs it. */
  readonly json?: JsonForm;
}

/** What a field of a JSON object may be. A field with a question mark may be left out. */
type FieldKind = 'text' | 'flag' | 'count' | 'text?' | 'flag?' | 'count?';
type ValueOf<Kind> = Kind extends `text${string}` ? string : Kind extends `flag${string}` ? boolean : number;
type FieldsOf<Kinds> = {
  readonly [Name in keyof Kinds]: Kinds[Name] extends `${string}?`
    ? ValueOf<Kinds[Name]> | undefined
    : ValueOf<Kinds[Name]>;
};

export interface JsonForm {
  readonly type: string;
  readonly fields: Readonly<Record<string, FieldKind>>;
  /** @param fields checked fields @param room the room that the fields name, or else the current one */
  action(fields: Readonly<Record<string, unknown>>, room: string): Action;
}

/** Describes a JSON object. `action` gets its fields with their types. */
export function jsonForm<const Kinds extends JsonForm['fields']>(
  type: string,
  fields: Kinds,
  action: (fields: FieldsOf<Kinds>, room: string) => Action,
): JsonForm {
  return { type, fields, action: action as JsonForm['action'] };
}

/** The most lines that can be asked for at once. */
export const MAX_HISTORY = 500;
const DEFAULT_HISTORY = 50;
/** How many lines a search shows, unless it asks for another number. */
export const DEFAULT_FOUND = 20;

export const JOIN_FIRST = 'join a room first: /join NAME';

const NOT_FOR_SCRIPTS = { missing: { in: ['json'], instead: 'leave out the lines of a nick in your script' } } as const;
const NO_SETTINGS = onlyInWindow('lines have no colours; config.json has nick, room, history, ignored and notify');

export const COMMANDS: readonly CommandEntry[] = [
  {
    name: 'join',
    usage: 'ROOM',
    help: 'join a room and switch to it',
    action: (room) => post({ type: 'join', room: bareRoom(room) }),
    json: jsonForm('join', { room: 'text' }, ({ room }) => post({ type: 'join', room })),
  },
  {
    name: 'leave',
    usage: '[ROOM]',
    help: 'leave this room, or another one',
    action: (other, _, room) => inRoom(other || room, (name) => post({ type: 'leave', room: name, text: '' })),
    json: jsonForm('leave', { room: 'text', text: 'text?' }, ({ room, text = '' }) =>
      post({ type: 'leave', room, text }),
    ),
  },
  {
    name: 'room',
    usage: 'ROOM',
    help: 'switch to a room that you are in, or to @NICK',
    action: (room) => ({ type: 'switch', room: bareRoom(room) }),
  },
  {
    name: 'query',
    usage: 'NICK',
    help: 'switch to the conversation with one person',
    action: (nick) => ({ type: 'switch', room: `@${bareNick(nick)}` }),
  },
  {
    name: 'msg',
    usage: 'NICK TEXT',
    help: 'send a message to one person',
    action: (nick, text) => post({ type: 'direct', nick: bareNick(nick), text, kind: 'message' }),
  },
  {
    name: 'me',
    usage: 'TEXT',
    help: 'say what you do: * alice waves',
    action: (text, _, room) => say(room, text, 'action'),
  },
  {
    name: 'notice',
    usage: 'ROOM TEXT',
    help: 'say something in a room, or to @NICK, that no bot answers by itself',
    action: (to, text) => say(isConversation(to) ? to : bareRoom(to), text, 'notice'),
  },
  {
    name: 'nick',
    usage: 'NAME',
    help: 'change your nick',
    action: (nick) => post({ type: 'nick', nick }),
    json: jsonForm('nick', { nick: 'text' }, ({ nick }) => post({ type: 'nick', nick })),
  },
  {
    name: 'topic',
    usage: '[TEXT]',
    help: 'show or set the topic; - removes it',
    action: (text, _, room) => {
      if (text !== '') return setTopic(room, text === '-' ? '' : text);
      return ofRoom('topic', room, (name) => ask({ type: 'query', what: 'rooms', name }));
    },
    json: jsonForm('topic', { room: 'text', text: 'text' }, ({ room, text }) => setTopic(room, text)),
  },
  {
    name: 'retain',
    usage: '30d|1000 lines|10MB|forever',
    help: 'set how long or how much of this room is kept; limits can be combined',
    action: (limits, _, room) => setRetention(room, limits),
    json: jsonForm('retain', { room: 'text', keep: 'text' }, ({ room, keep }) => setRetention(room, keep)),
  },
  {
    name: 'away',
    usage: '[TEXT]',
    help: 'mark yourself away; without a text: back',
    action: (text) => post({ type: 'away', text }),
    json: jsonForm('away', { text: 'text' }, ({ text }) => post({ type: 'away', text })),
  },
  {
    name: 'names',
    usage: '[ROOM]',
    help: 'list who is in a room',
    action: (other, _, room) =>
      ofRoom('list of people', other || room, (name) => ask({ type: 'query', what: 'names', name })),
    json: jsonForm('names', { room: 'text?' }, (_, name) => ask({ type: 'query', what: 'names', name })),
  },
  {
    name: 'people',
    usage: '[MASK]',
    help: 'list who is here, in any room; MASK: only nicks like al*',
    action: (mask) => ask({ type: 'query', what: 'people', name: mask }),
    json: jsonForm('people', { mask: 'text?' }, ({ mask = '' }) => ask({ type: 'query', what: 'people', name: mask })),
  },
  {
    name: 'rooms',
    usage: '',
    help: 'list all rooms',
    action: () => ask({ type: 'query', what: 'rooms', name: '' }),
    json: jsonForm('rooms', {}, () => ask({ type: 'query', what: 'rooms', name: '' })),
  },
  {
    name: 'whois',
    usage: 'NICK',
    help: 'show who somebody is',
    action: (nick) => ask({ type: 'query', what: 'whois', name: bareNick(nick) }),
    json: jsonForm('whois', { nick: 'text' }, ({ nick }) => ask({ type: 'query', what: 'whois', name: nick })),
  },
  {
    name: 'history',
    usage: '[COUNT]',
    help: 'show earlier lines of this room',
    action: (count, _, room) => inRoom(room, (name) => askHistory('history', name, count)),
    json: jsonForm('history', { room: 'text?', before: 'count?', limit: 'count?' }, (fields, room) =>
      ask({ type: 'history', room, ...pageOf(fields, MAX_HISTORY) }),
    ),
  },
  {
    name: 'search',
    usage: 'TEXT',
    help: 'find the latest lines of this room that contain a text; -all TEXT: those of all your rooms',
    action: (text, _, room) => {
      const [, inAll] = /^-all\s+(.+)$/s.exec(text) ?? [];
      if (inAll !== undefined) return window({ type: 'search-all', text: inAll });
      return inRoom(room, (name) => ask({ type: 'search', room: name, text, before: 0, limit: DEFAULT_FOUND }));
    },
    json: jsonForm(
      'search',
      { text: 'text', room: 'text?', before: 'count?', limit: 'count?' },
      ({ text, ...fields }, room) => ask({ type: 'search', room, text, ...pageOf(fields, DEFAULT_FOUND) }),
    ),
  },

  // ---- What the log and its servers know

  {
    name: 'why',
    usage: '[POSITION|#INDEX]',
    help: 'show how the servers agreed on a line: this one, the one that /goto found, or the last one',
    action: (place, _, room) => askWhy(place, room),
    json: jsonForm('why', { room: 'text?', index: 'count?', position: 'count?' }, ({ index = 0, position = 0 }, room) =>
      ask({ type: 'why', room, index, position }),
    ),
  },
  {
    name: 'status',
    usage: '',
    help: 'show how the servers are, and how many may fail',
    action: () => ask({ type: 'cluster' }),
    json: jsonForm('cluster', {}, () => ask({ type: 'cluster' })),
  },
  {
    name: 'retry',
    usage: '[all|NUMBER]',
    ...onlyInWindow('post again what an error names'),
    help: 'post again what failed here: the last one, all, or the NUMBER-th from the end',
    action: (which) => ({ type: 'retry', which }),
  },
  {
    name: 'cancel',
    usage: '[all|NUMBER]',
    ...onlyInWindow('each line is posted as soon as it is read'),
    help: 'take back what was not sent yet: the last one, all, or the NUMBER-th from the end',
    action: (which) => ({ type: 'cancel', which }),
  },

  // ---- Devices and nicks, and what operators may do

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
  {
    name: 'invite',
    usage: 'NICK',
    help: 'invite somebody into this room',
    action: (nick, _, room) =>
      ofRoom('place for a third', room, (name) => post({ type: 'ask-in', room: name, nick: bareNick(nick) })),
    json: jsonForm('invite', { room: 'text', nick: 'text' }, ({ room, nick }) => post({ type: 'ask-in', room, nick })),
  },
  {
    name: 'invited',
    usage: '',
    help: 'list who may join this private room and is not in it; /kick withdraws an invitation',
    action: (_, __, room) => ofRoom('invitations', room, (name) => ask({ type: 'query', what: 'invited', name })),
  },
  {
    name: 'rules',
    usage: '',
    help: 'show which of these rules this room has: invite-only, free-topic, moderated',
    action: (_, __, room) => ofRoom('rules', room, (name) => ask({ type: 'query', what: 'rules', name })),
  },
  ofRule('private', 'invite-only', 'hide this room from everybody who was not invited, or open it again'),
  ofRule('freetopic', 'free-topic', 'let everybody here set the topic, or only operators of this room'),
  ofRule('moderated', 'moderated', 'let only operators of this room post, and those whom they /voice'),
  ofRoomOperators('voice', 'let-speak', true, 'let somebody post here while the room is moderated'),
  ofRoomOperators('devoice', 'let-speak', false, 'take that back'),
  ofRoomOperators('op', 'appoint', true, 'make somebody an operator of this room, as whoever created it is'),
  ofRoomOperators('deop', 'appoint', false, 'take that back'),
  ofRoomOperators('quiet', 'silence', true, 'stop somebody from posting in this room'),
  ofRoomOperators('unquiet', 'silence', false, 'let them post here again'),
  {
    name: 'kick',
    usage: 'NICK [WHY]',
    help: 'remove somebody from this room, if you are an operator of it',
    action: (who, text, room) => inRoom(room, (name) => post({ type: 'kick', room: name, who: bareNick(who), text })),
  },
  ruling('ban', 'rule', 'ban', 'keep somebody out of the cluster'),
  ruling('unban', 'pardon', 'ban', 'let somebody in again'),
  ruling('mute', 'rule', 'mute', 'stop somebody from posting'),
  ruling('unmute', 'pardon', 'mute', 'let somebody post again'),
  ruling('admit', 'rule', 'admit', 'add somebody to the list of those who may come in'),
  ruling('expel', 'rule', 'expel', 'remove somebody from that list'),
  {
    name: 'access',
    usage: 'open|listed',
    operators: true,
    help: 'let in everybody, or only those on the list',
    action: (mode) =>
      mode === 'open' || mode === 'listed' ? post({ type: 'access', mode }) : needs('access', 'open or listed'),
  },
  {
    name: 'strip',
    usage: 'NICK [WHY]',
    operators: true,
    help: 'take a nick away from its owner',
    action: (nick, text) => post({ type: 'strip', nick: bareNick(nick), text }),
  },
  closing('shut', 'close a room: everybody leaves, and nobody can join'),
  closing('reopen', 'open a closed room again'),
  {
    name: 'slow',
    usage: '10s|5m|1h|off',
    operators: true,
    help: 'allow each person one post in this time in this room',
    action: (time, _, room) => {
      const seconds = parseSeconds(time);
      if (seconds === undefined) return needs('slow', '10s, 5m, 1h, at most 24h, or off');
      return inRoom(room, (name) => post({ type: 'slow', room: name, pauseMs: seconds * 1000 }));
    },
  },
  {
    name: 'rulings',
    usage: '',
    operators: true,
    help: 'list who is let in, banned and muted',
    action: () => ask({ type: 'query', what: 'rulings', name: '' }),
  },
  {
    name: 'audit',
    usage: '[COUNT]',
    operators: true,
    help: 'show what operators did',
    action: (count) => askHistory('audit', AUDIT_ROOM, count),
  },

  // ---- The window itself

  {
    name: 'set',
    usage: '[KEY [VALUE]]',
    ...NO_SETTINGS,
    help: 'show your settings or change one; - restores the default',
    action: (key, value) => window({ type: 'set', key, value }),
  },
  {
    name: 'theme',
    usage: '[dark|light|16|none]',
    ...NO_SETTINGS,
    help: 'set the colour theme',
    action: (value) => window({ type: 'set', key: 'theme', value }),
  },
  {
    name: 'ignore',
    usage: '[NICK]',
    ...NOT_FOR_SCRIPTS,
    help: "hide somebody's lines; without a nick: list whom you ignore",
    action: (nick) => window({ type: 'ignore', nick: bareNick(nick) }),
  },
  {
    name: 'unignore',
    usage: 'NICK',
    ...NOT_FOR_SCRIPTS,
    help: 'show them again',
    action: (nick) => window({ type: 'unignore', nick: bareNick(nick) }),
  },
  {
    name: 'clear',
    usage: '',
    ...onlyInWindow('your terminal clears itself, mostly with Ctrl-L'),
    help: 'clear the screen; PgUp brings the lines back',
    action: () => window({ type: 'clear' }),
  },
  {
    name: 'goto',
    usage: 'PLACE',
    ...onlyInWindow('use /history and /search, or synod history for any part of a room'),
    help: 'go to a position (1042), a line (#12), 14:05, yesterday, 2026-11-24 14:05, or a synod:// link',
    action: (place) => window({ type: 'goto', place }),
  },
  {
    name: 'open',
    usage: '[NUMBER]',
    ...onlyInWindow('your terminal opens links'),
    help: 'open the last link of this room in the browser, or the NUMBER-th from the end',
    action: (back) => {
      return /^([1-9]\d{0,3})?$/.test(back)
        ? window({ type: 'open', back: Number(back || 1) })
        : needs('open', 'a number');
    },
  },
  {
    name: 'since',
    usage: '',
    ...onlyInWindow('/history shows the last lines'),
    help: 'go to the first line that you have not read',
    action: () => window({ type: 'since' }),
  },
  {
    name: 'help',
    usage: '[COMMAND|operators]',
    help: 'show this list, one command, or the commands for operators',
    action: (rest) => {
      const about = rest.replace(/^\//, '').toLowerCase();
      return about === '' || about === OPERATORS || findCommand(about) ? { type: 'help', about } : unknown(about);
    },
  },
  {
    name: 'quit',
    usage: '[TEXT]',
    help: 'leave the window; you stay in your rooms',
    action: () => ({ type: 'quit' }),
    json: jsonForm('quit', { text: 'text?' }, () => ({ type: 'quit' })),
  },
];

/** The topic of `/help` about the commands for operators. No command has this name. */
export const OPERATORS = 'operators';

/** Other names of commands: short ones, and those that people know from other chats. */
const ALIASES: Readonly<Record<string, string>> = {
  j: 'join',
  part: 'leave',
  close: 'leave',
  q: 'query',
  w: 'whois',
  list: 'rooms',
  who: 'names',
  lastlog: 'search',
  exit: 'quit',
};

/** The command's own name. @param name a name of it, or any other word, which is returned as it is */
export function ownName(name: string): string {
  return (Object.hasOwn(ALIASES, name) && ALIASES[name]) || name;
}

/** @param name its own name or another one */
export function findCommand(name: string): CommandEntry | undefined {
  return COMMANDS.find((command) => command.name === ownName(name));
}

/** What the command does, and which other names it has. */
export function helpOf({ name, help }: CommandEntry): string {
  const others = Object.keys(ALIASES).filter((alias) => ALIASES[alias] === name);
  return others.length === 0 ? help : `${help}; also ${others.map((alias) => `/${alias}`).join(', ')}`;
}

// ---- Commands of one kind ---------------------------------------------------------------------------------------

function ruling(name: string, type: 'rule' | 'pardon', kind: RulingKind, help: string): CommandEntry {
  return {
    name,
    usage: 'WHO [WHY]',
    operators: true,
    help,
    action: (who, text) => post({ type, ruling: kind, who: bareNick(who), text }),
  };
}

function closing(type: Extract<OperatorCommand['type'], 'shut' | 'reopen'>, help: string): CommandEntry {
  return {
    name: type,
    usage: 'ROOM [WHY]',
    operators: true,
    help,
    action: (room, text) => post({ type, room: bareRoom(room), text }),
  };
}

function onlyInWindow(instead: string): Pick<CommandEntry, 'missing'> {
  return { missing: { in: ['plain', 'json'], instead } };
}

// ---- Actions ----------------------------------------------------------------------------------------------------

/** Posts a text in a room or, for `@nick`, to one person. */
export function say(room: string, text: string, kind: LineKind): Action {
  if (isConversation(room)) return post({ type: 'direct', nick: room.slice(1), text, kind });
  return inRoom(room, (name) => post({ type: 'say', room: name, text, kind }));
}

/** @param text '' removes the topic */
function setTopic(room: string, text: string): Action {
  return ofRoom('topic', room, (name) => post({ type: 'topic', room: name, text }));
}

/** @param limits the limits as they are typed: `30d, 10MB` */
function setRetention(room: string, limits: string): Action {
  const retention = parseRetention(limits);
  if (!retention) return needs('retain', '30d (or h, m), 1000 lines, 10MB (or kB, GB), each at most once, or forever');
  return ofRoom('retention', room, (name) => post({ type: 'retain', room: name, ...retention, confirmed: true }));
}

export function post(command: Command): Action {
  return { type: 'command', command };
}

export function ask(question: Question): Action {
  return { type: 'ask', question };
}

export function unknown(name: string): Action {
  return problem(`there is no command /${name.slice(0, 32)}; /help lists all`);
}

export function problem(message: string): Action {
  return { type: 'problem', message };
}

export function needs(name: string, usage: string): Action {
  return problem(`/${name} needs ${usage}`);
}

function window(command: WindowCommand): Action {
  return { type: 'window', command };
}

function askHistory(name: string, room: string, typed: string): Action {
  const limit = typed === '' ? DEFAULT_HISTORY : Number(typed);
  const isCount = Number.isInteger(limit) && limit >= 1 && limit <= MAX_HISTORY;
  return isCount ? ask({ type: 'history', room, before: 0, limit }) : problem(`/${name} takes 1 to ${MAX_HISTORY}`);
}

/** @param place a position (`1042`), the index of a line (`#12`), or '' */
function askWhy(place: string, room: string): Action {
  const [, mark, digits] = /^(#?)([1-9]\d{0,14})$/.exec(place) ?? [];
  if (place !== '' && digits === undefined)
    return problem('/why takes a position, as 1042, or the index of a line, as #12');
  const number = Number(digits ?? 0);
  const [index, position] = mark === '#' ? [number, 0] : [0, number];
  return inRoom(room, (name) => ask({ type: 'why', room: name, index, position }));
}

/** @param lines how many lines to ask for if `limit` is missing */
function pageOf({ before = 0, limit }: FieldsOf<{ before: 'count?'; limit: 'count?' }>, lines: number) {
  return { before, limit: Math.min(Math.max(1, limit ?? lines), MAX_HISTORY) };
}

function inRoom(room: string, action: (room: string) => Action): Action {
  return room === '' ? problem(JOIN_FIRST) : action(bareRoom(room));
}

/** @param what the thing that a room has and a conversation has not */
function ofRoom(what: string, room: string, action: (room: string) => Action): Action {
  return isConversation(room) ? problem(`a conversation of two has no ${what}`) : inRoom(room, action);
}

/** A nick without the `@` that people may write before it. */
function bareNick(nick: string): string {
  return nick.replace(/^@/, '');
}

/** A room without the `#` that people may write before it. */
function bareRoom(room: string): string {
  return room.startsWith('#') ? room.slice(1) : room;
}

// ---- Durations and amounts --------------------------------------------------------------------------------------

/** A command about somebody in this room, for its operators. */
function ofRoomOperators(
  name: string,
  type: 'appoint' | 'silence' | 'let-speak',
  on: boolean,
  help: string,
): CommandEntry {
  const action = (who: string, _: string, room: string) =>
    inRoom(room, (place) => post({ type, room: place, who: bareNick(who), on }));
  return { name, usage: 'NICK', help, action };
}

/** A command that turns a rule of this room on or off. */
function ofRule(name: string, rule: RoomRule, help: string): CommandEntry {
  const action = (on: string, _: string, room: string) => {
    if (on !== 'on' && on !== 'off') return needs(name, 'on or off');
    return ofRoom('rules', room, (place) => post({ type: 'set-rule', room: place, rule, on: on === 'on' }));
  };
  return { name, usage: 'on|off', help, action };
}

/** `/devices`, `/devices add`, `/devices remove NAME`. */
function devices(typed: string): Action {
  if (typed === '') return ask({ type: 'query', what: 'devices', name: '' });
  if (typed === 'add') return { type: 'invite' };
  const [, device] = /^remove\s+(.+?)…?$/.exec(typed) ?? [];
  return device === undefined ? problem('/devices takes add, or remove NAME') : post({ type: 'remove', device });
}

const SECONDS = { s: 1, m: 60, h: 3600 } as const;

/** `10s`, `5m`, `1h`, `off`; undefined for anything else. */
function parseSeconds(text: string): number | undefined {
  if (text === 'off') return 0;
  const [, digits, unit = 's'] = /^(\d{1,5})([smh]?)$/.exec(text) ?? [];
  const seconds = Number(digits) * SECONDS[(unit || 's') as keyof typeof SECONDS];
  return seconds * 1000 <= MAX_PAUSE_MS ? seconds : undefined;
}

type Retention = Pick<Extract<Command, { readonly type: 'retain' }>, 'ageMs' | 'count' | 'bytes'>;

const RETENTION_UNITS: Readonly<Record<string, readonly [keyof Retention, number]>> = {
  m: ['ageMs', 60_000],
  h: ['ageMs', 3_600_000],
  d: ['ageMs', 86_400_000],
  line: ['count', 1],
  lines: ['count', 1],
  kb: ['bytes', 1000],
  mb: ['bytes', 1_000_000],
  gb: ['bytes', 1_000_000_000],
};
const FOREVER: Retention = { ageMs: 0, count: 0, bytes: 0 };

/** `30d`, `1000 lines`, `10MB`, `30d, 10MB`, `forever`; undefined for anything else. */
function parseRetention(typed: string): Retention | undefined {
  const text = typed.trim().toLowerCase();
  if (text === 'forever') return FOREVER;
  if (!/^(\d+ *[a-z]+[, ]*)+$/.test(text)) return undefined;
  const retention = { ...FOREVER };
  for (const [, number, unit] of text.matchAll(/(\d+) *([a-z]+)/g)) {
    const [kind, size] = RETENTION_UNITS[unit as string] ?? [];
    const limit = Number(number) * (size ?? 0);
    if (!kind || retention[kind] > 0 || limit === 0 || !Number.isSafeInteger(limit)) return undefined;
    retention[kind] = limit;
  }
  return retention;
}
