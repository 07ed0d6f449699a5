/** `synod chat`: opens a window if there is a terminal for it, and reads and writes lines if there is none. */

import { hostname } from 'node:os';
import path from 'node:path';
import { badNick, badRoom, DEFAULT_ROOM, fold, nickName, roomName } from '../../chat/names';
import { parseLink } from '../../client/commands/place';
import { jsonFormat, plainFormat } from '../../client/headless/formats';
import { type HeadlessOptions, runHeadless } from '../../client/headless/headless';
import type { ConnectOptions } from '../../client/session/client';
import type { SavedSession } from '../../client/session/saved-session';
import {
  DRAFTS_FILE,
  OUTBOX_FILE,
  openWindowFile,
  ownerOf,
  stateFolder,
  TOUCH_MS,
} from '../../client/terminal/window-files';
import { type Invitation, joinedKeyFile, parseInvitation } from '../../config/keys/invitation-link';
import { type KeyFile, writeKeyFile } from '../../config/keys/key-file';
import type { Limits } from '../../config/limits';
import { DEFAULT_PREFERENCES, type Preferences } from '../../config/preferences';
import {
  changePreference,
  preferencesFile,
  type ReadPreferences,
  readPreferences,
} from '../../config/preferences-file';
import { makeFolder } from '../../lib/directories';
import { EXIT, ExitError } from '../../lib/exit';
import { shellWord } from '../../lib/format';
import { writeError } from '../../lib/log';
import { freshRandom, thisMachine } from '../../lib/machine';
import { keyText } from '../../lib/signer';
import { fileProblem } from '../../lib/system-errors';
import { INSECURE } from '../../protocol/transport/security';
import { createZeroMqTransport } from '../../protocol/transport/zeromq';
import { tell } from '../context';
import { INSECURE_WARNING } from '../security';
import { defaultNicks, type IdentityFlags, keyForFiles, signersFor } from './identity';
import { chatTargetOf, joinedKey, type TargetFlags } from './target';

export interface ChatFlags extends TargetFlags, IdentityFlags {
  readonly nick?: string;
  /** The first one is shown, and gets what is typed. */
  readonly room?: readonly string[];
  /** An invitation, or a place at which the window opens, like /goto. */
  readonly link?: string | undefined;
  /** The code with which this device joins its person. */
  readonly join?: string;
  /** With a key that is thrown away. */
  readonly guest?: boolean;
  readonly plain?: boolean;
  readonly json?: boolean;
  /** Lines that begin with a slash are commands, even if they do not come from a terminal. */
  readonly commands?: boolean;
  readonly stay?: boolean;
  readonly history?: number;
  readonly timeout?: number;
  readonly connectTimeout?: number;
}

/** The checked flags. */
interface ChatSettings {
  readonly mode: 'window' | 'plain' | 'json';
  readonly room: string;
  readonly otherRooms: readonly string[];
  /** Whether nobody asked for the room. */
  readonly isDefaultRoom: boolean;
  readonly link: string | undefined;
  readonly nick: string;
  /** Nicks to try if somebody else has the nick: alice-2, alice-3, … */
  readonly spareNicks: readonly string[];
}

const DEFAULT_TIMEOUT_S = 30;
const DEFAULT_CONNECT_TIMEOUT_S = 10;
/**
 * How many earlier lines to show when joining. None for bots: they would take them for new lines, and can ask for them.
 */
const DEFAULT_HISTORY = { window: 100, plain: 20, json: 0 };
const NO_PREFERENCES: ReadPreferences = { preferences: DEFAULT_PREFERENCES, problems: [] };
const NICK_ADVICE =
  '; choose another with --nick. If it is yours on another device, /devices add there lets this one in';
const HELP = 'F1 or /help: commands and keys';

/** How another command opens a chat. */
export interface ChatContext {
  /** The first lines of the window. */
  readonly greeting: readonly string[];
  /** Whether the cluster starts and ends with the chat. Then nothing is saved for the next time. */
  readonly isTemporary: boolean;
}

