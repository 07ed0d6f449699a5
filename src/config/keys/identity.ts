/**
 * The key of a person: an Ed25519 key pair in a file that only its owner can read. It is created on first use. The
 * format is PKCS#8 in PEM, as `openssl genpkey -algorithm ed25519` writes it.
 *
 * By default, one key file is used for all chats. Accepting an invitation link may create a key for that chat alone, which is stored
 * beside the default file. A chat is "unconfirmed" if only a link says that its URL and its balancer key belong together (ADR 69).
 * Anybody can write such a link, so an unconfirmed chat never gets the default key.
 */
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { existsSync, linkSync, rmSync } from 'node:fs';
import path from 'node:path';
import { attempt } from '../../lib/attempt';
import { makeFolder } from '../../lib/directories';
import { errorCode, fileName, xdgFolder } from '../../lib/files';
import { type Signer, signerOf } from '../../lib/signer';
import { ConfigError } from '../problems';
import { chatIdOf, type KeyTarget } from './key-file';
import { createSecretFile, requireOwnerOnly, textOf } from './text-file';

/** The advice in error messages about an unusable identity file. */
const REMEDY = 'choose another file with --identity or SYNOD_IDENTITY';

/**
 * The path of the user's key file: SYNOD_IDENTITY, or else `synod/identity.pem` in the XDG data folder.
 * @param nick for a second person on this device, whose key is `identity-USERNAME.pem` beside that file
 */
export function identityFile(nick = '', environment: NodeJS.ProcessEnv = process.env): string {
  const { SYNOD_IDENTITY: named } = environment;
  const file = named || path.join(xdgFolder(environment, 'XDG_DATA_HOME', '.local/share'), 'synod', 'identity.pem');
  if (nick === '') return file;
  const { dir, name, ext } = path.parse(file);
  return path.join(dir, `${name}-${fileName(nick)}${ext}`);
}

/**
 * The paths of the chat-specific key that replaces `file` in one chat. One path is derived from the balancers' public key, and one
 * from the chat's name and addresses, so that the key is still found after either has changed. An unconfirmed chat gets only the
 * first path, because it may have copied another chat's name and addresses.
 */
export function chatKeyFiles(file: string, chat: KeyTarget): readonly string[] {
  const byAddresses = chat.isUnconfirmed ? [] : [`${chat.cluster} ${chat.endpoints.toSorted().join()}`];
  return [chatIdOf(chat), ...byAddresses].map((one) => beside(file, one));
}

/** The path of a file next to `file`, whose name ends in a hash of `purpose`. */
export function beside(file: string, purpose: string): string {
  return `${file}.${createHash('sha256').update(purpose).digest('hex').slice(0, 16)}`;
}

/**
 * The path of the key to use in a chat: the chat-specific key if there is one, and otherwise the default `file`. An
 * unconfirmed chat always gets a key of its own.
 */
export function identityIn(chat: KeyTarget, file: string): string {
  const paths = chatKeyFiles(file, chat);
  if (chat.isUnconfirmed) {
    // Create the default key anyway, because later commands find a person's chat-specific keys through that file.
    readOrMakeIdentity(file);
    return paths[0] as string;
  }
  const found = paths.find((one) => existsSync(one));
  if (found) for (const other of paths) shareIdentity(found, other);
  return found ?? file;
}

/**
 * Lets an unconfirmed chat that has no key yet use the user's key for another, known chat (`lender`). This is for a link
 * to a URL that the known chat has reported as its own.
 */
export function lendIdentity(lender: KeyTarget, chat: KeyTarget, file: string): void {
  const own = beside(file, chatIdOf(lender));
  shareIdentity(lender.isUnconfirmed || existsSync(own) ? own : file, beside(file, chatIdOf(chat)));
}

/**
 * Makes a newly created chat use the default key `file`, even if an earlier chat with the same name and addresses had
 * its own.
 */
export function resetIdentityIn(chat: KeyTarget, file: string): void {
  const [byKey = '', byAddresses = ''] = chatKeyFiles(file, chat);
  if (existsSync(byAddresses)) shareIdentity(file, byKey);
}

/**
 * Creates a new key for an invitation link, and makes it the key for that chat. The key is also kept under a path derived from the
 * link's code, so that a retry after a crash, or a second process, gets the same key, and no later link deletes it.
 */
export function makeIdentityForLink(chat: KeyTarget, file: string, code: string): void {
  // Others may know the link's code, for example if it is a join link. Include the chat in the file's path, so that a
  // forged link with the same code cannot make the client use this key for another chat.
  const made = beside(file, `${chat.isUnconfirmed ? chatIdOf(chat) : chat.cluster} ${encodeURIComponent(code)}`);
  readOrMakeIdentity(made);
  dropIdentityForLink(chat, file);
  for (const other of chatKeyFiles(file, chat)) shareIdentity(made, other);
}

/**
 * Removes the chat-specific key that was created for an invitation link, because the chat has refused the link. The
 * default key `file` then applies again.
 */
export function dropIdentityForLink(chat: KeyTarget, file: string): void {
  for (const other of chatKeyFiles(file, chat)) rmSync(other, { force: true });
}

/** Reads the user's key, or creates one. Throws a `ConfigError` if that fails, or if other users may read the file. */
export function readOrMakeIdentity(file: string): Signer {
  if (!existsSync(file)) makeIdentity(file);
  const text = textOf(file, 'it was deleted while being created; run the command again');
  const secret = attempt(() => createPrivateKey(text));
  if (secret?.asymmetricKeyType !== 'ed25519')
    throw new ConfigError([`${file}: not an Ed25519 private key in PEM; ${REMEDY}`]);
  requireOwnerOnly(file);
  return signerOf(secret, createPublicKey(secret));
}

/** Hard-links a key file to the path `other`. Does nothing if `other` exists, `file` does not, or the folder is read-only. */
export function shareIdentity(file: string, other: string): void {
  try {
    linkSync(file, other);
  } catch (error) {
    // Ignore these errors instead of checking first: all of a person's clients do this at once after a nick change.
    if (!['EEXIST', 'ENOENT', 'EROFS', 'EACCES'].includes(errorCode(error) ?? '')) throw error;
  }
}

/** A signer with a new key that exists only in memory. */
export function makeSigner(): Signer {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  return signerOf(privateKey, publicKey);
}

/** Creates the key file atomically. If two processes race, the first one's key is kept. */
function makeIdentity(file: string): void {
  try {
    makeFolder(path.dirname(file));
    const { privateKey } = generateKeyPairSync('ed25519');
    createSecretFile(file, privateKey.export({ format: 'pem', type: 'pkcs8' }));
  } catch (cause) {
    throw new ConfigError([`${file}: cannot create your key there (${errorCode(cause)}); ${REMEDY}`], { cause });
  }
}
