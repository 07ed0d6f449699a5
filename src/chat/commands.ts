/**
 * What the log contains: the value of each round is a batch of entries and a time. Most entries are groups of commands, which
 * people and bots send. The type and the encoding of each command and entry follow from one description (lib/schema.ts).
 */

import {
  checked,
  count,
  countFrom,
  countTo,
  flag,
  listOf,
  type Of,
  oneOf,
  optional,
  record,
  text,
  textLike,
  textTo,
  typed,
  union,
} from '../lib/schema';
import { PERSON_KEY } from '../lib/signer';
import { BirthId, isBorn } from './birth';
import { ChatLimits, MAX_GROUP_COMMANDS, MAX_KEYS, MAX_NAME_UNITS, MAX_PAUSE_MS, MAX_TOUCH_SESSIONS } from './limits';
import { Texts, textsTo } from './text';

const ID = /^[0-9a-f]{16}$/;
/** The most servers that vote. */
const MAX_MEMBERS = 7;

/**
 * Identifies a client across reconnects: 16 hexadecimal digits, derived from its person's key and bytes that it
 * chose.
 */
export const SessionId = textLike(ID, 'a session id');
export type SessionId = string;
/** The session of events that no command caused. */
export const NO_SESSION: SessionId = '0000000000000000';

/**
 * An Ed25519 public key, 43 characters of base64url. Each device has one. That of a person's first device identifies the person
 * (people.ts).
 */
export const PersonKey = textLike(PERSON_KEY, "a person's key");
export type PersonKey = string;

/** The name of a room, nick or epoch. The chat's own limit is lower (`nameChars`). */
export const Name = textTo(MAX_NAME_UNITS);

// ---- Commands -----------------------------------------------------------------------------------------------------

/** Who may connect: everybody, or only people on the list. */
export const ACCESS_MODES = ['open', 'listed'] as const;
export const AccessMode = oneOf(ACCESS_MODES);
export type AccessMode = Of<typeof AccessMode>;

/**
 * What operators can decide about a person. `ban`: cannot connect; `mute`: cannot post; `admit` and `expel`: on the
 * list or off it, whatever the configuration says.
 */
export const RULING_KINDS = ['ban', 'mute', 'admit', 'expel'] as const;
export const RulingKind = oneOf(RULING_KINDS);
export type RulingKind = Of<typeof RulingKind>;

/** How a line is meant: `action` is posted with `/me`; nobody, and no bot, answers a `notice` by itself. */
export const LineKind = oneOf(['message', 'action', 'notice']);
export type LineKind = Of<typeof LineKind>;

/**
 * What can be turned on in a room. `invite-only`: only people who were invited can join, and others see neither the room nor what
 * is said there. `free-topic`: everybody in it may set the topic, not only operators. `moderated`: only operators and speakers
 * may post.
 */
export const ROOM_RULES = ['invite-only', 'free-topic', 'moderated'] as const;
export const RoomRule = oneOf(ROOM_RULES);
export type RoomRule = Of<typeof RoomRule>;

/** Lines for one room. Counts as one command for each text. */
const Lines = typed('lines', { room: text, texts: textsTo(MAX_GROUP_COMMANDS), kind: LineKind });
export type Lines = Of<typeof Lines>;

/**
 * Only for operators of the cluster; the audit room records each. `who`: the person's key or nick. `text`: the reason. Operators of
 * a room may `kick` there as well.
 */
const OPERATOR_COMMANDS = [
  /** Removes somebody from a room, or withdraws their invitation. The person may join again, unless it is invite-only. */
  typed('kick', { room: text, who: text, text }),
  typed('rule', { ruling: RulingKind, who: text, text }),
  /** Undoes a ruling. */
  typed('pardon', { ruling: RulingKind, who: text, text }),
  /** Closes a room: everybody has to leave, and nobody can join. */
  typed('shut', { room: text, text }),
  typed('reopen', { room: text, text }),
  /** Slow mode: each person can post once every `pauseMs`; 0: without a limit. */
  typed('slow', { room: text, pauseMs: countTo(MAX_PAUSE_MS) }),
  typed('access', { mode: AccessMode }),
  /** Takes a nick from its owner. */
  typed('strip', { nick: text, text }),
] as const;
export type OperatorCommand = Of<(typeof OPERATOR_COMMANDS)[number]>;

