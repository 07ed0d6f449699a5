/** The actions that the switcher offers, so that nobody has to know their keys or commands. Pure. */

import { usualLevel } from '../../../chat/notification-levels';
import { type Action, post, sendQuery } from '../../commands/actions';
import { MESSAGE_COMMANDS } from '../../commands/table';
import type { Updated } from '../../model/effects';
import { goToFirstUnread } from '../../model/goto';
import type { ChatModel } from '../../model/model';
import { jumpToLatest, markEverythingRead } from '../../model/read-markers';
import { beginCommand, run } from '../../model/run-command';
import { isFavourite } from '../../model/settings';
import { closeThread, inThread } from '../../model/thread';

/** An entry of the switcher. */
export interface Choice {
  readonly label: string;
  /** Shown beside the label: a key, an unread count, or what will happen. */
  readonly note: string;
  readonly act: (chat: ChatModel) => Updated;
}

/** What can be done with the selected message; nothing if none is selected. */
export function messageActions({ thread, current }: ChatModel): readonly Choice[] {
  if ((thread ?? current).highlighted === undefined) return [];
  return MESSAGE_COMMANDS.map((command) => ({
    label: command.title,
    note: `Alt-${command.key.toUpperCase()}`,
    act: (chat) => inThread(chat, (focused) => beginCommand(focused, command)),
  }));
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
    chat.time < chat.settings.pausedUntil
      ? choiceToRun('Resume notifications', post({ type: 'pause', minutes: 0 }))
      : choiceToRun('Pause notifications for an hour', post({ type: 'pause', minutes: 60 })),
  ];
}

function choiceToRun(label: string, action: Action, note = ''): Choice {
  return { label, note, act: (chat) => run(chat, action) };
}
