/**
 * Records what people did and saw in one room, and checks that a correct chat could have behaved that way. It imports nothing, so that it
 * is independent of Synod's code.
 */

/** One process records all events, so their order is that of real time. No two posts have the same text. */
export interface HistoryEvent {
  /**
   * `post` is recorded before the client gets the text to send. `ack` is recorded after the client has confirmed the post, and `saw` after
   * it has shown the message. `kept` means that the room had this message when it was read at the end.
   */
  readonly type: 'post' | 'ack' | 'saw' | 'kept';
  readonly who: string;
  readonly text: string;
  readonly atMs: number;
}

export type History = readonly HistoryEvent[];

export function toJsonLines(history: readonly object[]): string {
  return history.map((event) => `${JSON.stringify(event)}\n`).join('');
}

/**
 * Checks a history for lost, duplicated, invented and reordered messages. It assumes that everybody who posts was in the room from its
 * first message to its last.
 * @returns a sentence for each violation
 */
export function violationsOf(history: History): string[] {
  const kept = history.filter(({ type }) => type === 'kept').map(({ text }) => text);
  const places = new Map(kept.map((text, place) => [text, place]));
  return [...exactlyOnce(history, places), ...oneOrder(history, kept), ...realTimeOrder(history, places)];
}

/** The index of each message in the room, by text. */
type Places = ReadonlyMap<string, number>;

function* exactlyOnce(history: History, places: Places): Iterable<string> {
  const past = { post: new Set(), ack: new Set(), saw: new Set(), kept: new Set() };
  for (const { type, text } of history) {
    const isRepeated = past[type].has(text);
    past[type].add(text);
    if (!past.post.has(text) && !isRepeated) yield `invented: nobody had posted ${text}`;
    if (type === 'kept' && isRepeated) yield `twice: the room has ${text} again`;
    if (type === 'ack' && isRepeated) yield `twice: ${text} was acknowledged again`;
    if (type === 'ack' && !places.has(text)) yield `lost: ${text} was acknowledged, and the room does not have it`;
  }
  if (past.ack.size === 0) yield 'empty: nothing was acknowledged';
}

/** Checks that everybody saw exactly the room's messages, in order. Reports only the first difference for each person. */
function* oneOrder(history: History, kept: readonly string[]): Iterable<string> {
  const transcripts = new Map<string, string[]>();
  for (const { type, who, text } of history) {
    if (type !== 'kept' && !transcripts.has(who)) transcripts.set(who, []);
    if (type === 'saw') transcripts.get(who)?.push(text);
  }
  for (const [who, seen] of transcripts) {
    const at = (seen.length > kept.length ? seen : kept).findIndex((_, place) => seen[place] !== kept[place]);
    if (at >= 0) yield `order: line ${at + 1} is ${kept[at] ?? 'missing'}, and ${who} saw ${seen[at] ?? 'nothing'}`;
  }
}

/** Checks that a post comes after all messages that were acknowledged or seen before it, and after its author's earlier posts. */
function* realTimeOrder(history: History, places: Places): Iterable<string> {
  let known = { text: '', place: -1 };
  const lastPosts = new Map<string, typeof known>();
  for (const { type, who, text } of history) {
    const place = places.get(text);
    if (place === undefined) continue;
    if (type === 'post') {
      const own = lastPosts.get(who);
      if (place < known.place) yield `real time: ${text} is before ${known.text}, which was known before it was posted`;
      if (own && place < own.place) yield `own order: ${text} is before ${own.text}, which ${who} posted first`;
      lastPosts.set(who, { text, place });
    } else if (place > known.place) known = { text, place };
  }
}
