/** Keeps the `synod://` links of an export on their messages, which get new positions in an import. Pure. */
import { type ChatRecord, MESSAGE_LINK, type RecordOf, shown } from '../export/records';
import type { NewChat, RoomRef } from './new-chat';
import type { ImportReport } from './report';

/** Passes the records on, and at their end reports the linked messages that were not among them. */
export function* reportingLostLinks(records: Iterable<ChatRecord>, report: ImportReport): Iterable<ChatRecord> {
  const [found, linked] = [new Set<number>(), new Map<number, string>()];
  for (const record of records) {
    if (record.type === 'message' && record.position) found.add(record.position);
    const text = record.type === 'room' ? record.topic : 'text' in record ? record.text : '';
    for (const [link, , position] of text?.matchAll(MESSAGE_LINK) ?? []) linked.set(Number(position), link);
    yield record;
  }
  for (const [position, link] of linked)
    if (!found.has(position)) report.skipped('other', 'the target of a synod:// link', shown(link));
}

export class ExportedLinks {
  /** The linked messages that are written so far, by their earlier positions. */
  private readonly targets = new Map<number, { readonly room: RoomRef; readonly position: number }>();

  place({ room, position: earlier }: RecordOf<'message'>, position?: number): void {
    if (earlier && position) this.targets.set(earlier, { room, position });
  }

  /** A link without a target is made invalid, because its position would lead to another message. */
  rewrite(text: string, from: RoomRef, chat: NewChat): string {
    return text.replace(MESSAGE_LINK, (_, name, earlier) => {
      const target = this.targets.get(Number(earlier));
      // The link may have a former name, which an export lacks. The present one is for those who can see the room.
      const isVisible = target && (String(target.room) === String(from) || chat.isPublic(target.room));
      if (isVisible) return chat.linkTo(target.room, target.position, from);
      return `synod://${name}/${target?.position ?? `lost-${earlier}`}`;
    });
  }
}