/** A command in a group. Add new ones at the end. */
export const GroupCommand = union(
  Lines,
  typed('direct', { nick: text, text, kind: LineKind }),
  typed('join', { room: text }),
  typed('leave', { room: text, text }),
  typed('topic', { room: text, text }),
  typed('nick', { nick: text }),
  /** With an empty text the person is back. */
  typed('away', { text }),
  /** Ends the session. The person stays in their rooms. */
  typed('close', {}),
  /**
   * Sets how much of a room is kept (see retention.ts); 0: no such limit. Only operators may lower a limit. If
   * lines would be deleted, the command is refused without `confirmed`, and the refusal says how many.
   */
  typed('retain', { room: text, ageMs: count, count, bytes: count, confirmed: flag }),
  /** Releases a nick that the person owns: anybody can take it then. */
  typed('release', { nick: text }),
  /** Offers a nick that the person owns to somebody else, who owns it after taking it with `nick`. `to`: a key or a nick. */
  typed('give', { nick: text, to: text }),
  /** Says how far the person has read in a room or conversation (`@nick`). Others do not see it. */
  typed('read', { room: text, index: count }),
  /** Lets one more device of the person in, for some minutes. `code`: a hash of the code that this device has to know. */
  typed('invite', { code: text }),
  /** Removes a device of the person, by its name or the beginning of its key. */
  typed('remove', { device: text }),
  /** Names an operator of a room (room-rules.ts), or takes that back. `who`: a nick or a key. */
  typed('appoint', { room: text, who: text, on: flag }),
  /** Mutes somebody in one room, or lets them speak there again. */
  typed('silence', { room: text, who: text, on: flag }),
  ...OPERATOR_COMMANDS,
  /** Invites somebody into a room. They read it in their conversation with whoever invites them. */
  typed('ask-in', { room: text, nick: text }),
  /** Lets somebody post in a room while it is moderated, or takes that back. */
  typed('let-speak', { room: text, who: text, on: flag }),
  /** Turns a rule of a room on or off. */
  typed('set-rule', { room: text, rule: RoomRule, on: flag }),
  /** Tags of an IRC client, as it writes them: for the next line of this session (`next`), or by themselves. `room` may be `@nick`. */
  typed('tags', { room: text, text, next: flag }),
  /** A guest leaves for good, and their nick is free. For everybody else this is `close`. */
  typed('depart', { text }),
  /** Makes a person for whoever knows the code, of which this is the hash. It lets one device in, or any number for a day. */
  typed('invite-person', { nick: text, code: Name, forDay: flag }),
  /** Takes that back. If the code was never used, the nick is free again. */
  typed('uninvite', { nick: text }),
);
export type GroupCommand = Of<typeof GroupCommand>;

/** What a person or a bot asks for. Its place in a group gives it a sequence number within its session. */
export type Command =
  | { readonly type: 'say'; readonly room: string; readonly text: string; readonly kind: LineKind }
  | Exclude<GroupCommand, Lines>;

export type CommandOf<Type extends Command['type']> = Extract<Command, { readonly type: Type }>;

/** How many sequence numbers a command of a group takes. */
export function countOf(command: GroupCommand): number {
  return command.type === 'lines' ? command.texts.count : 1;
}

/** How many sequence numbers all commands of a group take. */
export function countOfAll(commands: readonly GroupCommand[]): number {
  return commands.reduce((sum, command) => sum + countOf(command), 0);
}

/** Turns commands into those of a group: consecutive lines for one room become one command. */
export function toGroupCommands(commands: readonly Command[]): readonly GroupCommand[] {
  const together: GroupCommand[] = [];
  let texts: string[] = [];
  commands.forEach((command, at) => {
    if (command.type !== 'say') {
      together.push(command);
      return;
    }
    const { room, text: line, kind } = command;
    texts.push(line);
    const next = commands[at + 1];
    if (next?.type === 'say' && next.room === room && next.kind === kind) return;
    together.push({ type: 'lines', room, texts: Texts.of(texts), kind });
    texts = [];
  });
  return together;
}

// ---- Entries of the log -------------------------------------------------------------------------------------------

/** Commands of one session with consecutive sequence numbers. The client encodes them, and every log has the same bytes. */
export const Group = checked(
  typed('group', {
    session: SessionId,
    /** The sequence of the first command, or of its first text. Sequences of a session start at 1. */
    firstSeq: countFrom(1, Number.MAX_SAFE_INTEGER - MAX_GROUP_COMMANDS),
    /** The client has the outcomes up to this sequence, so servers can drop them. Below `firstSeq`. */
    settled: count,
    commands: listOf(GroupCommand, MAX_GROUP_COMMANDS),
  }),
  ({ firstSeq, settled, commands }) => {
    const size = countOfAll(commands);
    return size > 0 && size <= MAX_GROUP_COMMANDS && settled < firstSeq;
  },
  `no command, more than ${MAX_GROUP_COMMANDS}, or settled before it was sent`,
);
export type Group = Of<typeof Group>;