/** @returns the exit status */
export async function chat(
  given: ChatFlags,
  context: ChatContext = { greeting: [], isTemporary: false },
): Promise<number> {
  const { greeting } = context;
  const invitation = invitationIn(given);
  const flags = invitation ? withInvitation(given, invitation) : given;
  const { endpoints, cluster, limits, security, wayIn, byToken } = chatTargetOf(flags, invitation?.key);
  const isTemporary = context.isTemporary || flags.guest === true || byToken !== undefined;
  // Files are named after the first one, so they stay when balancers are added.
  const [endpoint = ''] = endpoints;
  const signers = byToken ?? signersFor(flags, flags.nick ?? '');
  const { signer } = signers;
  const file = preferencesFile();
  const { preferences, problems } = isForPeople(flags) ? readPreferences(file) : NO_PREFERENCES;
  const { mode, nick, spareNicks, room, otherRooms, isDefaultRoom, link } = settingsOf(
    flags,
    limits,
    keyText(signer.key),
    preferences,
  );
  const transport = createZeroMqTransport({ limits: limits.transport, random: freshRandom(), security });
  const keeping: Promise<string>[] = [];
  const connect: Omit<ConnectOptions, 'onEvent'> = {
    endpoints,
    cluster,
    nick,
    spareNicks,
    nickAdvice: NICK_ADVICE,
    ...signers,
    device: hostname(),
    named: flags.nick !== undefined,
    guest: flags.guest ?? false,
    ...(flags.join !== undefined && { code: flags.join }),
    wayIn: () => wayIn,
    onFirstWelcome: () => keeping.push(keepKey(invitation?.key)),
    history: flags.history ?? preferences.history ?? DEFAULT_HISTORY[mode],
    limits: limits.client,
    transport,
    machine: thisMachine,
  };
  try {
    if (mode === 'window') {
      // The window hides what was written to standard error.
      const warnings = security === INSECURE ? [INSECURE_WARNING] : [];
      const { runWindow } = await import('../../client/terminal/window');
      const owner = ownerOf(cluster, endpoint, keyForFiles(signers, flags, flags.nick));
      // Somebody else may use the same device with another nick.
      const isOwn = ({ nick: left }: SavedSession) => flags.nick === undefined || fold(left) === fold(nick);
      const outbox = isTemporary ? undefined : openWindowFile(stateFolder(), owner, OUTBOX_FILE, isOwn);
      const drafts = isTemporary ? undefined : openWindowFile(stateFolder(), owner, DRAFTS_FILE);
      const kept = [...(outbox?.warnings ?? []), ...(drafts?.warnings ?? [])];
      const warned = [...warnings, ...kept, ...problems.map(asIgnored)];
      const stopTouching = thisMachine.timers.every(TOUCH_MS, () => {
        outbox?.touch();
        drafts?.touch();
      });
      const status = await runWindow({
        ...connect,
        ...(outbox && { outbox: { file: outbox.file, saved: outbox.found, save: outbox.save } }),
        textBytes: limits.client.textBytes,
        drafts: drafts?.found ?? [],
        keepDrafts: (now) => drafts?.save(now.length === 0 ? undefined : now) ?? '',
        room,
        otherRooms,
        isDefaultRoom,
        link,
        startsCluster: context.isTemporary,
        greeting: [...greeting, ...warned, HELP],
        preferences,
        prefer: (now, key, text) => changePreference(file, now, key, text),
      });
      stopTouching();
      return status;
    }
    for (const line of [...greeting, ...problems.map(asIgnored)]) tell(line);
    return await runHeadless({
      ...connect,
      room,
      otherRooms,
      readsAllRooms: byToken !== undefined && isDefaultRoom,
      ...(mode === 'json' ? { format: jsonFormat } : plainOptions(preferences, file)),
      input: process.stdin,
      commands: flags.commands === true || process.stdin.isTTY,
      output: process.stdout,
      complain: tell,
      stay: flags.stay ?? false,
      timeoutMs: (flags.timeout ?? DEFAULT_TIMEOUT_S) * 1000,
      connectTimeoutMs: (flags.connectTimeout ?? DEFAULT_CONNECT_TIMEOUT_S) * 1000,
    });
  } finally {
    await transport.close(100);
    for (const advice of await Promise.all(keeping)) if (advice !== '') tell(advice);
  }
}

/** The invitation that the command line has, as its argument or with --join. @throws ExitError */
function invitationIn({ link, join }: ChatFlags): Invitation | undefined {
  const given = [link, join].find((one) => /^https?:/.test(one ?? ''));
  if (given === undefined) return undefined;
  const invitation = parseInvitation(given);
  if (invitation) return invitation;
  throw new ExitError(EXIT.usage, 'the link is not a whole invitation; copy all of it');
}

function withInvitation(flags: ChatFlags, { code, nick, room }: Invitation): ChatFlags {
  const rooms = [...(flags.room ?? []), ...(room === undefined ? [] : [room])];
  return { ...(nick !== undefined && { nick }), ...flags, link: undefined, join: code, room: rooms };
}

