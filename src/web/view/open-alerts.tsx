/** The list of the room's open alerts, the most severe first. Loaded lazily. */

import type { RenderableProps } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { queryOf } from '../../chat/api/queries';
import { sanitizeLine } from '../../client/text/sanitize';
import { counted } from '../../lib/format';
import { alertView, type OpenAlert } from '../../ui/cards';
import { goToPlace } from '../../ui/goto';
import { idOrName } from '../../ui/rooms';
import type { Chat } from '../core/chat';
import { focusRoom } from '../core/focus';
import { sentence } from '../core/notice-text';
import { ResolveButton, State } from './cards';
import { momentOf } from './day';
import { Empty } from './message-card';
import { useSubscription } from './use-subscription';

export function OpenAlerts({ chat }: { chat: Chat }) {
  const { openAlerts } = chat.model;
  // Only one card lists its alerts at a time, because a session has a limited number of subscriptions.
  const [expanded, setExpanded] = useState(0);
  return (
    <div class="cards">
      {openAlerts.length === 0 && (
        <Empty icon="check" title="Nothing is firing">
          All alerts of this room are resolved.
        </Empty>
      )}
      <ul>
        {openAlerts.map((row) => {
          const isExpanded = row.firing > 1 && row.index === expanded;
          return (
            <Row key={row.index} chat={chat} row={row}>
              {row.firing > 1 && (
                <button
                  type="button"
                  class="link"
                  aria-expanded={isExpanded}
                  onClick={() => setExpanded(isExpanded ? 0 : row.index)}
                >
                  {isExpanded ? 'Hide' : 'Show'} {counted(row.firing, 'alert')}
                </button>
              )}
              {isExpanded && <AlertsOfCard chat={chat} index={row.index} />}
            </Row>
          );
        })}
      </ul>
    </div>
  );
}

function Row({ chat, row, children }: RenderableProps<{ chat: Chat; row: OpenAlert }>) {
  const { model, navigation } = chat;
  const { index, title, severity, stale, calling } = row;
  const { color, notes } = alertView({ ...row, state: 'firing', total: 1 }, row, model.time);
  const facts = [...notes.filter((note) => note !== severity), ...(calling ? ['not acknowledged'] : [])];
  const show = () => {
    if (navigation.coversRoom) focusRoom();
    navigation.beforeJump(model.current.name);
    chat.act((now) => goToPlace(now, `#${index}`));
  };
  return (
    <li class={`framed ${stale ? 'stale' : 'firing'}`} data-color={color}>
      <button type="button" class="card item" onClick={show}>
        <bdi class="card-title">{sanitizeLine(title)}</bdi>
        <State color={color} word={severity} />
        <small>{facts.join(' · ')}</small>
      </button>
      <ResolveButton chat={chat} index={index} title={title} />
      {children}
    </li>
  );
}

function AlertsOfCard({ chat, index }: { chat: Chat; index: number }) {
  const { model } = chat;
  const answer = useSubscription(chat, queryOf('alerts', { room: idOrName(model, model.current.name), index }));
  // Memoize the list, because a flood of alerts can have thousands of rows, and the panel is rendered every second.
  return useMemo(() => {
    if (answer?.what !== 'alerts') return <p class="muted">Loading…</p>;
    if (answer.refusal) return <p class="muted">{sentence(answer.refusal)}</p>;
    return (
      <ul>
        {answer.rows.map(({ key, label, severity, since, stale }) => (
          <li key={key}>
            <bdi>{sanitizeLine(label || key)}</bdi>{' '}
            <small>
              {severity} · {momentOf(since, model.time)}
              {stale && ' · stale'}
            </small>
          </li>
        ))}
      </ul>
    );
  }, [answer]);
}
