/** `connect`: checks its options and opens a chat. */
import { badNick, badRoom, fold, nickName, roomName } from '../chat/names';
import { limitsWithoutConfig } from '../config/limits';
import { ConfigError } from '../config/problems';
import { identityFile, readOrMakeIdentity } from '../keys/identity';
import { targetOfKey } from '../keys/key-file';
import type { Chat, RoomEvent } from './chat';
import { SynodError } from './error';
import { openChat } from './open-chat';

export interface ConnectOptions {
  /** The file with the client's key, `keys/client.key` of the cluster. It has the cluster's address, too. */
  readonly key: string;
  /** Your nick. Whoever uses another one is another person, with a key of their own. */
  readonly nick: string;
  /** `lobby` by default. */
  readonly room?: string;
  /** How many earlier lines `chat.earlier` has, 0 to 500; 0 by default. */
  readonly history?: number;
  /** The file with your personal key, which is made if it is missing. By default the one that `synod identity` names. */
  readonly identity?: string;
  /** How long to look for a server, milliseconds; 10,000 by default. */
  readonly timeoutMs?: number;
  /** Aborts the attempt, and later closes the chat. */
  readonly signal?: AbortSignal;
  /** Gets what happens in the room besides messages, as it comes in. */
  readonly onEvent?: (event: RoomEvent) => void;
}

const MAX_HISTORY = 500;
/** The longest time that a timer can wait. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/**
 * Joins a room.
 *
 * ```ts
 * const chat = await connect({ key: 'client.key', nick: 'bot' });
 * for await (const { nick, text } of chat) {
 *   if (text === '!ping') await chat.post(`${nick}: pong`);
 * }
 * ```
 *
 * @throws SynodError `bad-option`, `bad-key`, `unreachable`, `aborted`, or the servers' reason for refusing you: `nick-in-use`,
 *   `not-invited`, …
 */
export async function connect(options: ConnectOptions): Promise<Chat> {
  const { key, nick, room = 'lobby', history = 0, identity, timeoutMs = 10_000, signal, onEvent } = options ?? {};
  checkTexts({ key, nick, room, identity: identity ?? identityFile() });
  checkNumber('history', history, 0, MAX_HISTORY);
  checkNumber('timeoutMs', timeoutMs, 1, MAX_TIMEOUT_MS);
  if (signal !== undefined && !(signal instanceof AbortSignal)) throw badOption('signal', 'an AbortSignal');
  if (onEvent !== undefined && typeof onEvent !== 'function') throw badOption('onEvent', 'a function');

  const limits = limitsWithoutConfig();
  const name = nickName(nick, limits.chat);
  if (name === undefined) throw new SynodError('bad-option', `nick: ${badNick(nick, limits.chat).message}`);
  const place = roomName(room, limits.chat);
  if (place === undefined) throw new SynodError('bad-option', `room: ${badRoom(room, limits.chat).message}`);
  if (signal?.aborted) throw new SynodError('aborted', 'connecting was aborted', { cause: signal.reason });
  return openChat({
    ...keysOf(key, fold(name), identity),
    limits,
    nick: name,
    room: place,
    history,
    timeoutMs,
    signal,
    onEvent,
  });
}

function keysOf(key: string, nick: string, identity?: string) {
  const otherSigner = () => readOrMakeIdentity(identityFile(nick));
  try {
    const signer = readOrMakeIdentity(identity ?? identityFile());
    return { ...targetOfKey(key), signer, ...(identity === undefined && { otherSigner }) };
  } catch (cause) {
    if (cause instanceof ConfigError) throw new SynodError('bad-key', cause.message, { cause });
    throw cause;
  }
}

function checkTexts(options: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(options)) {
    if (typeof value !== 'string' || value === '') throw badOption(name, 'a text');
  }
}

function checkNumber(name: string, value: unknown, least: number, most: number): void {
  const isAllowed = Number.isInteger(value) && Number(value) >= least && Number(value) <= most;
  if (!isAllowed) throw badOption(name, `a whole number from ${least} to ${most}`);
}

function badOption(name: string, allowed: string): SynodError {
  return new SynodError('bad-option', `${name} has to be ${allowed}`);
}
