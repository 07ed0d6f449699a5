/**
 * What the log contains: the value of each round is a batch of entries and a time. Most entries are groups of commands, which
 * people and bots send. Each command is described by its feature (features/).
 */

import {
  checked,
  count,
  countFrom,
  flag,
  listOf,
  numberedUnion,
  type Of,
  oneOf,
  optional,
  type Schema,
  type TypedSchema,
  text,
  textLike,
  typed,
  union,
} from '../lib/schema';
import { AccessRules } from './access';
import { MAX_MEMBERS, MemberChange } from './cluster';
import { seen } from './epochs';
import { CheckedMessage } from './events';
import { describeAdvance, describeOnce } from './exactly-once';
import { numbered } from './feature';
import { FEATURES } from './features';
import { Expire } from './features/locks';
import { type Messages, Say } from './features/messages';
import { Rescue } from './features/people';
import { Active } from './features/push';
import { Piece } from './features/uploads';
import { ID, Name, PersonKey, SessionId } from './ids';
import { ChatLimits, MAX_GROUP_COMMANDS, MAX_TOUCH_SESSIONS } from './limits';
import { BirthId, isBorn } from './log-id';
import { Texts } from './text';

// ---- Commands -----------------------------------------------------------------------------------------------------

/** The commands of all features, by their numbers on the wire. */
const OF_FEATURES = numbered(FEATURES.map(({ commands }): readonly FeatureCommand[] => commands));
type FeatureCommand = (typeof FEATURES)[number]['commands'][number];

/** A command of a feature, with a `say` for each line. */
export type PlainCommand = Of<typeof Say> | Exclude<Of<FeatureCommand>, Messages>;
/** What a consumer can answer with. None of these causes more than one event. */
export const ANSWERS = ['say', 'direct', 'react', 'edit', 'delete', 'topic'] as const;
export type AnswerCommand = Extract<PlainCommand, { readonly type: (typeof ANSWERS)[number] }>;

function withSay<One extends TypedSchema<{ readonly type: string }>>(
  commands: ReadonlyMap<number, One>,
  isWanted: (type: string) => boolean,
): Schema<unknown> {
  const all = Array.from(commands, ([number, one]) => [number, one.type === 'messages' ? Say : one] as const);
  return numberedUnion(new Map(all.filter(([, { type }]) => isWanted(type))));
}

const Once = describeOnce(
  withSay(OF_FEATURES, (type) => type !== 'close' && type !== 'depart') as Schema<PlainCommand>,
);
const Advance = describeAdvance(
  withSay(OF_FEATURES, (type) => ANSWERS.some((one) => one === type)) as Schema<AnswerCommand>,
);
/** The commands that carry others are those of no feature, and have the numbers from here on. */
const CARRIERS_FROM = 10_000;
const COMMANDS = new Map<number, FeatureCommand | typeof Once | typeof Advance>([
  ...OF_FEATURES,
  [CARRIERS_FROM, Once],
  [CARRIERS_FROM + 1, Advance],
]);

/** A command in a group. */
export const GroupCommand = numberedUnion(COMMANDS);
export type GroupCommand = Of<typeof GroupCommand>;

/** What a person or a bot asks for. Its place in a group gives it a sequence number within its session. */
export type Command = Of<typeof Say> | Exclude<GroupCommand, Messages>;
/** As on the wire, but with a `say` for each line. */
export const Command = withSay(COMMANDS, () => true) as Schema<Command>;

export type CommandOf<Type extends Command['type']> = Extract<Command, { readonly type: Type }>;

/** The commands that programs send as they are. */
export type PublicCommand = Extract<FeatureCommand, { readonly isPublic: true }>;
export const PUBLIC_COMMANDS = GroupCommand.members.filter((one): one is PublicCommand => one.isPublic);

/** The commands that this one carries, or else itself. */
export function carriedBy<One extends Command | GroupCommand>(
  command: One,
): readonly (Exclude<One, { readonly type: 'once' | 'advance' }> | PlainCommand)[] {
  if (command.type === 'once') return [command.command];
  return command.type === 'advance' ? command.answers : [command as never];
}

