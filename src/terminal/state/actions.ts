/** The actions that the switcher offers, so that nobody has to know their keys or commands. Pure. */

import { usualLevel } from '../../chat/values/notification-levels';
import { type Action, post, sendQuery } from '../../client/commands/actions';
import { MESSAGE_COMMANDS } from '../../client/commands/table';
import { linkTo } from '../../client/text/history-location';
import { isFiring } from '../../ui/cards';
import { noEffects, type Updated } from '../../ui/effects';
import { goToFirstUnread } from '../../ui/goto';
import { messageAt } from '../../ui/messages';
import type { ChatModel } from '../../ui/model';
import { jumpToLatest, markEverythingRead } from '../../ui/read-markers';
import { notice } from '../../ui/rooms';
import { beginCommand, pick, run } from '../../ui/run-command';
import { formatPauseEnd, isFavourite } from '../../ui/settings';
import { closeThread, inThread } from '../../ui/thread';

/** An entry of the switcher. */
export interface Choice {
  readonly label: string;
  /** Shown beside the label: a key, an unread count, or what will happen. */
  readonly note: string;
  readonly act: (chat: ChatModel) => Updated;
}

/** What can be done with the selected message; nothing if none is selected. */
export function messageActions({ thread, current }: ChatModel): readonly Choice[] {
  const room = thread ?? current;
  if (room.highlighted === undefined) return [];
  const selected = messageAt(room, room.highlighted);
  const commands = MESSAGE_COMMANDS.filter(({ of }) => of !== 'alert' || (selected && isFiring(selected))).map(
    (command): Choice => ({
      label: command.title,
      note: `Alt-${command.key.toUpperCase()}`,
      act: (chat) => inThread(chat, (focused) => beginCommand(focused, command)),
    }),
  );
  return [...commands, { label: 'Copy link', note: '', act: (chat) => inThread(chat, copyLink) }];
}

/** Copies the selected message's link. The link is printed too, because not every terminal lets a program set the clipboard. */
function copyLink(chat: ChatModel): Updated {
  const message = messageAt(chat.current, chat.current.highlighted);
  if (!message) return noEffects(chat);
  const text = linkTo(chat.current.name, message.position, chat.nick);
  return { model: notice(pick(chat, undefined), text), effects: [{ type: 'copy', text }] };
}

export function generalActions(chat: ChatModel): readonly Choice[] {
  const { name: room, level } = chat.current;
  const isListedFirst = isFavourite(chat, chat.current);
  return [
    choiceToRun('Inbox', sendQuery({ type: 'inbox' }), 'F4'),
    { label: 'Jump to first unread', note: 'Alt-N', act: (now) => goToFirstUnread(closeThread(now)) },
    { label: 'Jump to latest', note: 'Alt-End', act: (now) => jumpToLatest(closeThread(now)) },
    { label: 'Mark all read', note: '', act: markEverythingRead },
    choiceToRun(
      isListedFirst ? 'Remove from favourites' : 'Add to favourites',
      post({ type: 'favourite', room, on: !isListedFirst }),
    ),
    level === 'muted'
      ? choiceToRun('Unmute this room', post({ type: 'level', room, level: usualLevel(room) }))
      : choiceToRun('Mute this room', post({ type: 'level', room, level: 'muted' })),
    formatPauseEnd(chat)
      ? choiceToRun('Resume notifications', post({ type: 'pause', minutes: 0 }))
      : choiceToRun('Pause notifications for an hour', post({ type: 'pause', minutes: 60 })),
  ];
}

export function choiceToRun(label: string, action: Action, note = ''): Choice {
  return { label, note, act: (chat) => run(chat, action) };
}

export function switchTo(room: string): Choice['act'] {
  return (chat) => run(closeThread(chat), { type: 'switch', room });
}
