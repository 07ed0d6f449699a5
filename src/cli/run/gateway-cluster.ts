/** The parts of `synod gateway` that talk to the cluster: its services. */

import { Client } from '../../client/session/client';
import {
  gatewayKeyOf,
  gatewaySecretFile,
  gatewaySigner,
  makeGatewaySecret,
  readGatewaySecret,
  vapidKeysOf,
} from '../../config/keys/gateway-secret';
import { DEFAULT_URL } from '../../config/keys/invitation-link';
import { Authenticator } from '../../gateway/authenticator';
import { type ClusterLink, connectOver } from '../../gateway/cluster-connection';
import { webService } from '../../gateway/http/web-connection';
import { ircMessage } from '../../gateway/irc/push-message';
import { ircService } from '../../gateway/irc/service';
import { type Deliver, PushSender } from '../../gateway/push/sender';
import { webMessage } from '../../gateway/push/web-message';
import { GatewayLink } from '../../gateway/shared-connection';
import { type Logger, logOf } from '../../lib/log';
import { freshRandom, thisMachine } from '../../lib/machine';
import { createZeroMqTransport } from '../../protocol/transport/zeromq';
import type { Target } from '../chat/target';
import { configOf, namesTo, tell } from '../context';
import type { GatewayFlags } from './gateway';

/** Connects to the cluster, and makes what serves each protocol. @throws ConfigError, ExitError */
export async function connectGateway(target: Target, flags: GatewayFlags, log: Logger) {
  const { cluster, limits } = target;
  const link = linkTo(withOwnUrl(target, flags));
  link.sharedLink.connect();
  const url = link.wayIn?.() ?? '';
  const name = flags.name ?? `${cluster || 'chat'}.synod`;
  const secret = secretOf(flags);
  const pushes = pushSenderOf(link, secret, url, name);
  const irc = ircService({
    ...(flags.webPort !== undefined && { uploadUrl: new URL('upload/', url).href }),
    name,
    pushes,
    network: cluster || 'Synod',
    names: limits.chat,
    textBytes: limits.client.textBytes,
    authenticator: new Authenticator(secret, thisMachine.timers),
    connect: connectOver(link),
    machine: thisMachine,
    log,
  });
  const web = webService(link, limits.clientIntake.frameBytes);
  const http =
    flags.webPort === undefined
      ? undefined
      : new (await import('../../gateway/http/service')).HttpService(link, { url, sessionOf: irc.sessionOf }, log);
  return {
    /** The address of the web app. */
    url: url.replace(/#.*/, '') || DEFAULT_URL,
    protocols: { irc: irc.open, web },
    /** Handles the requests of the web port; undefined: there is none. */
    onRequest: http?.handle,
    hasBalancer: () => link.sharedLink.isUp,
    close: () => Promise.all([http?.close(), pushes.close()]),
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

/** The secret that all gateways of a cluster share. Made if there is none. @throws ConfigError, ExitError */
export function secretOf(flags: GatewayFlags): Uint8Array {
  const file = flags.secret ?? gatewaySecretFile(configOf(flags));
  if (makeGatewaySecret(file)) tell(`made ${file}: other gateways of this cluster need the same file`);
  return readGatewaySecret(file);
}

function pushSenderOf(link: ClusterLink, secret: Uint8Array, url: string, server: string): PushSender {
  const { publicKey, privateKey } = vapidKeysOf(secret);
  const { origin } = new URL(url || DEFAULT_URL);
  const visit = { signer: gatewaySigner(secret), nick: '', device: 'gateway', history: 0, visit: 'reading' } as const;
  const deliver: Deliver = async (...push) =>
    (await import('../../gateway/push/deliver')).deliver({ publicKey, privateKey, origin }, ...push);
  return new PushSender({
    connect: (hooks) => new Client({ ...link, ...visit, ...hooks }),
    doorKey: gatewayKeyOf(secret),
    vapid: publicKey,
    write: (push) => (push.form === 'web' ? webMessage(push) : ircMessage(push, server)),
    deliver,
    machine: thisMachine,
    log: logOf('gateway'),
  });
}
