/** The bell button that sets a room's notification level, and the banner that offers to turn on notifications. */

import type { Level } from '../../chat/values/notification-levels';
import type { ChatModel } from '../../ui/model';
import { formatPauseEnd, isFavourite } from '../../ui/settings';
import type { Chat } from '../core/chat';
import type { Choice } from '../core/choice';
import { IconButton, type IconName } from '../core/icon';
import { sentence } from '../core/notice-text';
import { load, save } from '../core/storage';
import { opensMenu } from './menu';

const LEVELS: readonly (readonly [Level, IconName, string])[] = [
  ['all', 'bell', 'Notify me of all messages'],
  ['mentions', 'at', 'Notify me of mentions only'],
  ['muted', 'bell-off', 'Mute'],
];

/** The storage key that records that the user has answered the banner. */
const OFFERED = 'notifications offered';

/** Whether this browser shows notifications. The user may have withdrawn the permission since they turned them on. */
export function canNotify({ preferences }: ChatModel): boolean {
  return preferences.notify !== 'off' && window.Notification?.permission === 'granted';
}

export async function turnOn(chat: Chat): Promise<void> {
  const problem = await chat.prefer('notify', 'desktop', true);
  chat.toasts.add(sentence(problem || 'notifications are on'), problem !== '');
}

export function Bell({ chat }: { chat: Chat }) {
  const { model } = chat;
  const isOff = !canNotify(model);
  const until = formatPauseEnd(model);
  const state = isOff ? 'off in this browser' : until && `paused until ${until}`;
  return (
    <IconButton
      icon={isOff || model.current.level === 'muted' ? 'bell-off' : until ? 'moon' : 'bell'}
      label={`Notification level${state && ` (notifications are ${state})`}`}
      onClick={opensMenu(chat, 'Notification level', () => bellChoices(chat))}
    />
  );
}

export function bellChoices(chat: Chat): readonly Choice[] {
  const { model } = chat;
  const { name: room, level: present } = model.current;
  const until = formatPauseEnd(model);
  const isStarred = isFavourite(model, model.current);
  const offer: Choice = { icon: 'alert', label: 'Turn on notifications in this browser', act: () => turnOn(chat) };
  return [
    ...(canNotify(model) ? [] : [offer]),
    ...LEVELS.map(([level, icon, label]) => ({
      icon,
      label,
      isChosen: level === present,
      act: () => chat.post({ type: 'level', room, level }),
    })),
    {
      icon: 'star',
      label: isStarred ? 'Remove from favourites' : 'Add to favourites',
      act: () => chat.post({ type: 'favourite', room, on: !isStarred }),
    },
    {
      icon: 'moon',
      label: until ? `Paused until ${until}. Resume` : 'Pause notifications…',
      act: () => (until ? chat.post({ type: 'pause', minutes: 0 }) : chat.show('notifications')),
    },
  ];
}

/**
 * The banner that offers to turn on notifications. It is shown until the user answers it or turns them on elsewhere.
 * After that, only the bell icon shows that they are off.
 */
export function NotificationOffer({ chat }: { chat: Chat }) {
  if (chat.model.connecting || load(OFFERED)) return null;
  if (canNotify(chat.model)) save(OFFERED, true);
  if (canNotify(chat.model) || window.Notification?.permission === 'denied') return null;
  const answer = (isWanted: boolean) => () => {
    save(OFFERED, true);
    if (isWanted) void turnOn(chat);
    chat.redraw();
  };
  return (
    <div class="banner offer">
      <p>Get notified of mentions, replies and direct messages.</p>
      <button type="button" onClick={answer(true)}>
        Turn on notifications
      </button>
      <button type="button" onClick={answer(false)}>
        Not now
      </button>
    </div>
  );
}
