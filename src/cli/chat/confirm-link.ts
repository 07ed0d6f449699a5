/**
 * Decides which chat an invitation link really leads to (ADR 69). Anybody can write a link that combines one chat's balancer key
 * with their own URL. A link's URL and addresses are therefore trusted only if a balancer that proves this key reports them too.
 * Otherwise the chat counts as "unconfirmed", and shares no keys or files with the chat that it claims to be.
 */

import { isGatewayUrl } from '../../client/session/balancers';
import { sanitizeLine } from '../../client/text/sanitize';
import { lendIdentity } from '../../config/keys/identity';
import { joinedKeyFile, readJoinedKey, webAppAddress } from '../../config/keys/invitation-link';
import type { KeyFile } from '../../config/keys/key-file';
import { isWebAppUrl } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { settledWithin } from '../../lib/machine';
import type { Frames } from '../../protocol/transport/transport';
import { decodeToClient, encodeClient, NO_PAYLOAD } from '../../protocol/wire/frames';
import { identityFilesOf } from './identity';
import { connectionTo, type Target, targetOf } from './target';
import { type SessionFlags, withUserSession } from './user-session';

/** How long to wait for a balancer's handshake, which proves its key, or for a gateway to report its balancer's key. */
const PROOF_MS = 3000;

/**
 * Verifies the addresses in an invitation link (see the head of this file).
 * @returns the connection details with which to redeem the invitation, and which to save afterwards
 * @throws ConfigError, ExitError
 */
export async function confirmLink(link: KeyFile | undefined, flags: SessionFlags): Promise<KeyFile | undefined> {
  if (!link?.balancer || flags.config !== undefined || flags.key !== undefined) return undefined;
  const joined = readJoinedKey();
  const saved = joined?.balancer?.publicKey === link.balancer.publicKey ? joined : undefined;
  const known = saved?.isUnconfirmed ? undefined : saved;
  const linked = { ...link, isUnconfirmed: true };
  // If this device has already used the link's URL as an unconfirmed chat, do not try to confirm it now. A confirmed chat uses other
  // keys on this device, and a key identifies an account, so the user's account would depend on whether a balancer happens to answer.
  if (!known && !targetOf(flags, linked).addresses.isNew) return saved?.url === link.url ? saved : linked;

  const withoutUrl = { ...link, url: known?.url };
  const target = targetOf(flags, withoutUrl);
  const [address, ...others] = await confirmedEndpoints(target);
  if (address) return { ...link, balancer: { ...link.balancer, address, others }, url: target.addresses.url };

  const unconfirmed = { ...linked, url: await presentUrlOf(link) };
  const claimed = targetOf(flags, unconfirmed);
  const urls = claimed.addresses.all().filter(isGatewayUrl);
  // A link without any gateway URL passes this test. That is safe, because ZeroMQ's CURVE handshake verifies the balancer's key.
  const hasGivenUrl = (key: KeyFile) => urls.every((url) => targetOf(flags, key).addresses.all().includes(url));
  const isSavedCurrent = saved && (hasGivenUrl(saved) || (await answers(targetOf(flags, saved), flags)));
  if (isSavedCurrent && (known || saved.url === unconfirmed.url)) return saved;
  const lender = [withoutUrl, saved].find((key) => key && hasGivenUrl(key));
  if (!lender && isSavedCurrent) {
    // Either the link or the saved chat may be an impostor, so do not send this link's code to the saved chat.
    const problem = `${unconfirmed.url} claims to be your chat at ${saved.url}, but your chat does not list that address`;
    throw new ExitError(
      EXIT.failure,
      sanitizeLine(`${problem}; only if you trust the link, delete ${joinedKeyFile()}`),
    );
  }
  if (lender) for (const file of identityFilesOf(flags)) lendIdentity(targetOf(flags, lender), claimed, file);
  return unconfirmed;
}

/**
 * Whether `url` belongs to the chat that this device has saved. The saved URL does, unless its gateway now reports another balancer key.
 * Any other URL does if the saved chat is confirmed and the gateway reports its key. A gateway can lie about that, but gains nothing,
 * because the client then connects to the saved addresses and not to `url`.
 */
export async function leadsTo(url: string, saved: KeyFile): Promise<boolean> {
  const { chatUrl, hasOtherKey } = await claimAt(url, saved);
  if (saved.url && webAppAddress(saved.url) === url) return !hasOtherKey;
  return !saved.isUnconfirmed && chatUrl !== undefined;
}

/**
 * Asks the gateway in a link for the chat's current URL, and returns that URL if a gateway answers there too. Otherwise returns the link's
 * own URL, which may be outdated or belong to a relay.
 */
async function presentUrlOf(link: KeyFile): Promise<string | undefined> {
  const named = link.url && (await claimAt(link.url, link)).chatUrl;
  const isOther = named && isWebAppUrl(named) && webAppAddress(named) !== webAppAddress(link.url ?? named);
  return isOther && (await claimAt(named, link)).chatUrl ? named : link.url;
}

/** A gateway's unverified answer. `chatUrl` is set if it reports the expected balancer key. Both fields are missing if it is down. */
interface Claim {
  readonly chatUrl?: string;
  readonly hasOtherKey?: boolean;
}

async function claimAt(url: string, key: KeyFile): Promise<Claim> {
  const { transport } = connectionTo(targetOf({}, key));
  const claim = Promise.withResolvers<Claim>();
  const dealer = transport.connectDealer(
    url,
    () => {},
    (state, reason) =>
      claim.resolve(
        state === 'up' ? { chatUrl: dealer.gateway?.()?.chatUrl ?? url } : { hasOtherKey: reason === 'other key' },
      ),
  );
  await settledWithin(PROOF_MS, claim.promise);
  claim.resolve({});
  dealer.close();
  await transport.close(0);
  return claim.promise;
}

/**
 * Asks the balancers for the chat's addresses, and stores them. This device names its local files after a chat's endpoints, so a link must
 * not be able to pass off another chat's endpoints, or those of an attacker who forwards the connection, as this chat's.
 * @returns those endpoints of the link that the chat itself reports, starting with one whose handshake succeeded; empty if none did
 */
async function confirmedEndpoints(target: Target): Promise<readonly string[]> {
  const { endpoints, addresses } = target;
  const { transport } = connectionTo(target);
  const proven = new Set<string>();
  const isDone = Promise.withResolvers<void>();
  const own = () => endpoints.filter((endpoint) => addresses.isReported(endpoint));
  for (const endpoint of endpoints) {
    const onFrames = ([route]: Frames) => {
      const frame = route && decodeToClient(route);
      if (frame?.type !== 'addresses') return;
      addresses.learn(frame.addresses);
      proven.add(endpoint);
      if (proven.has(own()[0] ?? endpoint)) isDone.resolve();
    };
    const dealer = transport.connectDealer(endpoint, onFrames, () => {}, 'tcp');
    dealer.send([encodeClient({ type: 'addresses-request' }), NO_PAYLOAD]);
  }
  await settledWithin(PROOF_MS, isDone.promise);
  await transport.close(0);
  const first = own().find((endpoint) => proven.has(endpoint));
  return first ? [...new Set([first, ...own()])] : [];
}

/**
 * Whether the chat answers this device's login, even with a refusal. A successful login also updates the chat's
 * addresses.
 */
function answers(target: Target, { identity, connectTimeout }: SessionFlags): Promise<boolean> {
  const flags = { ...(identity !== undefined && { identity }), connectTimeout };
  return withUserSession(target, flags, 'reading', async () => true).catch(({ cause }) => cause?.type === 'error');
}
