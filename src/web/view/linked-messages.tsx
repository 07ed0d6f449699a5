/** Draws previews of the messages to which a message links (ADR 92). It is loaded lazily, together with the cards. */

import { linkTo } from '../../client/text/history-location';
import { namedLabel } from '../../client/text/names';
import { sanitizeLine } from '../../client/text/sanitize';
import { excerptOf, linkedBy, NOTES, restrictionOf } from '../../ui/linked-messages';
import { Nick } from './avatar';
import { momentOf } from './day';
import type { Props } from './message-menu';

export function LinkedMessages({ chat: { model }, message }: Props) {
  return linkedBy(model, message).map((one) => {
    if (typeof one === 'string') return <p class="linked">{NOTES[one]}</p>;
    return (
      <a class="linked" href={`#${linkTo(one.room, one.position, model.nick)}`}>
        <Nick of={one} bot={one.bot} /> · <bdi>{sanitizeLine(namedLabel(model.profiles, one.room))}</bdi> ·{' '}
        {sanitizeLine([momentOf(one.time, model.time), ...restrictionOf(model, one, message)].join(' · '))}
        <bdi class="excerpt">{sanitizeLine(excerptOf(model, one))}</bdi>
      </a>
    );
  });
}
