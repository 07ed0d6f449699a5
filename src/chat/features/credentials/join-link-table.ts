/**
 * The table with the details of join links that their rows in `Credentials` do not hold. The commands are in
 * chat/features/accounts/join-links.ts, and newcomers use a link in open-session.ts.
 */

import { count, flag, listOf, type Of, record, text, textLike } from '../../../lib/schema';
import type { Credential } from '../../state/credentials';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { CODE_HASH } from '../../values/ids';
import { JOIN_LINKS } from '../../values/limits';

const JoinLink = record({
  number: count,
  code: textLike(CODE_HASH, 'the hash of a code'),
  maxUses: count,
  /** The keys of the rooms that people who use the link start in. */
  rooms: listOf(record({ room: text, wasPrivate: flag }), JOIN_LINKS.maxRooms),
  /** The numeric IDs of the people who joined with the link. */
  joined: listOf(count, JOIN_LINKS.maxUses),
});
export type JoinLink = Of<typeof JoinLink>;

/**
 * The join links. One that no longer works stays until the table is full, so that admins can still see who joined with
 * it.
 */
export const JoinLinks = table('joinLinks', {
  row: JoinLink,
  key: ({ code }) => code,
  bounds: () => ({ rows: JOIN_LINKS.maxLinks, joined: JOIN_LINKS.maxUses }),
});

export function statusOfLink(state: ChatState, link: Credential) {
  if (link.isRevoked) return 'revoked';
  return link.usesLeft === 0 ? 'used up' : state.isUsable(link) ? 'open' : 'expired';
}

/**
 * The keys of the rooms that a person who joins with this link starts in. Rooms that have become private since the link
 * was created are left out.
 */
export function roomsOfLink(state: ChatState, { rooms }: JoinLink): readonly string[] {
  return rooms.flatMap(({ room, wasPrivate }) => {
    const options = state.roomsByKey.get(room)?.options;
    return !options || options.includes('archived') || (options.includes('invite-only') && !wasPrivate) ? [] : [room];
  });
}
