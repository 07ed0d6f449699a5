/** How clients and servers refer to a room whose name may change (ADR 66). */

export interface RoomRef {
  /** The room's name. For a direct conversation, `@` and the nicks of the other people: `@bob,carol`. */
  readonly room: string;
  /** The permanent ID of the room or conversation, if it is known. */
  readonly roomId?: number | undefined;
}

/** What a command or query takes in place of a name, such as `dev#17` or `@bob#18`. The ID decides, and the name is only a label. */
export function addressOf({ room, roomId }: RoomRef): string {
  return roomId ? `${parseAddress(room).room}#${roomId}` : room;
}

export function parseAddress(address: string): RoomRef {
  const suffix = /(?!^)#(\d{1,16})$/.exec(address);
  return suffix ? { room: address.slice(0, suffix.index), roomId: Number(suffix[1]) } : { room: address };
}

/** An address as people see it: without the ID, unless it has no name. */
export function labelOf(address: string): string {
  const { room } = parseAddress(address);
  return room === '@' ? address : room;
}
