/** `connect`: checks its options and opens a chat. */
import { badNick, fold, nickName } from '../../chat/values/names';
import { explain } from '../../chat/values/refusals';
import { identityFile, identityIn, readOrMakeIdentity } from '../../config/keys/identity';
import { targetOfKey } from '../../config/keys/key-file';
import { identityOfToken, parseToken } from '../../config/keys/token';
import { type Limits, limitsWithoutConfig } from '../../config/limits';
import { ConfigError } from '../../config/problems';
import { badOption, checkNumber, checkSignal, checkTexts } from './arguments';
import type { Chat } from './chat';
import { SynodError } from './error';
import { openChat } from './open-chat';

interface WithToken {
  /** The token printed by `synod bot add` or `/devices token`. It includes the cluster's address, so no file is needed. */
  readonly token: string | undefined;
}

interface WithKey {
  /** The path of the cluster's client key file, `keys/client.key`. The file includes the cluster's address. */
  readonly key: string;
  /** Your nick. Connecting with a different nick makes you a different person, with a separate personal key. */
  readonly nick: string;
  /** The path of your personal key file, which is created if it is missing. Defaults to the one that `synod identity` shows. */
  readonly identity?: string;
}

export type ConnectOptions = (WithToken | WithKey) & {
  /** How long to wait for a server, in milliseconds. The default is 10,000. */
  readonly timeoutMs?: number;
  /** Aborts connecting. Once connected, aborting it closes the chat. */
  readonly signal?: AbortSignal;
};

/** The longest time that a timer can wait. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/**
 * Connects as a bot, or as a person.
 *
 * ```ts
 * const chat = await connect({ token: process.env.SYNOD_TOKEN });
 * await chat.post('ops', 'the backup is done');
 * await chat.close();
 * ```
 *
 * @throws SynodError `bad-option`, `bad-token`, `bad-key`, `unreachable`, `aborted`, or the servers' reason for refusing you:
 *   `nick-in-use`, `not-invited`, …
 */
export async function connect(options: ConnectOptions): Promise<Chat> {
  const given: Partial<WithToken & WithKey & ConnectOptions> = options ?? {};
  const { token, key, timeoutMs = 10_000, signal } = given;
  checkNumber('timeoutMs', timeoutMs, 1, MAX_TIMEOUT_MS);
  checkSignal(signal);
  if ((token === undefined) === (key === undefined))
    throw new SynodError('bad-option', 'connect() needs either a token, or a key and a nick');
  if (signal?.aborted) throw new SynodError('aborted', 'connecting was aborted', { cause: signal.reason });
  const limits = limitsWithoutConfig();
  const who = token === undefined ? byKey(given as WithKey, limits) : byToken(token);
  return openChat({ ...who, limits, timeoutMs, signal });
}

function byToken(token: string): ReturnType<typeof identityOfToken> & ReturnType<typeof targetOfKey> {
  checkTexts({ token });
  const { secret, clientKey } = parseToken(token.trim()) ?? {};
  if (!secret || !clientKey)
    throw new SynodError(
      'bad-token',
      'the token is incomplete: it lacks the address of the cluster; copy the whole token',
    );
  return { ...targetOfKey('the token', clientKey), ...identityOfToken(secret) };
}

function byKey({ key, nick: requested, identity }: WithKey, { chat }: Limits) {
  checkTexts({ key, nick: requested, identity: identity ?? '' });
  if (identity === '') throw badOption('identity', 'the name of a file');
  const nick = nickName(requested, chat);
  if (nick === undefined) throw new SynodError('bad-option', `nick: ${explain(badNick(requested, chat)).message}`);
  try {
    const target = targetOfKey(key);
    const signer = readOrMakeIdentity(identityIn(target, identity ?? identityFile()));
    const otherSigner = () => readOrMakeIdentity(identityIn(target, identityFile(fold(nick))));
    return { ...target, nick, named: true, signer, ...(identity === undefined && { otherSigner }) };
  } catch (cause) {
    if (cause instanceof ConfigError) throw new SynodError('bad-key', cause.message, { cause });
    throw cause;
  }
}
