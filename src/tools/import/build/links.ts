/**
 * Rewrites the `synod://` links in an export. A link contains its message's log position, and an import gives all
 * messages new positions.
 */
import { fold } from '../../../chat/values/names';
import { parseLink } from '../../../client/text/history-location';
import { type ChatRecord, MESSAGE_LINK, type RecordOf, shown } from '../../export/records';
import type { NewChat, RoomRef } from './new-chat';
import type { ImportReport } from './report';

/** A record's room and its place in the import's order, which is by `time`, and then by `ordinal`. */
interface Location {
  readonly room: string;
  readonly time: number;
  readonly ordinal: number;
}

/**
 * Yields the records unchanged. After the last one, reports the `synod://` links that the import cannot rewrite to
 * point to their messages. This works without writing anything, so a dry run reports them too.
 * @param timeOf the time by which the import sorts a record
 */
export function* reportingLostLinks(
  records: Iterable<ChatRecord>,
  timeOf: (record: RecordOf<'message' | 'event'>) => number,
  report: ImportReport,
): Iterable<ChatRecord> {
  const targets = new Map<number, Location>();
  const links: (readonly [link: string, from: Location])[] = [];
  const privateRooms = new Set<string>();
  let ordinal = 0;
  const noteLinks = (text: string | undefined, from: Location) => {
    for (const link of text?.match(MESSAGE_LINK) ?? []) links.push([link, from]);
  };
  for (const record of records) {
    ordinal += 1;
    if (record.type === 'room') {
      if (record.options?.includes('invite-only')) privateRooms.add(fold(record.name));
      noteLinks(record.topic, { room: record.name, time: Number.POSITIVE_INFINITY, ordinal });
    } else if (record.type === 'message' || record.type === 'event') {
      const location = { room: String(record.room), time: timeOf(record), ordinal };
      if (record.type === 'message' && record.position) targets.set(record.position, location);
      noteLinks(record.text, location);
    }
    yield record;
  }
  for (const [link, from] of links) {
    const { room = '', position = 0 } = parseLink(link) ?? {};
    const target = targets.get(position);
    report.lost(shown(link), {
      'the target of a synod:// link': !target,
      'a synod:// link to a later message': target && (target.time - from.time || target.ordinal - from.ordinal) >= 0,
      'a synod:// link with a former name of a private room':
        target && privateRooms.has(fold(target.room)) && from.room !== target.room && fold(room) !== fold(target.room),
    });
  }
}

export class ExportedLinks {
  /** The new room and position of each linked message that is written so far, keyed by its position in the export. */
  private readonly targets = new Map<number, { readonly room: RoomRef; readonly position: number }>();

  place({ room, position: earlier }: RecordOf<'message'>, position?: number): void {
    if (earlier && position) this.targets.set(earlier, { room, position });
  }

  /** Rewrites the links in a text. A link whose target is missing is made invalid, as its old position would lead to another message. */
  rewrite(text: string, from: RoomRef, chat: NewChat): string {
    return text.replace(MESSAGE_LINK, (_, name, earlier) => {
      const target = this.targets.get(Number(earlier));
      // The link may use a former name of the room, and exports do not include former names. Replace it with the
      // current name only if the link's readers may see that room.
      const isVisible = target && (String(target.room) === String(from) || chat.isPublic(target.room));
      if (isVisible) return chat.linkTo(target.room, target.position, from);
      return `synod://${name}/${target?.position ?? `lost-${earlier}`}`;
    });
  }
}
