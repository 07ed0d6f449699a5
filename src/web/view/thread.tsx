/** The thread panel, which has its own message input. */

import type { ComponentChildren } from 'preact';
import { roomLabel } from '../../chat/values/names';
import { toggleFollow } from '../../ui/thread';
import type { Chat } from '../core/chat';
import { Icon } from '../core/icon';
import { Composer } from './composer';
import { Conversation } from './conversation';
import { Panel } from './panel';
import { JoinPrompt } from './room-intro';

/**
 * Renders the open thread.
 * @param props.children notices to show above the input
 */
export function ThreadView({ chat, children }: { chat: Chat; children: ComponentChildren }) {
  const { thread } = chat.model;
  if (!thread) return null;
  const { preview } = chat.model.current;
  const follow = !preview && (
    <button type="button" class="action" onClick={() => chat.act(toggleFollow)}>
      <Icon name={thread.isFollowed ? 'bell-off' : 'bell'} /> {thread.isFollowed ? 'Unfollow' : 'Follow'}
    </button>
  );
  return (
    <Panel chat={chat} title="Thread" note={`in ${roomLabel(thread.name)}`} action={follow}>
      <Conversation key={thread.draftId} chat={chat} pane="thread" />
      {children}
      {preview ? <JoinPrompt chat={chat} /> : <Composer chat={chat} pane="thread" />}
    </Panel>
  );
}