/** The first value of a new cluster. Its random id distinguishes this log from all others. */
const Birth = typed('birth', {
  id: checked(BirthId, isBorn, 'a birth id that is not complete'),
  /** The restored folders that begin the log, as their tickets call them. */
  disks: optional(listOf(textLike(ID, 'the name of a folder'), MAX_MEMBERS)),
});

export const AccessRules = record({
  mode: AccessMode,
  /** May use the operator commands, and may always connect. */
  operators: listOf(PersonKey, MAX_KEYS),
  /** May connect when the cluster is not open. */
  listed: listOf(PersonKey, MAX_KEYS),
  /** May connect, and have no limit for posts, sessions and nicks. */
  unlimited: listOf(PersonKey, MAX_KEYS),
  /** Whether guests may connect, even if others have to be on the list. */
  guests: flag,
});
export type AccessRules = Of<typeof AccessRules>;

/** What a client has seen of the log, for comparison when it reconnects (epochs.ts). */
const seen = {
  /** The last position; 0 for none. */
  position: count,
  /** The epoch of that position; '' if the client does not know it. */
  epoch: Name,
  /** The client knows that all its commands up to this sequence are in the log. */
  settled: count,
};
export type Seen = Of<typeof Seen>;
const Seen = record(seen);

/**
 * Opens or resumes a session when a client attaches to a server. This is in the log, so all servers know who serves
 * it.
 */
const Open = typed('open', {
  session: SessionId,
  /** The device's key. The client has proved that it owns it. */
  key: PersonKey,
  /** What the device calls itself. */
  device: Name,
  /** The hash of the code with which a new device joins its person; '' for none. */
  code: text,
  /** For a new person. */
  nick: Name,
  /** Whether the person must have this nick: whoever has another one is refused. */
  named: flag,
  /** Whether a new person is only a guest, and forgotten soon after leaving. */
  guest: flag,
  /** The server that serves the session from now on. */
  server: count,
  /** Different for each attachment of a session. The first 8 characters identify the server process. */
  attachment: text,
  /** Whether the session must exist already: it is refused if it has ended, instead of opened as a new one. */
  resume: flag,
  ...seen,
});
export type Open = Of<typeof Open>;

/** A server confirms that these sessions are still attached to it. */
const Touch = typed('touch', { server: count, sessions: listOf(SessionId, MAX_TOUCH_SESSIONS) });
export type Touch = Of<typeof Touch>;

/** A server reports that a client has disconnected without closing its session. */
const Detach = typed('detach', { session: SessionId, attachment: text });
export type Detach = Of<typeof Detach>;

const Unique = textLike(/^[0-9a-f]{16}$/, '16 hexadecimal digits');
export const Ticket = record({ id: countFrom(1, 65_535), disk: Unique, process: Unique });

/** Who votes from the next round on. paxos/members.ts explains the fields. */
export const MemberChange = checked(
  record({ generation: countFrom(1, 65_535), tickets: listOf(Ticket, MAX_MEMBERS) }),
  ({ tickets }) => tickets.length % 2 === 1 && tickets.every(({ id }, at) => id > (tickets[at - 1]?.id ?? 0)),
  'not an odd number of ascending ids',
);
export type MemberChange = Of<typeof MemberChange>;

/** One entry of a batch. Add new ones at the end. */
export const Entry = union(
  Group,
  Birth,
  Open,
  Touch,
  Detach,
  /**
   * Housekeeping: marks silent sessions as offline, ends those that were offline too long, forgets guests and unused
   * invitations, and deletes what rooms need not keep. It is in the log so that all servers do it at the same place, by the log's
   * time.
   */
  typed('sweep', {}),
  /** Sets the limits from here on. The leader proposes those of its configuration. */
  typed('limits', { limits: ChatLimits }),
  /** Sets who may do what, from the leader's configuration. */
  typed('access', { rules: AccessRules }),
  /** Switches on what is new in a version of the protocol. All members speak it. */
  typed('version', { version: count }),
  typed('members', { change: MemberChange }),
);
export type Entry = Of<typeof Entry>;

/** The log's time, in milliseconds. */
export interface LogTime {
  /** Since the epoch, by most servers' clocks. Dates the lines. Goes back if those clocks are put back. */
  readonly time: number;
  /**
   * The log's steady clock, which measures all durations. It starts at `time`, never goes back, and is not affected
   * by wrong clocks.
   */
  readonly steady: number;
}

/** The value of a round. A no-op has no entries. */
export interface Batch extends LogTime {
  readonly entries: readonly Entry[];
}
