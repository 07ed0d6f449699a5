/** The user's identity: this device's signing keys and the default nicks. `synod identity` prints the public key. */
import { existsSync } from 'node:fs';
import type { ChatLimits } from '../../chat/values/limits';
import { badNick, fold, nickName } from '../../chat/values/names';
import { explain } from '../../chat/values/refusals';
import type { IdentityOptions } from '../../client/session/identity';
import {
  chatKeyFiles,
  identityFile,
  identityIn,
  makeSigner,
  readOrMakeIdentity,
  shareIdentity,
} from '../../config/keys/identity';
import type { KeyTarget } from '../../config/keys/key-file';
import { keyText, type Signer } from '../../lib/signer';
import { userName } from '../../lib/system-errors';
import { tell } from '../common/context';
import { usageError } from '../common/errors';
import { type TargetFlags, targetOf } from './target';

export interface IdentityFlags {
  /** The path of the user's key file, if not the default one. */
  readonly identity?: string;
}

/**
 * Returns the user's signing key, and creates it if necessary.
 * @param chat undefined for a chat that is still being created
 * @throws ConfigError
 */
export function signerFor({ identity = identityFile() }: IdentityFlags, chat?: KeyTarget): Signer {
  return readOrMakeIdentity(chat ? identityIn(chat, identity) : identity);
}

/**
 * Returns this device's signing keys: the default key, and a separate key for `nick`, used if the default key belongs to another
 * person. An anonymous user gets a new key each time.
 */
export function signersFor(
  flags: IdentityFlags & { readonly anonymous?: boolean },
  nick: string,
  chat: KeyTarget,
): Pick<IdentityOptions, 'signer' | 'otherSigner' | 'onOtherNick'> {
  if (flags.anonymous) return { signer: makeSigner() };
  if (flags.identity !== undefined) return { signer: signerFor(flags, chat) };
  const filesOf = (name: string) => [identityFile(fold(name)), ...chatKeyFiles(identityFile(fold(name)), chat)];
  return {
    signer: signerFor(flags, chat),
    otherSigner: () => signerFor({ identity: identityFile(fold(nick)) }, chat),
    // The key files are named after the nick, so after a nick change, link them under the new name too.
    onOtherNick: (before, after) => {
      for (const [at, file] of filesOf(before).entries()) shareIdentity(file, filesOf(after)[at] as string);
    },
  };
}

/** The key files that a session may use, if they exist: the default one, then the one stored for --nick. */
export function identityFilesOf({ identity, nick }: IdentityFlags & { readonly nick?: string }): readonly string[] {
  const files = identity === undefined ? [identityFile(), identityFile(fold(nick ?? ''))] : [identity];
  return [...new Set(files)].filter((file) => existsSync(file));
}

/** Prints the location of the secret key on standard error. @returns only the public key, so that scripts can use it */
export function identity(flags: IdentityFlags & TargetFlags): string {
  const shared = flags.identity ?? identityFile();
  const file = (flags.config ?? flags.key) ? identityIn(targetOf(flags), shared) : shared;
  const key = keyText(readOrMakeIdentity(file).key);
  tell(`your key is kept in ${file}`);
  return key;
}

const DEFAULT_NICK = 'user';
const SPARE_NICKS = 8;

/**
 * The default nick for a new user who did not choose one, and fallbacks to try if it is taken.
 * @param key the device's public key as text
 */
export function defaultNicks(
  chat: ChatLimits,
  key: string,
): { readonly nick: string; readonly spareNicks: readonly string[] } {
  const nick = nickName(userName(), chat) ?? DEFAULT_NICK;
  const numbers = Array.from({ length: SPARE_NICKS }, (_, index) => `${nick}-${index + 2}`);
  // The last fallback ends with six hex digits of the key, so it is almost certainly free.
  const suffix = Buffer.from(key, 'base64url').toString('hex').slice(0, 6);
  const spares = [...numbers, `${nick}-${suffix}`].map((spare) => nickName(spare, chat));
  return { nick, spareNicks: spares.filter((spare) => spare !== undefined) };
}

/** Validates and normalizes the value of --nick. @throws ExitError */
export function nickOf(given: string, chat: ChatLimits): string {
  const nick = nickName(given, chat);
  if (nick === undefined) throw usageError(`--nick ${given}: ${explain(badNick(given, chat)).message}`);
  return nick;
}
