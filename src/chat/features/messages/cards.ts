/** Messages that programs post as cards (ADR 83). */

import { count, flag, nameOrId, withDefault } from '../../../lib/schema';
import { roomOfKey } from '../../rules/application';
import { aboutMessage, command, feature, type Result, roomCommand } from '../../rules/feature';
import { isBot } from '../../state/people';
import { Cards, refuseCards, textOfCards } from '../../values/cards';
import { refuse } from '../../values/refusals';
import { REPLY_FIELDS } from '../../values/replies';
import { applyEdit } from './message-changes';
import { destinationOf, refuseSender, refuseTarget } from './messages';

const postCards = command(
  'post-cards',
  { room: nameOrId, cards: Cards, ...REPLY_FIELDS, urgent: withDefault(flag, false) },
  (request, sent): Result => {
    const { state, person, actor } = request;
    const { cards, target } = sent;
    if (!isBot(person)) return refuse('cards-for-bots');
    const key = refuseCards(cards, state.limits) ?? destinationOf(state, actor, sent.room);
    if (typeof key !== 'string') return key;
    const room = state.roomsByKey.get(key);
    const threadOnly = target === undefined ? undefined : !sent.inRoom;
    const refusal = refuseTarget(state, person, key, sent) ?? (room && refuseSender(state, room, actor, sent));
    if (refusal) return refusal;
    state.edit(request.author.session).messages += 1;
    const message = { kind: 'message', text: textOfCards(cards), target, threadOnly, cards } as const;
    return request.emit(roomOfKey(state, key, key, person), message);
  },
);

const editCards = roomCommand(
  'edit-cards',
  { index: count, cards: Cards },
  (request, { index, cards }, room): Result => {
    const refusal = isBot(request.person) ? refuseCards(cards, request.state.limits) : refuse('cards-for-bots');
    return refusal ?? applyEdit(request, room, index, textOfCards(cards), cards);
  },
);

export const cards = feature({
  commands: [postCards, aboutMessage(editCards)],
  access: { webhooks: ['post-cards'] },
});
