/** Generates the data of a chat that has been used for years. The same size gives the same people, rooms and messages in every build. */
import { randomBytes } from 'node:crypto';
import type { Command } from '../../src/chat/api/commands';
import { randomInt, seededRandom } from '../../src/lib/prng';
import { progress } from '../../test/support/harness/command';
import { type Filling, nickOf } from '../history/filling';

export interface Size {
  readonly messages: number;
  readonly people: number;
  readonly rooms: number;
  readonly filesMb: number;
}

export const MB = 2 ** 20;
/** The room that all users are in. One in every 200 messages is posted there. */
export const LOBBY = 'lobby';
/**
 * `QUIET_ROOM` and `THREAD_ROOM` each have `PAGE` messages, spread over the whole history, however large the chat is. In `THREAD_ROOM`, all
 * of these messages belong to one thread.
 */
export const QUIET_ROOM = 'quiet';
export const THREAD_ROOM = 'thread';
/** This room has `PAGE` messages at the start of the history, and none later. */
export const DEAD_ROOM = 'dead';
export const PAGE = 50;
/** Only the oldest message has this word. */
export const RARE_WORD = 'tulip4711';
const ROUND_MESSAGES = 20;
const CHUNK_BYTES = 64 * 1024;

const random = seededRandom(1);
const pick = (count: number) => randomInt(random, 0, count);
const WORDS = Array.from({ length: 50_000 }, () => pick(36 ** (3 + pick(4))).toString(36));
export const COMMON_WORD = WORDS[0] as string;
/** Generates a message of about 100 bytes. Word frequencies follow Zipf's law, as in a natural language. */
const newText = () => Array.from({ length: 18 }, () => WORDS[Math.floor(WORDS.length ** random.next()) - 1]).join(' ');

export const say = (room: string, text = newText()) => ({ type: 'say', room, kind: 'message', text }) as const;

/** Generates the chat. Person 0 has the public key `firstKey` and is in 200 rooms. Everybody else is in 25 rooms. */
export async function generate(filling: Filling, size: Size, firstKey: string): Promise<void> {
  const roomsOf: string[][] = [];
  for (let person = 0; person < size.people; person += 1) {
    const own = new Set<string>();
    while (own.size < Math.min(size.rooms, person === 0 ? 196 : 24)) own.add(`room-${pick(size.rooms)}`);
    roomsOf.push([...own]);
    if (person === 0) filling.addPerson(person, [LOBBY, QUIET_ROOM, THREAD_ROOM, DEAD_ROOM, ...own], firstKey);
    else filling.addPerson(person, [LOBBY, ...own]);
    if (filling.isSegmentDue) await filling.writeSegment();
  }
  await talk(filling, size, roomsOf);
  for (const [person, own] of [...roomsOf.entries()].reverse()) {
    const markers = [LOBBY, ...own].flatMap((room): Command[] => {
      const index = filling.chat.roomsByKey.get(room)?.messages;
      return index ? [{ type: 'read', room, index }] : [];
    });
    filling.post(person, ...markers, { type: 'close' });
  }
  await filling.end();
}

async function talk(
  filling: Filling,
  { messages, people, filesMb }: Size,
  roomsOf: readonly string[][],
): Promise<void> {
  const roomOf = (person: number) => roomsOf[person]?.[pick(roomsOf[person].length)] ?? LOBBY;
  const newMessage = (person: number): Command =>
    pick(10) === 0
      ? filling.directMessage(nickOf((person + 1 + pick(4)) % people), newText())
      : say(pick(200) === 0 ? LOBBY : roomOf(person));
  filling.post(0, say(THREAD_ROOM, RARE_WORD));
  filling.post(0, ...Array.from({ length: PAGE }, () => say(DEAD_ROOM)));
  for (let said = 0, files = 0, replies = 0; said < messages;) {
    const authors = Array.from({ length: Math.min(ROUND_MESSAGES, messages - said) }, () => pick(people));
    filling.apply(...authors.map((person) => filling.group(person, newMessage(person))));
    said += authors.length;
    for (; replies < (PAGE * said) / messages; replies += 1)
      filling.post(0, say(LOBBY), say(QUIET_ROOM), { ...say(THREAD_ROOM), target: 1 });
    for (; files < (filesMb * said) / messages; files += 1) shareFile(filling, files % people, roomOf(files % people));
    if (!filling.isSegmentDue) continue;
    await filling.writeSegment();
    progress(`generating: ${said} of ${messages} messages`);
  }
}

function shareFile(filling: Filling, person: number, room: string): void {
  const { build, chat } = filling;
  const secret = randomBytes(16).toString('hex');
  const file = build.idOfSecret(secret);
  filling.post(person, { type: 'upload', secret, room, bytes: MB, previewBytes: 0 });
  const number = chat.table(build.Files).get(file)?.number ?? 0;
  for (let index = 1; index <= MB / CHUNK_BYTES; index += 1)
    filling.apply({ type: 'chunk', file, number, index, bytes: randomBytes(CHUNK_BYTES) });
  filling.post(person, { type: 'share', room, file, name: 'a.bin', text: '' });
}
