/** The buttons below a message. Most are left out of the Tab order, because the message's menu offers the same actions. */

import { useContext } from 'preact/hooks';
import type { Command } from '../../chat/api/commands';
import type { ByName } from '../../chat/values/room-address';
import { window } from '../../client/commands/actions';
import type { MessageEvent } from '../../client/session/events';
import { folded } from '../../client/text/folding';
import { nameOf } from '../../client/text/names';
import { badgesFor, isOwn, withoutIgnored } from '../../client/text/relevance';
import { sanitizeLine } from '../../client/text/sanitize';
import type { Chat } from '../core/chat';
import type { Pane } from '../core/drafts';
import { Icon } from '../core/icon';
import { Avatar, Profiles } from './avatar';
import { momentOf } from './day';
import { boundsOf } from './menu';
import { pickReaction, showThread } from './message-menu';

interface Props {
  readonly chat: Chat;
  readonly message: MessageEvent;
  readonly pane: Pane;
}

/** The button below a message that expands or collapses a long text, or accepts an invitation to a room. */
export function MessageButton({ chat, message, pane, isUnfolded }: Props & { isUnfolded: boolean }) {
  const { index, invitation } = message;
  const rest = folded(message.text)?.rest;
  const isInvited = invitation !== undefined && !isOwn(chat.model, message);
  if (!isInvited && !rest) return null;
  const onClick = () =>
    isInvited ? chat.post({ type: 'join', room: invitation }) : chat.run(window({ type: 'fold', index }), pane);
  return (
    <div class="badges">
      <button type="button" onClick={onClick}>
        {isInvited ? `Join #${invitation}` : `Show ${isUnfolded ? 'less' : rest}`}
      </button>
    </div>
  );
}

/** A message's labels, reactions and thread summary. An alert has the button for its thread on its card. */
export function Badges({ chat, message, pane }: Props) {
  const { settings, person } = chat.model;
  const profiles = useContext(Profiles);
  const badges = badgesFor(message, settings.ignored, person).filter(
    ({ opensThread }) => !(opensThread && (pane === 'thread' || message.alert)),
  );
  if (badges.length === 0) return null;
  const send = (command: object) =>
    chat.post({ ...command, room: chat.model.current.name, index: message.index } as ByName<Command>);
  const reactions = badges.filter(({ command }) => command);
  const replies = badges.find(({ opensThread }) => opensThread);
  const { thread } = message;
  const repliers = withoutIgnored(settings.ignored, thread?.repliers ?? []);
  const labels = badges.filter(({ command, opensThread }) => !command && !opensThread);
  return (
    <div class="badges">
      {labels.map(({ label, title }) => (
        <small key={label} class="tag" title={sanitizeLine(title)}>
          {sanitizeLine(label)}
        </small>
      ))}
      {reactions.map(({ label, title, isOwn, command }, at) => (
        <button
          key={at}
          type="button"
          tabIndex={-1}
          title={sanitizeLine(title)}
          aria-pressed={isOwn}
          onClick={() => send(command as object)}
        >
          <bdi>{sanitizeLine(label)}</bdi>
        </button>
      ))}
      {reactions.length > 0 && (
        <button
          type="button"
          class="add"
          tabIndex={-1}
          title="Add a reaction"
          onClick={(event) => pickReaction(chat, message, boundsOf(event))}
        >
          <Icon name="smile" />
        </button>
      )}
      {replies && thread && (
        <button
          type="button"
          class="replies"
          title={sanitizeLine(repliers.map((one) => nameOf(profiles, one)).join(', '))}
          tabIndex={-1}
          onClick={() => showThread(chat, message)}
        >
          {repliers.map((one, at) => (
            <Avatar key={at} of={one} size="small" />
          ))}
          {replies.label} <small>{momentOf(thread.lastTime, chat.model.time)}</small>
        </button>
      )}
    </div>
  );
}