/** Keeps the key of a link that has worked, so that the next chat needs no link. @returns what to tell; '' for nothing */
async function keepKey(key: KeyFile | undefined): Promise<string> {
  if (!key) return '';
  const file = joinedKeyFile();
  try {
    makeFolder(path.dirname(file));
    await writeKeyFile(file, key);
    return `next time: synod chat${joinedKey() ? '' : ` --key ${shellWord(file)}`}`;
  } catch (cause) {
    return `${fileProblem(file, 'cannot be written', cause)}; next time, use the link again`;
  }
}

/** The options that only --plain has. They depend on the person's preferences. */
function plainOptions(preferences: Preferences, file: string): Pick<HeadlessOptions, 'format' | 'notify' | 'highlights'> {
  let now = preferences;
  const change = (ignored: readonly string[]) => {
    const changed = changePreference(file, now, 'ignored', ignored.join(' '));
    if (!('problem' in changed)) now = changed;
    return changed;
  };
  const format = plainFormat(thisMachine.clock.wallMs(), { ignored: preferences.ignored, change });
  // Nobody hears a bell in a file or a pipe.
  const canNotify = preferences.notify !== 'off' && process.stderr.isTTY;
  const { highlights } = preferences;
  return { format, highlights, notify: canNotify ? () => writeError('\u0007') : undefined };
}

/** Whether to follow the person's preferences. A script must do the same for everybody, so --json ignores them. */
function isForPeople({ json }: ChatFlags): boolean {
  return json !== true;
}

function asIgnored(problem: string): string {
  return `${problem}; this setting is ignored`;
}

/** Checks the flags. @param key the person's public key @throws ExitError with EXIT.usage */
export function settingsOf(
  flags: ChatFlags,
  limits: Limits,
  key = '',
  preferences = DEFAULT_PREFERENCES,
): ChatSettings {
  const mode = modeOf(flags);
  const preferred = preferences.room === undefined ? undefined : roomName(preferences.room, limits.chat);
  const { link } = flags;
  const requested = link === undefined ? (flags.room ?? []) : [roomOfLink(link, flags.room, mode)];
  const [room = preferred ?? DEFAULT_ROOM, ...otherRooms] = requested.map((name) => {
    const valid = roomName(name, limits.chat);
    if (valid !== undefined) return valid;
    throw new ExitError(EXIT.usage, `${link ?? `--room ${name}`}: ${badRoom(name, limits.chat).message}`);
  });
  const isDefaultRoom = requested.length === 0;
  return { mode, room, otherRooms, isDefaultRoom, link, ...nicksOf(flags, limits, key, preferences.nick) };
}

function roomOfLink(link: string, room: readonly string[] | undefined, mode: ChatSettings['mode']): string {
  const linked = parseLink(link)?.room;
  if (linked === undefined) throw new ExitError(EXIT.usage, `${link}: not a link; write it like synod://lobby/1042`);
  if (linked.includes('+'))
    throw new ExitError(EXIT.usage, `${link}: a link to a direct message; use it with /goto in the window`);
  if (room !== undefined) throw new ExitError(EXIT.usage, `${link}: the link already names a room; leave out --room`);
  if (mode === 'window') return linked;
  throw new ExitError(EXIT.usage, `${link}: a link only opens in a window; to print what was said, use synod history`);
}

/** A window needs a terminal for input and output that can move its cursor (not TERM=dumb). */
function modeOf(flags: ChatFlags): ChatSettings['mode'] {
  if (flags.guest && flags.join !== undefined) {
    throw new ExitError(EXIT.usage, '--guest and --join: use only one of them; a guest has no devices');
  }
  if (flags.json && flags.plain) throw new ExitError(EXIT.usage, '--json and --plain: use only one of them');
  if (flags.json) return 'json';
  const terminal = process.stdin.isTTY && process.stdout.isTTY && process.env.TERM !== 'dumb';
  return flags.plain || !terminal ? 'plain' : 'window';
}

/** The nick, and spare ones if the person did not choose it. */
function nicksOf(
  flags: ChatFlags,
  { chat }: Limits,
  key: string,
  preferred?: string,
): Pick<ChatSettings, 'nick' | 'spareNicks'> {
  if (flags.nick === undefined) return defaultNicks(chat, key, preferred);
  const nick = nickName(flags.nick, chat);
  if (nick === undefined) throw new ExitError(EXIT.usage, `--nick ${flags.nick}: ${badNick(flags.nick, chat).message}`);
  return { nick, spareNicks: [] };
}
