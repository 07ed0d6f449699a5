/** The parts of `synod gateway` that talk to the cluster: its services, and `--register`. */

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { badNick, fold, nickName } from '../chat/names';
import { Client } from '../client/session/client';
import type { IdentityOptions } from '../client/session/identity';
import { ConfigError } from '../config/problems';
import { keyOfPassword } from '../gateway/accounts';
import { PERSONAL_GATEWAY, sharedGateway } from '../gateway/authenticator';
import { type ClusterLink, connectOver, GatewaySession } from '../gateway/cluster-link';
import { pageService } from '../gateway/http/page-link';
import { ircMessage } from '../gateway/irc/push-message';
import { ircService } from '../gateway/irc/service';
import { GatewayLink } from '../gateway/link';
import { pageMessage } from '../gateway/push/page-message';
import { type Deliver, PushSender } from '../gateway/push/sender';
import {
  gatewayKeyOf,
  gatewaySecretFile,
  gatewaySigner,
  makeGatewaySecret,
  readGatewaySecret,
  vapidKeysOf,
} from '../keys/gateway-secret';
import { identityFile } from '../keys/identity';
import { DEFAULT_URL, parseInvitation } from '../keys/link';
import { textOf } from '../keys/text-file';
import { EXIT, ExitError } from '../lib/exit';
import { type Logger, logOf } from '../lib/log';
import { freshRandom, thisMachine } from '../lib/machine';
import { keyOfSeed, signerOfKey } from '../lib/secret-keys';
import { createZeroMqTransport } from '../transport/zeromq';
import { configOf, namesTo, tell } from './context';
import type { GatewayFlags } from './gateway';
import { signerFor, signersFor } from './identity';
import { type Target, targetOf } from './target';

/** How long `--register` looks for a server. */
const CONNECT_MS = 10_000;

