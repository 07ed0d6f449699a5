/** Reactions: an emoji or a short word below a message. */

import { counted } from '../../../lib/format';
import { count, flag, textTo, withDefault } from '../../../lib/schema';
import { event, feature, type Happened, type Result, roomCommand } from '../../rules/feature';
import { messageIn, refuseResponse } from '../../rules/preconditions';
import { refuse } from '../../values/refusals';
import { refuseText } from '../../values/text';
import { settle } from '../notifications/inbox';

/** The maximum length of a reaction. It fits the longest emoji, and the names of custom emoji from Slack. */
export const MAX_EMOJI_UNITS = 64;
/** How many reactions one person may have on one message. At the limit, a new reaction replaces one of their earlier ones. */
export const MAX_REACTIONS_OF_PERSON = 8;
/** How many different reactions are shown below a message. The others are counted. */
const MAX_SHOWN = 24;
/** How many of the people who reacted are named in a reaction's tooltip. */
const MAX_NAMED = 10;

export interface Reaction {
  readonly emoji: string;
  /** The people who reacted, in that order, each with the nick that they had then. */
  readonly by: readonly Who[];
}
type Who = Pick<Happened, 'nick' | 'author'>;
type Reacted = { readonly reactions?: readonly Reaction[] };

const REACTION = { emoji: textTo(MAX_EMOJI_UNITS), on: withDefault(flag, true) };

const react = roomCommand('react', { index: count, ...REACTION }, (request, { index, emoji, on }, room): Result => {
  const { state, person, actor } = request;
  const target = messageIn(request, room, index);
  if (typeof target !== 'number') return target;
  if (/[\t\n]/.test(emoji)) return refuse('bad-reaction');
  const refusal = refuseText(emoji, state.limits, 'reaction') ?? refuseResponse(state, room, actor);
  if (refusal) return refusal;
  if (on) settle(request.application, person, { room: room.key, index: target });
  return request.emit(room, { kind: 'reaction', target, emoji, on });
}).publish('react to a message; index 0 is the last one, and on: false removes the reaction');

const reaction = event('reaction', {
  details: REACTION,
  format: ({ nick, emoji, on, target }) =>
    `${nick} ${on ? 'reacted with' : 'removed the reaction'} ${emoji} on message ${target}`,
  onTarget: ({ reactions: before = [] }: Reacted, { nick, author, emoji, on }): Reacted => ({
    reactions: on ? withReaction(before, emoji, { nick, author }) : without(before, emoji, { nick, author }),
  }),
  badges: ({ reactions: all = [] }: Reacted, reader) => {
    const badges = all
      .map((one) => ({ ...one, by: one.by.filter((person) => !reader.ignores(person)) }))
      .filter(({ by }) => by.length > 0)
      .map(({ emoji, by }) => {
        const isOwn = by.some(({ author }) => author === reader.person);
        const named = by.slice(0, MAX_NAMED).map(({ nick }) => nick);
        const title = `${emoji} ${named.join(', ')}${by.length > MAX_NAMED ? ` and ${by.length - MAX_NAMED} more` : ''}`;
        return { label: `${emoji} ${by.length}`, title, isOwn, command: { type: 'react', emoji, on: !isOwn } };
      });
    // The reader's own reactions are always shown, so that they can be removed.
    const shown = badges.filter(({ isOwn }, at) => isOwn || at < MAX_SHOWN);
    const label = counted(badges.length - shown.length, 'more reaction');
    return shown.length < badges.length ? [...shown, { label, title: label, isOwn: false }] : shown;
  },
});

type Incomplete = { readonly incomplete?: true };
const MISSING = 'some reactions, replies or edits may be missing';

/**
 * The history adds this event to a message if some of its reactions or other events cannot be read, because of a limit or a damaged file.
 */
const incomplete = event('incomplete', {
  format: ({ target }) => `message ${target}: ${MISSING}`,
  onTarget: (_: Incomplete): Incomplete => ({ incomplete: true }),
  badges: (message: Incomplete) => (message.incomplete ? [{ label: MISSING, title: MISSING, isOwn: false }] : []),
});

/** In a page of history, this placeholder replaces joins and other events that did not fit between the messages. It is never stored. */
const omitted = event('omitted', { format: () => 'some earlier joins and other events are not shown' });

export const reactions = feature({
  commands: [react],
  events: [reaction, incomplete, omitted],
  access: { guests: ['react'] },
});

function withReaction(all: readonly Reaction[], emoji: string, who: Who): readonly Reaction[] {
  const own = all.filter(({ by }) => by.some((one) => isSamePerson(one, who)));
  if (own.some((one) => isSameEmoji(one.emoji, emoji))) return all;
  const kept = own.length < MAX_REACTIONS_OF_PERSON ? all : without(all, (own[0] as Reaction).emoji, who);
  if (!kept.some((one) => isSameEmoji(one.emoji, emoji))) return [...kept, { emoji, by: [who] }];
  return kept.map((one) => (isSameEmoji(one.emoji, emoji) ? { ...one, by: [...one.by, who] } : one));
}

function without(all: readonly Reaction[], emoji: string, who: Who): readonly Reaction[] {
  return all.flatMap((one) => {
    if (!isSameEmoji(one.emoji, emoji)) return [one];
    const by = one.by.filter((other) => !isSamePerson(other, who));
    return by.length > 0 ? [{ ...one, by }] : [];
  });
}

/** Compares two people by numeric ID, or by nick if they have none, as imported authors may not. */
function isSamePerson(one: Who, other: Who): boolean {
  return (one.author ?? one.nick) === (other.author ?? other.nick);
}

/** Compares two emoji, ignoring the variation selector U+FE0F, which only some keyboards add. */
function isSameEmoji(one: string, other: string): boolean {
  return one.replaceAll('\ufe0f', '') === other.replaceAll('\ufe0f', '');
}
