/**
 * Invitation links. A link opens the web app in a browser, and contains all that a terminal client needs to reach the cluster:
 *
 *   https://chat.example.org/#join=CODE/nick=bob/cluster=team/at=node1:7400,node2:7408/key=KEYS
 *
 * KEYS are the balancers' public key and the clients' secret key, in base64url. Browsers never send the part after `#`.
 */

import path from 'node:path';
import { attempt } from '../../lib/attempt';
import { xdgFolder } from '../../lib/files';
import { linkParts } from '../../lib/format';
import { z85, z85Decoded } from '../../lib/z85';
import { isAddress, isWebAppUrl, MAX_BALANCERS } from '../schema';
import { CLIENT } from './holders';
import { type KeyFile, publicKeyOf, readClientKey } from './key-file';

/** The URL at which `npm start` serves the web app. */
export const DEFAULT_URL = 'http://localhost:6680';
const KEY_BYTES = 32;

export interface Invitation {
  readonly code: string;
  readonly nick: string | undefined;
  readonly room: string | undefined;
  /** The client key and balancer addresses from the link; undefined if it has none. */
  readonly key: KeyFile | undefined;
}

/** The web app's URL with a trailing slash, without which a browser would resolve relative URLs against the parent path. */
export function webAppAddress(url: string): string {
  const address = new URL(url);
  address.pathname = address.pathname.replace(/\/?$/, '/');
  return address.href;
}

/** The part of an invitation link that is the same for all invitees. `linkOf` in client/session/invitations.ts adds the rest. */
export function baseLinkOf(url: string, endpoints: readonly string[], key: KeyFile | undefined): string {
  if (!key?.balancer) return `${webAppAddress(url)}#`;
  const keys = Buffer.concat([key.balancer.publicKey, key.secretKey].map(z85Decoded));
  const at = endpoints.map((address) => address.slice('tcp://'.length).replace('[', '%5B').replace(']', '%5D'));
  return `${webAppAddress(url)}#cluster=${key.cluster}/at=${at.join(',')}/key=${keys.toString('base64url')}`;
}

/** Parses an invitation link. Returns undefined if the text is not such a link, or is incomplete. */
export function parseInvitation(link: string): Invitation | undefined {
  const [url = '', fragment = ''] = link.trim().split('#');
  const parts = linkParts(fragment);
  const [code, nick, room, cluster, at, key] = ['join', 'nick', 'room', 'cluster', 'at', 'key'].map(
    (name) => parts.get(name) ?? undefined,
  );
  if (!code || !isWebAppUrl(url)) return undefined;
  if (cluster === undefined) return { code, nick, room, key: undefined };
  const [address = '', ...others] = (at ?? '').split(',').map((one) => `tcp://${one}`);
  const keys = Buffer.from(key ?? '', 'base64url');
  if (keys.length !== 2 * KEY_BYTES || others.length >= MAX_BALANCERS || ![address, ...others].every(isAddress))
    return undefined;
  const secret = keys.subarray(KEY_BYTES);
  const balancer = { address, others, publicKey: z85(keys.subarray(0, KEY_BYTES)) };
  return {
    code,
    nick,
    room,
    key: { cluster, holder: CLIENT, publicKey: publicKeyOf(secret), secretKey: z85(secret), balancer, url },
  };
}

/** The file that stores the client key from the last invitation link that was used successfully. */
export function joinedKeyFile(): string {
  return path.join(xdgFolder(process.env, 'XDG_DATA_HOME', '.local/share'), 'synod', `${CLIENT}.key`);
}

/** Reads the client key that the last successful invitation link has stored. Returns undefined if the file is missing or unusable. */
export function readJoinedKey(): KeyFile | undefined {
  return attempt(() => readClientKey(joinedKeyFile()));
}