/** Connects to the cluster, and makes what serves each protocol. @throws ConfigError, ExitError */
export async function connectGateway(target: Target, flags: GatewayFlags, log: Logger) {
  const { cluster, limits } = target;
  // A wrong file should not wait for the first client.
  if (flags.identity !== undefined && !flags.shared) signerFor(flags);
  const link = linkTo(withOwnUrl(target, flags));
  link.sharedLink.connect();
  const url = link.wayIn?.() ?? '';
  const name = flags.name ?? `${cluster || 'chat'}.synod`;
  const secret = secretIfAny(flags);
  const pushes = secret && pushSenderOf(link, secret, url, name);
  const irc = ircService({
    ...(flags.webPort !== undefined && { uploadUrl: new URL('upload/', url).href }),
    name,
    pushes,
    network: cluster || 'Synod',
    names: limits.chat,
    textBytes: limits.client.textBytes,
    password: passwordOf(flags),
    keeper: flags.shared && secret ? sharedGateway(secret, thisMachine) : PERSONAL_GATEWAY,
    connect: connectOver(link, (nick) => ownKeys(flags, nick)),
    machine: thisMachine,
    log,
  });
  const page = pageService(link, limits.clientIntake.frameBytes);
  const http =
    flags.webPort === undefined
      ? undefined
      : new (await import('../gateway/http/service')).HttpService(link, { url, sessionOf: irc.sessionOf }, log);
  return {
    /** The address of the web app. */
    url: url.replace(/#.*/, '') || DEFAULT_URL,
    protocols: { irc: irc.open, page },
    /** Handles the requests of the web port; undefined: there is none. */
    onRequest: http?.handle,
    hasBalancer: () => link.sharedLink.isUp,
    close: () => Promise.all([http?.close(), pushes?.close()]),
  };
}

/** If nobody has said where the page is, it is at this gateway. */
function withOwnUrl(target: Target, { webPort, tlsCert, tlsPort }: GatewayFlags): Target {
  const { wayIn } = target;
  if (!webPort || !wayIn.startsWith(`${DEFAULT_URL}/#`)) return target;
  return {
    ...target,
    wayIn: wayIn.replace(DEFAULT_URL, `http${tlsCert && tlsPort === undefined ? 's' : ''}://localhost:${webPort}`),
  };
}

/**
 * The keys of this machine for a nick. The gateway makes no key file: some senders take a random nick each time. A nick without one
 * is a guest, whose key follows from that of the user, so that a client which comes back soon is the same guest.
 */
function ownKeys(
  flags: GatewayFlags,
  nick: string,
): ReturnType<typeof signersFor> & Pick<IdentityOptions, 'isOtherPassing'> {
  const keys = signersFor(flags, nick);
  if (!keys.otherSigner || existsSync(identityFile(fold(nick)))) return keys;
  const seed = () =>
    createHash('sha256')
      .update(signerFor(flags).sign(Buffer.from(`synod guest ${fold(nick)}`)))
      .digest();
  return { signer: keys.signer, otherSigner: () => signerOfKey(keyOfSeed(seed())), isOtherPassing: true };
}

function linkTo({
  endpoints,
  cluster,
  limits,
  security,
  wayIn,
}: Target): ClusterLink & { readonly sharedLink: GatewayLink } {
  const onName = namesTo(logOf('gateway'));
  const transport = createZeroMqTransport({ limits: limits.transport, random: freshRandom(), security, onName });
  const balancers = { endpoints, cluster, limits: limits.client, transport, machine: thisMachine };
  return { ...balancers, sharedLink: new GatewayLink(balancers), wayIn: () => wayIn };
}

// ---- Passwords ----------------------------------------------------------------------------------------------------

/** Gives somebody a password: somebody new, or with a code whoever made it. */
export async function register(flags: GatewayFlags, wanted: string): Promise<number> {
  const target = targetOf(flags);
  const { limits } = target;
  const nick = nickName(wanted, limits.chat);
  if (nick === undefined)
    throw new ExitError(EXIT.usage, `--register ${wanted}: ${badNick(wanted, limits.chat).message}`);
  const secret = secretOf(flags);
  const password = await readPassword(nick);
  if (password === '')
    throw new ExitError(EXIT.usage, '--register: the password is empty; type it, or pass it on standard input');
  const credentials = { nick, key: await keyOfPassword(secret, nick, password), guest: false };
  const connect = connectOver(linkTo(target), (own) => signersFor(flags, own));
  const session = new GatewaySession(connect, credentials, {
    code: parseInvitation(flags.join ?? '')?.code ?? flags.join ?? '',
    onEvent: () => {},
  });
  const stopWaiting = thisMachine.timers.after(CONNECT_MS, () => session.drop());
  const opened = await session.opened;
  stopWaiting();
  if (opened.type === 'error') {
    if (opened.code === 'ended')
      throw new ExitError(
        EXIT.unreachable,
        `no server answers at ${target.endpoints.join(' or ')}: is the cluster running?`,
      );
    const advice = '; if it is yours, /devices add there gives a code for --join';
    throw new ExitError(EXIT.failure, `${nick}: ${opened.message}${opened.code === 'nick-in-use' ? advice : ''}`);
  }
  await session.close();
  tell(`${opened.nick} can now log in with this password, as ${nick}`);
  return EXIT.ok;
}

/** The secret that all gateways of a cluster share. Made if there is none. @throws ConfigError, ExitError */
function secretOf(flags: GatewayFlags): Uint8Array {
  const file = flags.secret ?? gatewaySecretFile(configOf(flags));
  if (makeGatewaySecret(file)) tell(`made ${file}: other gateways of this cluster need the same file`);
  return readGatewaySecret(file);
}

/** A personal gateway needs none, and takes it only if it is there. Then it sends pushes, too. */
function secretIfAny(flags: GatewayFlags): Uint8Array | undefined {
  if (flags.shared || flags.keygen || flags.secret !== undefined) return secretOf(flags);
  const file = flags.config === undefined ? undefined : gatewaySecretFile(configOf(flags));
  return file && existsSync(file) ? readGatewaySecret(file) : undefined;
}

function pushSenderOf(link: ClusterLink, secret: Uint8Array, url: string, server: string): PushSender {
  const { publicKey, privateKey } = vapidKeysOf(secret);
  const { origin } = new URL(url || DEFAULT_URL);
  const visit = { signer: gatewaySigner(secret), nick: '', device: 'gateway', history: 0, visit: 'reading' } as const;
  const deliver: Deliver = async (...push) =>
    (await import('../gateway/push/deliver')).deliver({ publicKey, privateKey, origin }, ...push);
  return new PushSender({
    connect: (hooks) => new Client({ ...link, ...visit, ...hooks }),
    doorKey: gatewayKeyOf(secret),
    vapid: publicKey,
    write: (push) => (push.form === 'page' ? pageMessage(push) : ircMessage(push, server)),
    deliver,
    machine: thisMachine,
    log: logOf('gateway'),
  });
}

/** The password of the gateway; '' for none. @throws ConfigError */
function passwordOf({ passwordFile }: GatewayFlags): string {
  if (passwordFile === undefined) return '';
  const password = firstLine(textOf(passwordFile, 'write the password into it'));
  if (password === '') throw new ConfigError([`${passwordFile}: the first line is empty; write the password there`]);
  return password;
}

function firstLine(text: string): string {
  return text.split(/\r?\n/)[0] ?? '';
}

/** Reads a line from standard input. Does not show it if it is typed. */
async function readPassword(nick: string): Promise<string> {
  const { stdin } = process;
  if (stdin.isTTY) process.stderr.write(`password for ${nick}: `);
  const output = new Writable({ write: (_, __, done) => done() });
  const lines = createInterface({ input: stdin, output, terminal: stdin.isTTY === true });
  const { value } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  if (stdin.isTTY) process.stderr.write('\n');
  return value ?? '';
}
