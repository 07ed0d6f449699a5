/**
 * Local echoes: own posts that are shown at once, below the lines of the log, with a mark for their state. An echo disappears
 * when its message comes back from the log. A refused post becomes a failed line, which `/retry` posts again. Pure.
 */
import type { Command } from '../../chat/commands';
import type { AckEvent, CancelledEvent, MessageEvent, RestoredPost, SentEvent } from '../session/events';
import { kindOf, marksOf } from '../session/rooms';
import { List } from './list';
import { appendNotice, type FailedEntry, type RoomEntry, type Said, scrollToEnd } from './messages';
import type { RoomModel } from './room';

/** `queued`: not sent yet. `sent`: on its way. `committed`: in the log. */
export type EchoState = 'queued' | 'sent' | 'committed';

export interface Echo extends Said {
  readonly id: string;
  readonly state: EchoState;
  /** How often the post was sent again. */
  readonly resends: number;
  /** The post's position in the log; 0 until it is committed. */
  readonly position: number;
}

/** How many failed posts of a room can be posted again. */
const MAX_FAILED = 200;

/** A command that posts a text, to a room or to one person. */
export type PostCommand = RestoredPost['command'];

export function isPost(command: Command): command is PostCommand {
  return command.type === 'say' || command.type === 'direct';
}

/** The room in which a post is shown. */
export function roomOfPost(command: PostCommand): string {
  return command.type === 'say' ? command.room : `@${command.nick}`;
}

export function addEcho(room: RoomModel, id: string, nick: string, command: PostCommand, state: EchoState): RoomModel {
  const { text, kind, target } = command;
  return {
    ...room,
    echoes: [
      ...room.echoes,
      { id, nick, text, ...marksOf(kind), ...(target && { target }), state, resends: 0, position: 0 },
    ],
  };
}

/** The room after an event about own posts. These may belong to other rooms. */
export function afterPostNews(room: RoomModel, event: SentEvent | AckEvent | CancelledEvent): RoomModel {
  switch (event.type) {
    case 'sent': {
      const resends = new Map(event.posts.map(({ id, again }) => [id, again]));
      return changeEchoes(room, resends, (echo, again) => {
        return { ...echo, state: 'sent', resends: Math.max(echo.resends, again) };
      });
    }
    case 'ack': {
      const { id, position } = event;
      // The message may have come before its acknowledgement.
      const isHere = room.echoes.length > 0 && hasMessage(room.entries, position);
      return changeEcho(room, id, (echo) => (isHere ? undefined : { ...echo, state: 'committed', position }));
    }
    case 'cancelled':
      return changeEcho(room, event.id, () => undefined);
  }
}

/** The echoes that are left once a message has come. @param isOwn whether the message was posted in this session */
export function withoutEchoOf(
  echoes: readonly Echo[],
  { position, text }: MessageEvent,
  isOwn: boolean,
): readonly Echo[] {
  const known = echoes.findIndex((echo) => echo.position === position);
  const at = known >= 0 || !isOwn ? known : echoes.findIndex((echo) => echo.position === 0 && echo.text === text);
  return at < 0 ? echoes : echoes.filter((_, index) => index !== at);
}

/** Turns the echo of a post that was refused, or whose outcome is unknown, into a failed line. */
export function failEcho(room: RoomModel, { id, nick, text, ...how }: Echo, reason: string, time: number): RoomModel {
  const entry: FailedEntry = {
    type: 'failed',
    nick,
    text,
    ...marksOf(kindOf(how)),
    ...(how.target && { target: how.target }),
    reason,
    time,
  };
  const without = changeEcho(room, id, () => undefined);
  return {
    ...appendNotice(without, entry, `${text}: ${reason}`),
    failed: [...room.failed, entry].slice(-MAX_FAILED),
  };
}

/** Removes failed lines that are posted again, and scrolls to the end of the room, where the new posts are. */
export function withoutFailed(room: RoomModel, retried: readonly FailedEntry[]): RoomModel {
  const isLeft = (entry: RoomEntry) => entry.type !== 'failed' || !retried.includes(entry);
  return { ...scrollToEnd(room), entries: List.of([...room.entries].filter(isLeft)), failed: room.failed.filter(isLeft) };
}

/** @param change undefined removes the echo */
function changeEcho(room: RoomModel, id: string, change: (echo: Echo) => Echo | undefined): RoomModel {
  return id === '' ? room : changeEchoes(room, new Map([[id, 0]]), change);
}

function changeEchoes(
  room: RoomModel,
  ids: ReadonlyMap<string, number>,
  change: (echo: Echo, value: number) => Echo | undefined,
): RoomModel {
  if (!room.echoes.some(({ id }) => ids.has(id))) return room;
  const echoes = room.echoes.flatMap((echo) => {
    const value = ids.get(echo.id);
    return value === undefined ? [echo] : (change(echo, value) ?? []);
  });
  return { ...room, echoes };
}

/** Searches from the end, because the message may have just come. */
export function hasMessage(entries: List<RoomEntry>, position: number): boolean {
  for (let at = entries.length - 1; at >= 0; at -= 1) {
    const entry = entries.at(at);
    if (entry?.type === 'message' && entry.position <= position) return entry.position === position;
  }
  return false;
}
