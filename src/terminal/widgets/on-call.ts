/** Handles the keys of the On call screen. Pure. */

import type { Command } from '../../chat/api/commands';
import type { ByName } from '../../chat/values/room-address';
import type { OpenAlertRow } from '../../chat/values/schedules';
import { noEffects } from '../../ui/effects';
import { goToMessage } from '../../ui/goto';
import { run } from '../../ui/run-command';
import { closeThread } from '../../ui/thread';
import { chordOf, type Key, typedBy } from '../state/keys';
import { ALL_KEY, bindingsOf, isTypingCommand, type OnCallAction } from '../state/on-call';
import { editOf, focusOf, type OnCallScreen, type WindowState, type WindowUpdated } from '../state/state';
import { withChat } from './model-adapter';

const KEY_NAMES: Readonly<Record<string, string>> = { return: 'Enter', tab: 'Tab', escape: 'Esc', A: ALL_KEY };

/** @returns undefined for a key that scrolls, that belongs to the window, or that goes to the input */
export function onOnCallKey(state: WindowState, screen: OnCallScreen, key: Key): WindowUpdated | undefined {
  const name = KEY_NAMES[typedBy(key) || chordOf(key)] ?? typedBy(key);
  if (name === '' || isTypingCommand(state)) return undefined;
  const binding = bindingsOf(state, screen).find((one) => one.key === name);
  // An error is about an earlier key, so it goes when the next one is pressed.
  const chat = { ...state.chat, notices: state.chat.notices.filter(({ kind }) => kind !== 'error') };
  const answered = { ...screen, question: undefined };
  if (binding) return perform({ ...state, chat, overlay: answered }, answered, binding.action);
  // Only a command can be typed here. In a message, some letters would act on alerts, and Enter must not send it.
  const startsCommand = name === '/' && focusOf(chat).draft === '' && !editOf(state) && !screen.question;
  return startsCommand ? undefined : noEffects({ ...state, overlay: answered });
}

function perform(state: WindowState, screen: OnCallScreen, action: OnCallAction): WindowUpdated {
  switch (action.type) {
    case 'change':
      return noEffects({ ...state, overlay: { ...screen, ...action.to } });
    case 'close':
      return noEffects({ ...state, overlay: undefined });
    case 'open':
      return withChat({ ...state, overlay: undefined }, goToMessage(closeThread(state.chat), action.alert));
    case 'acknowledge':
      return respond(state, action.alerts, ({ room, index, revision }) => ({
        type: 'acknowledge-alerts',
        room,
        index,
        revision,
      }));
    case 'snooze': {
      const { alert, minutes } = action;
      return respond(state, [alert], ({ room, index, revision }) => ({
        type: 'snooze',
        room,
        index,
        revision,
        minutes,
      }));
    }
    case 'resolve':
      return respond(state, [action.alert], ({ room, index }) => ({ type: 'resolve-alert', room, index }));
  }
}

/** Posts a command for each alert, after joining the rooms in which only members may respond. */
function respond(
  state: WindowState,
  alerts: readonly OpenAlertRow[],
  commandFor: (alert: OpenAlertRow) => ByName<Command>,
): WindowUpdated {
  const rooms = new Set(alerts.flatMap(({ room, mustJoin }) => (mustJoin ? room : [])));
  const joins = [...rooms].map((room) => ({ type: 'join', room, create: false }) as const);
  return withChat(state, run(state.chat, { type: 'commands', commands: [...joins, ...alerts.map(commandFor)] }));
}
