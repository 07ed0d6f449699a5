/** The state of join links. The commands are in features/join-links.ts, and newcomers use a link in open-session.ts. */
import { count, flag, listOf, type Of, record, text, textLike } from '../../lib/schema';
import { CODE_HASH, PersonKey } from '../ids';
import { JOIN_LINKS } from '../limits';
import type { ChatState } from '../state/state';
import { table } from '../state/table';

const JoinLink = record({
  number: count,
  code: textLike(CODE_HASH, 'the hash of a code'),
  /** The admin who created the link. They count as the inviter, so each newcomer has a budget of their own (budgets.ts). */
  by: PersonKey,
  /** When the link expires, on the monotonic clock. */
  until: count,
  isRevoked: flag,
  maxUses: count,
  /** The rooms to start in, by key. */
  rooms: listOf(record({ room: text, wasPrivate: flag }), JOIN_LINKS.maxRooms),
  /** The numbers of the people who came by the link. */
  joined: listOf(count, JOIN_LINKS.maxUses),
});
export type JoinLink = Of<typeof JoinLink>;

/** Links that have ended stay until their place is needed, so that admins still see who came by them. */
export const JoinLinks = table('joinLinks', {
  row: JoinLink,
  key: ({ code }) => code,
  bounds: () => ({ rows: JOIN_LINKS.maxLinks, joined: JOIN_LINKS.maxUses }),
});

export function statusOfLink(state: ChatState, { isRevoked, joined, maxUses, until }: JoinLink) {
  if (isRevoked) return 'revoked';
  return joined.length >= maxUses ? 'used up' : until < state.monotonicTime ? 'expired' : 'open';
}

/** Revokes all links that a person has created, or everybody's. */
export function revokeJoinLinks(state: ChatState, by?: PersonKey): void {
  const links = state.table(JoinLinks);
  for (const link of links.rows())
    if (link.by === (by ?? link.by) && statusOfLink(state, link) === 'open') links.put({ ...link, isRevoked: true });
}

/** The keys of the rooms that a newcomer starts in. A link does not open a room that was made private after its creation. */
export function roomsOfLink(state: ChatState, { rooms }: JoinLink): readonly string[] {
  return rooms.flatMap(({ room, wasPrivate }) => {
    const options = state.roomsByKey.get(room)?.options;
    return !options || options.includes('archived') || (options.includes('invite-only') && !wasPrivate) ? [] : [room];
  });
}
