/** Who the user is: the keys of this device, and the nicks to ask for. `synod identity` prints the public key. */
import { existsSync } from 'node:fs';
import type { ChatLimits } from '../../chat/limits';
import { fold, nickName } from '../../chat/names';
import type { IdentityOptions } from '../../client/session/identity';
import { identityFile, makeSigner, readOrMakeIdentity, shareIdentity } from '../../config/keys/identity';
import { keyText, type Signer } from '../../lib/signer';
import { userName } from '../../lib/system-errors';
import { tell } from '../context';

export interface IdentityFlags {
  /** The file of the person's key, instead of the usual one. */
  readonly identity?: string;
}

/** The key of the user, created now if there is none. @throws ConfigError */
export function signerFor({ identity }: IdentityFlags): Signer {
  return readOrMakeIdentity(identity ?? identityFile());
}

/**
 * The keys of this device: that of the user, and one for whoever has this nick if the device belongs to somebody else. A guest gets a new
 * key each time.
 */
export function signersFor(
  flags: IdentityFlags & { readonly anonymous?: boolean },
  nick: string,
): Pick<IdentityOptions, 'signer' | 'otherSigner' | 'onOtherNick'> {
  if (flags.anonymous) return { signer: makeSigner() };
  if (flags.identity !== undefined) return { signer: signerFor(flags) };
  return {
    signer: signerFor(flags),
    otherSigner: () => readOrMakeIdentity(identityFile(fold(nick))),
    // So that the new nick finds the key as well.
    onOtherNick: (before, after) => shareIdentity(identityFile(fold(before)), identityFile(fold(after))),
  };
}

/** The key under which a window of this person leaves its files, as far as is known before the servers say who it is. */
export function keyForFiles({ signer }: Pick<IdentityOptions, 'signer'>, flags: IdentityFlags, nick = ''): Uint8Array {
  const file = identityFile(fold(nick));
  const hasOther = nick !== '' && flags.identity === undefined && existsSync(file);
  return hasOther ? readOrMakeIdentity(file).key : signer.key;
}

/** Tells where the secret key is. @returns only the public key, so that scripts can use it */
export function identity(flags: IdentityFlags): string {
  const key = keyText(signerFor(flags).key);
  tell(`your key is kept in ${flags.identity ?? identityFile()}`);
  return key;
}

const DEFAULT_NICK = 'user';
const SPARE_NICKS = 8;

/**
 * The nick for a new person who did not choose one, and others to try if it belongs to somebody else.
 * @param key the device's public key as text
 */
export function defaultNicks(
  chat: ChatLimits,
  key: string,
  preferred = userName(),
): { readonly nick: string; readonly spareNicks: readonly string[] } {
  const nick = nickName(preferred, chat) ?? DEFAULT_NICK;
  const numbers = Array.from({ length: SPARE_NICKS }, (_, index) => `${nick}-${index + 2}`);
  const spares = [...numbers, `${nick}-${lettersOf(key)}`].map((spare) => nickName(spare, chat));
  return { nick, spareNicks: spares.filter((spare) => spare !== undefined) };
}

/** Six characters from a key that are easy to read aloud. Two keys rarely have the same ones. */
function lettersOf(key: string): string {
  return Buffer.from(key, 'base64url').toString('hex').slice(0, 6);
}
