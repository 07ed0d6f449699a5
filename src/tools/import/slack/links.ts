/** Turns Slack's links to imported messages into `synod://` links. These name a log position, which a message gets only when it is written. Pure. */
import type { NewChat, RoomRef } from '../build/new-chat';
import type { ImportReport } from '../build/report';

/** Captures a channel's ID, or in old links its name, and a message's ID. Not inside another URL. */
const LINK = /(?<![/=])https?:\/\/[\w.-]+\.slack(?:-gov)?\.com\/archives\/([\w-]+)\/p(\d{16})\b(?:\?[\w=&.%-]*\w)?/g;

export class SlackLinks {
  /** By the ID and the name of each channel. */
  readonly rooms = new Map<string, RoomRef>();
  private readonly linkedIds = new Set<number | undefined>();
  /** The linked messages that are imported, by room and ID. */
  private readonly positions = new Map<string, number | undefined>();
  private readonly found: { target: string; isAllowed: boolean; where: string }[] = [];

  /** Call this for all texts first, so that only linked messages have to be remembered. */
  scan(json: string): void {
    for (const [, id] of json.matchAll(/\/p(\d{16})/g)) this.linkedIds.add(Number(id));
  }

  /** Notes that a message is imported, and later where. Of several with one ID, the first counts. */
  place({ room, id }: { room: RoomRef; id?: number | undefined }, position?: number): void {
    if (this.linkedIds.has(id) && !this.positions.get(`${room} ${id}`)) this.positions.set(`${room} ${id}`, position);
  }

  count(text: string, from: RoomRef, where: string): void {
    for (const [, channel = '', id] of text.matchAll(LINK)) {
      const to = this.rooms.get(channel) ?? '';
      this.found.push({ target: `${to} ${id}`, isAllowed: mayLink(from, to), where });
    }
  }

  reportTo(report: ImportReport): void {
    for (const { target, isAllowed, where } of this.found) {
      const why = isAllowed ? 'its message is not imported' : 'it would name the people of a direct message';
      if (isAllowed && this.positions.has(target)) report.imported('links');
      else report.skipped('links', `still leads to Slack, as ${why}`, where);
    }
  }

  /** Replaces the links to the messages that are written so far. */
  rewrite(text: string, from: RoomRef, chat: NewChat): string {
    return text.replace(LINK, (link, channel, id) => {
      const to = this.rooms.get(channel) ?? '';
      const position = this.positions.get(`${to} ${id}`);
      return position && mayLink(from, to) ? chat.linkTo(to, position, from) : link;
    });
  }
}

export function hasSlackLink(text: string): boolean {
  return text.search(LINK) >= 0;
}

function mayLink(from: RoomRef, to: RoomRef): boolean {
  return typeof to === 'string' || (typeof from !== 'string' && from.every((one) => to.includes(one)));
}
