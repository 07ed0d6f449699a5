import { fold, isConversation, nicksIn } from '../../chat/values/names';
import { namesOf } from '../../client/text/names';
import { sanitize } from '../../client/text/sanitize';
import { NO_ROOM } from '../../ui/rooms';
import { DialogButton } from '../core/catalog';
import type { Chat } from '../core/chat';
import { Icon } from '../core/icon';

/** The introduction above a room's first message, or the placeholder for a user who is in no room. */
export function RoomIntro({ chat }: { chat: Chat }) {
  const { name, isPrivate, isPlaceholder, deletedThrough } = chat.model.current;
  const { profiles, nick } = chat.model;
  const isOwn = fold(name) === fold(`@${nick}`);
  if (isPlaceholder) return null;
  if (name === NO_ROOM)
    return (
      <div class="beginning empty">
        <Icon name="compass" />
        <h2>You are not in any room</h2>
        <div class="choices">
          <DialogButton chat={chat} to="rooms" label="Find a room" />
          <DialogButton chat={chat} to="new-room" label="Create a room" />
        </div>
      </div>
    );
  if (deletedThrough > 0)
    return (
      <div class="beginning empty">
        <p>Earlier messages were deleted.</p>
      </div>
    );
  if (isConversation(name))
    return (
      <div class="beginning empty">
        <Icon name="thread" />
        <h2>
          {isOwn
            ? 'Notes to yourself'
            : ['You and ', <bdi>{sanitize(namesOf(profiles, nicksIn(name)).join(', '))}</bdi>]}
        </h2>
        <p>{isOwn ? 'Keep drafts, links and files here.' : 'This is the beginning of your direct messages.'}</p>
      </div>
    );
  return (
    <div class="beginning empty">
      <Icon name={isPrivate ? 'lock' : 'hash'} />
      <h2>
        Welcome to #<bdi>{sanitize(name)}</bdi>
      </h2>
      <p>
        {isPrivate
          ? 'This room is private. Only invited people can join.'
          : 'Everybody in this chat can join this room.'}
      </p>
      <div class="choices">
        <DialogButton chat={chat} to="add-people" />
      </div>
    </div>
  );
}

/** The Join button that replaces the message input while the user previews a room that they have not joined. */
export function JoinPrompt({ chat }: { chat: Chat }) {
  const room = chat.model.current.name;
  return (
    <p class="composer replies-only" tabIndex={-1}>
      Join #<bdi>{sanitize(room)}</bdi> to write in it.{' '}
      <button type="button" class="primary" onClick={() => chat.post({ type: 'join', room })}>
        Join room
      </button>
    </p>
  );
}
