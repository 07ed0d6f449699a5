/** The state of join links. The commands are in features/join-links.ts, and newcomers use a link in open-session.ts. */
import { count, flag, listOf, type Of, record, text, textLike } from '../../lib/schema';
import { CODE_HASH, PersonKey } from '../ids';
import { JOIN_LINKS } from '../limits';
import { maxRoomKeyUnits } from '../rooms/rooms';
import { MapTable } from '../state/keyed-table';
import type { TableFormat } from '../state/table';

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
export class JoinLinks extends MapTable<JoinLink> {
  static readonly format: TableFormat<JoinLink> = {
    name: 'joinLinks',
    row: JoinLink,
    check: ({ code }, snapshot) => snapshot.once('join link', code),
    bounds: (limits) => ({ 'joinLinks.rooms.room': maxRoomKeyUnits(limits), 'joinLinks.joined': JOIN_LINKS.maxUses }),
  };

  protected put(link: JoinLink): void {
    this.byKey.set(link.code, link);
  }

  statusOf({ isRevoked, joined, maxUses, until }: JoinLink): 'open' | 'revoked' | 'used up' | 'expired' {
    if (isRevoked) return 'revoked';
    return joined.length >= maxUses ? 'used up' : until < this.state.monotonicTime ? 'expired' : 'open';
  }

  set(link: JoinLink): void {
    this.put(link);
    this.state.note(
      `join link ${JSON.stringify([link.code, link.by, link.until, link.isRevoked, link.maxUses, link.rooms, link.joined.length])}`,
    );
  }

  delete({ code }: JoinLink): void {
    this.byKey.delete(code);
    this.state.note(`no join link ${code}`);
  }

  /** Revokes all links that a person has created, or everybody's. */
  revokeAll(by?: PersonKey): void {
    for (const link of this.rows())
      if (link.by === (by ?? link.by) && this.statusOf(link) === 'open') this.set({ ...link, isRevoked: true });
  }

  onRoomDeleted(key: string): void {
    for (const link of this.rows()) {
      const rooms = link.rooms.filter(({ room }) => room !== key);
      if (rooms.length < link.rooms.length) this.set({ ...link, rooms });
    }
  }

  onRoomRemoved(key: string): void {
    this.onRoomDeleted(key);
  }

  /** The keys of the rooms that a newcomer starts in. A link does not open a room that was made private after its creation. */
  roomsOf({ rooms }: JoinLink): readonly string[] {
    return rooms.flatMap(({ room, wasPrivate }) => {
      const options = this.state.roomsByKey.get(room)?.options;
      return !options || options.includes('archived') || (options.includes('invite-only') && !wasPrivate) ? [] : [room];
    });
  }
}
