/**
 * The buttons at the top of a room that lead to unread messages above the visible ones, and to unread thread replies.
 */

import { countsOf } from '../../ui/attention';
import { goToFirstUnread } from '../../ui/goto';
import { jumpToLatest } from '../../ui/read-markers';
import type { Chat } from '../core/chat';
import { Icon } from '../core/icon';
import { showPanel } from './panel';

export function UnreadBar({ chat }: { chat: Chat }) {
  const { model, visible } = chat;
  const [firstUnread = Number.POSITIVE_INFINITY] = model.current.unreadSet.ranges;
  const isAbove = firstUnread < (visible?.range[0] ?? 0);
  const inThreads = countsOf(model.current).replies;
  return (
    <div class="unread-bar">
      {isAbove && (
        <>
          <button type="button" class="primary" onClick={() => chat.act(goToFirstUnread)}>
            <Icon name="up" /> First unread
          </button>
          <button type="button" onClick={() => chat.act(jumpToLatest)}>
            Mark read
          </button>
        </>
      )}
      {inThreads > 0 && (
        <button type="button" onClick={() => showPanel(chat, 'inbox')}>
          <Icon name="thread" /> {inThreads} unread in threads
        </button>
      )}
    </div>
  );
}
