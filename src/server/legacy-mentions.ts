/** Finds the unread mentions in messages of 0.2.0 (chat/legacy-mentions.ts). */

import { isPostedMessage } from '../chat/event-kinds';
import { type ChatEvent, eventsOf } from '../chat/events';
import { ReadMarkers } from '../chat/features/read-markers';
import { type LegacyMentions, SCANNED_AT_ONCE, UnscannedRooms } from '../chat/legacy-mentions';
import { findMentions, KeywordIndex } from '../chat/mentions';
import { MAX_MENTIONS } from '../chat/notified';
import { isBot, type Person, wasMember } from '../chat/people';
import { withoutErased } from '../chat/scrub';
import { encodeEntry } from '../protocol/wire/batch';
import { readPageWithLater } from '../store/history/reading';
import { unlessDamaged, type Work } from '../store/journal/file-tasks';
import type { ServerContext } from './context';

/** A page whose entry has not reached the log after this time is scanned again. */
const RETRY_MS = 2000;

export class LegacyMentionScan {
  private last = { page: '', atMs: 0 };

  constructor(private readonly context: ServerContext) {}

  tick(nowMs: number): void {
    const { chat, files, view, propose } = this.context;
    const [first] = chat.table(UnscannedRooms).byRoom.values();
    if (!first || view().role !== 'leader') return;
    const page = `${first.room} ${first.before}`;
    if (this.last.page === page && nowMs - this.last.atMs < RETRY_MS) return;
    this.last = { page, atMs: nowMs };
    files.read(
      () => scanPage(this.context, first.room, first.before),
      (entry) => propose([encodeEntry(entry)]),
      () => {},
    );
  }
}

function* scanPage({ chat, history }: ServerContext, room: string, before: number): Work<LegacyMentions> {
  const [erasedAt, { owed }] = [chat.lastErasure.round, history];
  const { members = [], floor } = chat.roomsByKey.get(room) ?? {};
  const query = { room, before, limit: SCANNED_AT_ONCE, floor: chat.floorOf(room), floorIndex: floor?.index ?? 0 };
  const page = yield* unlessDamaged(readPageWithLater(history, query));
  const messages = eventsOf(withoutErased(page?.runs ?? [], [...owed, chat.unerased])).filter(isPostedMessage);
  const people = members.flatMap((key) => chat.people.get(key) ?? []).filter((one) => !isBot(one));
  const isUnread = (person: Person | undefined, { index, position }: ChatEvent) =>
    person && wasMember(person, room, position) && index > (chat.table(ReadMarkers).indexOf(person.key, room) ?? 0);
  // In 0.2.0 a bare nick was a mention too.
  const nicks = new KeywordIndex<number>();
  for (const { number, nick } of people) nicks.set(number, [nick]);
  const found = messages.flatMap((message) => {
    const { index, position, author, text } = message;
    const { mentions } = findMentions(text, (nick) => chat.personNamed(nick)?.number);
    const named = new Set([...mentions.map(({ person }) => person), ...nicks.ownersIn(text)]);
    const to = [...named]
      .filter((one) => one !== author && isUnread(chat.personNumbered(one), message))
      .slice(0, MAX_MENTIONS);
    return to.length === 0
      ? []
      : { index, position, author, isOfBot: isBot(chat.personNumbered(author) ?? { role: 'member' }), to };
  });
  const [oldest] = messages;
  const next = page?.more && oldest && people.some((one) => isUnread(one, oldest)) ? oldest.index : 0;
  return { type: 'legacy-mentions', room, before, next, erasedAt, found };
}
