/**
 * Turns Slack's links to imported messages into `synod://` links. A `synod://` link contains the message's log
 * position, which is assigned only when the message is written, so the links are rewritten as the history is written.
 */
import type { NewChat, RoomRef } from '../build/new-chat';
import type { ImportReport } from '../build/report';

/**
 * Matches a Slack message link that is not part of another URL. Captures the channel's ID (in old links, its name) and
 * the message's ID.
 */
const LINK = /(?<![/=])https?:\/\/[\w.-]+\.slack(?:-gov)?\.com\/archives\/([\w-]+)\/p(\d{16})\b(?:\?[\w=&.%-]*\w)?/g;

export class SlackLinks {
  /** The room that each channel becomes, keyed by both the channel's ID and its name. */
  readonly rooms = new Map<string, RoomRef>();
  private readonly linkedIds = new Set<number | undefined>();
  /** The log position of each imported message that a link points to, by room and Slack ID; undefined until the message is written. */
  private readonly positions = new Map<string, number | undefined>();
  private readonly found: { target: string; isAllowed: boolean; where: string }[] = [];

  /**
   * Collects the IDs of the messages that a text links to. Call this for all texts first, so that only the positions of
   * linked messages have to be remembered.
   */
  scan(json: string): void {
    for (const [, id] of json.matchAll(/\/p(\d{16})/g)) this.linkedIds.add(Number(id));
  }

  /**
   * Tracks a message that links may point to. It is called once without `position`, to record that the message will be
   * imported, and again with its log position once it is written. If several messages share an ID, links point to the
   * first.
   */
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
