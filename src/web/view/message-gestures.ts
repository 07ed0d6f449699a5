/** The ways to the menu of a message without a mouse: the arrow keys and Enter, or a long press. */

import type { Chat } from '../chat';
import { messageAt } from './message-menu';

const PRESS_MS = 450;
/** A finger that moves further scrolls, in CSS pixels. */
const STILL_PX = 10;

/** @returns the listeners for an element that has lines */
export function messageGestures(chat: Chat) {
  let press: { x: number; y: number; timer: ReturnType<typeof setTimeout>; isLong: boolean } | undefined;

  const openMenu = (target: EventTarget | null) => {
    const element = (target as Element).closest<HTMLElement>('.message');
    const message = element && messageAt(chat, Number(element.dataset.index));
    if (!message) return false;
    const { left, top } = element.getBoundingClientRect();
    const near = new DOMRect(left + element.clientWidth - 2 * STILL_PX, Math.max(0, top), 0, 3 * STILL_PX);
    chat.navigation.open({ type: 'message-menu', message, near });
    return true;
  };

  const endPress = () => {
    clearTimeout(press?.timer);
    press = undefined;
  };

  return {
    onKeyDown(event: KeyboardEvent) {
      const [target, list] = [event.target as HTMLElement, event.currentTarget as HTMLElement];
      if (event.altKey || target.matches('audio, video')) return;
      if (['Enter', 'ContextMenu'].includes(event.key) && target.matches('.message') && openMenu(target))
        event.preventDefault();
      const by = { ArrowUp: -1, ArrowDown: 1 }[event.key];
      const next = by && neighbour(list, target, by);
      if (!next) return;
      event.preventDefault();
      next.focus({ preventScroll: true });
      next.scrollIntoView({ block: 'nearest' });
    },
    // iOS has no event for a long press.
    onTouchStart({ touches, target }: TouchEvent) {
      endPress();
      const { clientX: x, clientY: y } = touches[0] as Touch;
      if (touches.length > 1 || (target as Element).closest('.text a, audio, video')) return;
      const timer = setTimeout(() => {
        if (press) press.isLong = openMenu(target);
      }, PRESS_MS);
      press = { x, y, timer, isLong: false };
    },
    onTouchMove({ touches }: TouchEvent) {
      const { clientX, clientY } = touches[0] as Touch;
      if (press && Math.hypot(clientX - press.x, clientY - press.y) > STILL_PX) endPress();
    },
    onTouchEnd(event: TouchEvent) {
      // Or it would be a tap on the menu.
      if (press?.isLong && event.cancelable) event.preventDefault();
      endPress();
    },
    onTouchCancel: endPress,
    onContextMenu(event: MouseEvent) {
      if (!press) return;
      event.preventDefault();
      clearTimeout(press.timer);
      press.isLong ||= openMenu(event.target);
    },
  };
}

/** The message before or after the one with the focus. At first, the last one in view. */
function neighbour(list: HTMLElement, focused: HTMLElement, by: number): HTMLElement | undefined {
  const all = [...list.querySelectorAll<HTMLElement>('.message')];
  const at = all.indexOf(focused.closest('.message') as HTMLElement);
  const { bottom } = list.getBoundingClientRect();
  return at >= 0 ? all[at + by] : all.findLast((one) => one.getBoundingClientRect().top < bottom);
}