/** Whether a command was refused only because it lacks `confirmed`. The message then says what it would do. */
export function asksForConfirmation(code: string): boolean {
  return code === 'deletes-messages' || code === 'needs-confirmation';
}

/** How many sequence numbers a command of a group takes. */
export function countOf(command: GroupCommand): number {
  return command.type === 'messages' ? command.texts.count : 1;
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
    const { room, text: messageText, kind, tags, target } = command;
    texts.push(messageText);
    const next = commands[at + 1];
    const isSame = next?.type === 'say' && next.room === room && next.kind === kind;
    if (isSame && (tags ?? target ?? next.tags ?? next.target) === undefined) return;
    together.push({ type: 'messages', room, texts: Texts.of(texts), kind, tags, target });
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

const ABOUT_MESSAGE = new Set<string>(GroupCommand.members.flatMap((one) => ('isAboutMessage' in one ? [one.type] : [])));

/** The lines of which the commands of a group need to know who wrote them. */
export function messagesAskedBy({ commands }: Group): readonly { readonly room: string; readonly index: number }[] {
  return commands.flatMap(carriedBy).flatMap((one) => (ABOUT_MESSAGE.has(one.type) && 'index' in one ? [one] : []));
}

const SINCE = new Map<string, number | undefined>(
  GroupCommand.members.map((one) => [one.type, 'since' in one ? one.since : undefined]),
);

/** The protocol version that the log must have switched on for this group; 0 for any. */
export function versionNeededBy({ commands }: Group): number {
  return commands.flatMap(carriedBy).reduce((needed, { type }) => Math.max(needed, SINCE.get(type) ?? 0), 0);
}

/** The first value of a new cluster. Its random id distinguishes this log from all others. */
const Birth = typed('birth', {
  id: checked(BirthId, isBorn, 'a birth id that is not complete'),
  /** The restored folders that begin the log, as their tickets call them. */
  disks: optional(listOf(textLike(ID, 'the name of a folder'), MAX_MEMBERS)),
  /** Who may come in, so that this holds from the first session on. */
  access: optional(AccessRules),
});

/**
 * A session that is no chat, and what it makes of a device that the log does not know.
 * - `reading`: nobody. It may only read.
 * - `command`: the same, unless it is the device of the first operator.
 * - `passer-by`: a guest, even in an open cluster without other guests: whoever has the key file could be a member there.
 */
export const Visit = oneOf(['reading', 'command', 'passer-by']);
export type Visit = Of<typeof Visit>;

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
  visit: optional(Visit),
});
export type Open = Of<typeof Open>;

/** A server says that these sessions are attached to it, though the log has them as offline. */
const Touch = typed('touch', { server: count, sessions: listOf(SessionId, MAX_TOUCH_SESSIONS) });
export type Touch = Of<typeof Touch>;

/** A client has disconnected without closing its session, or its server is gone. */
const Detach = typed('detach', { session: SessionId, attachment: text });
export type Detach = Of<typeof Detach>;

/** One entry of a batch. Add new ones at the end. */
export const Entry = union(
  Group,
  Birth,
  Open,
  Touch,
  Detach,
  /**
   * Housekeeping: ends sessions that were offline too long, forgets guests and unused
   * invitations, and deletes what rooms need not keep. It is in the log so that all servers do it at the same place, by the log's
   * time.
   */
  typed('sweep', {}),
  /** Sets the limits from here on. The leader proposes those of its configuration. */
  typed('limits', { limits: ChatLimits }),
  /** Sets who may come in, from the leader's configuration. */
  typed('access', { rules: AccessRules }),
  /** Switches on what is new in a version of the protocol. All members speak it. */
  typed('version', { version: count }),
  typed('members', { change: MemberChange }),
  /** It counts only while the audit room has so many lines. It adds one there, so a late copy does nothing. */
  typed('rescue', { rescue: Rescue, audited: count }),
  /** A group, and the lines that its commands are about, as its server has found them after the erasure at round `erasedAt`. No client can send this. */
  typed('checked', { group: Group, messages: listOf(CheckedMessage, MAX_GROUP_COMMANDS), erasedAt: count }),
  /** After this round every server erases all that was deleted so far (erasure.ts). */
  typed('erase', {}),
  Piece,
  Expire,
  Active,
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
