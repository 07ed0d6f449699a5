/** Signs a terminal in: with a link, or with a short code that the user approves in a browser (chat/features/credentials/terminals.ts). */
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { MAX_TERMINAL_NAME } from '../../chat/values/limits';
import { newCode } from '../../client/session/invitations';
import { sanitizeLine } from '../../client/text/sanitize';
import { makeIdentityForLink } from '../../config/keys/identity';
import { type Invitation, parseInvitation, readJoinedKey, webAppAddress } from '../../config/keys/invitation-link';
import type { KeyFile } from '../../config/keys/key-file';
import { isWebAppUrl } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { thisMachine } from '../../lib/machine';
import { tell } from '../common/context';
import { usageError } from '../common/errors';
import { confirmLink, leadsTo } from './confirm-link';
import { identityFilesOf } from './identity';
import { type Target, targetOf } from './target';
import { type SessionFlags, withUserSession } from './user-session';

const POLL_MS = 1000;
const ANSWER_MS = 30_000;
const GIVE_UP_MINUTES = 10;
/**
 * The sign-in counts as declined after this many consecutive polls find no pending request for its code. A single poll is not enough,
 * because it could reach a server that lags behind.
 */
const DECLINED_POLLS = 3;

interface Progress {
  readonly code: string;
  readonly entered?: boolean;
  readonly link?: string;
}

/**
 * Signs this device in, unless it already is.
 * @returns the client key, and the username if the device has just been added
 * @throws ExitError
 */
export async function signIn(given: string, flags: SessionFlags): Promise<{ key: KeyFile | undefined; nick?: string }> {
  if (!isWebAppUrl(given))
    throw usageError(`${given}: the address of a chat begins with https://, except on localhost`);
  const url = webAppAddress(given);
  const saved = readJoinedKey();
  if (saved && (await leadsTo(url, saved)) && (await hasAccount(targetOf(flags, saved), flags).catch(() => false)))
    return { key: saved };
  const { code, key: linked, nick = '' } = await approval(url);
  // Save the URL that has just answered, as the fallback for when no balancer can be reached.
  const key = await confirmLink(linked && { ...linked, url }, { ...flags, nick });
  const target = targetOf(flags, key);
  await prepareKeys(target, { ...flags, nick }, code);
  await withUserSession(target, { ...flags, nick, join: code }, 'chat', async () => {});
  return { key, nick };
}

function hasAccount(target: Target, flags: SessionFlags): Promise<boolean> {
  return withUserSession(target, flags, 'reading', async ({ session }) => session.person !== 0);
}

/**
 * Call this before redeeming an invitation link. A device key that has no account in this chat may have been revoked or copied, so it is
 * replaced with a new key, for this chat only. A key that has an account is kept, so that opening the wrong link signs nobody out.
 * @returns the key files that were replaced
 * @throws ExitError
 */
export async function prepareKeys(target: Target, flags: SessionFlags, code: string): Promise<readonly string[]> {
  const replaced: string[] = [];
  for (const identity of identityFilesOf(flags)) {
    const isKept = await hasAccount(target, { identity, connectTimeout: flags.connectTimeout }).catch((error) => {
      if (error.cause?.code === 'account-unconfirmed') return true;
      if (['not-invited', 'device-removed', 'removed', 'suspended', 'no-anonymous-users'].includes(error.cause?.code))
        return false;
      throw error;
    });
    if (isKept) continue;
    makeIdentityForLink(target, identity, code);
    replaced.push(identity);
  }
  return replaced;
}

/** Shows the code, and polls until it is approved. @throws ExitError */
export async function approval(url: string): Promise<Invitation> {
  const secret = newCode('recover', thisMachine);
  const { code } = await poll(url, secret);
  tell(`to sign in, open ${url}#terminal in your browser, and enter this code:`);
  tell(sanitizeLine(code));
  const deadlineMs = thisMachine.clock.monotonicMs() + GIVE_UP_MINUTES * 60_000;
  let pollsLeft = Number.POSITIVE_INFINITY;
  while (thisMachine.clock.monotonicMs() < deadlineMs) {
    await sleep(POLL_MS);
    // Ignore a failed poll: the code stays valid while a gateway restarts or the servers elect a leader.
    const progress = await poll(url, secret).catch(() => undefined);
    if (!progress) continue;
    const invitation = parseInvitation(String(progress.link));
    if (invitation) return invitation;
    pollsLeft = progress.entered ? DECLINED_POLLS : pollsLeft - 1;
    if (pollsLeft === 0) throw new ExitError(EXIT.failure, 'the sign-in was declined in the browser');
  }
  throw new ExitError(
    EXIT.unconfirmed,
    `the code was not approved within ${GIVE_UP_MINUTES} minutes; run the command again`,
  );
}

async function poll(url: string, secret: string): Promise<Progress> {
  const device =
    hostname()
      .replace(/[^\w.-]/g, '-')
      .slice(0, MAX_TERMINAL_NAME) || 'terminal';
  const unreachable = (why: string) => new ExitError(EXIT.unreachable, sanitizeLine(`${url}: ${why}`));
  const response = await fetch(new URL(`sign-in/terminal?device=${device}`, url), {
    method: 'POST',
    headers: { authorization: `Bearer ${secret}` },
    redirect: 'error',
    signal: AbortSignal.timeout(ANSWER_MS),
  }).catch(({ cause, message }) => {
    throw unreachable(`cannot connect (${cause?.code ?? cause?.message ?? message}); check the address`);
  });
  const body = (await response.json().catch(() => undefined)) as (Progress & { detail?: string }) | undefined;
  if (response.ok && typeof body?.code === 'string') return body;
  const advice = 'check the address, or get a link with Add a device in the web app';
  throw unreachable(body?.detail ?? `no terminal can sign in there (HTTP ${response.status}); ${advice}`);
}
