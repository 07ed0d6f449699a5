/** The scrolling container of a room's or thread's messages. Arrow keys select a message; Enter or a long press opens its menu. */

import type { ComponentProps } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Chat } from '../core/chat';
import { messageAt } from './message-menu';

const PRESS_MS = 450;
/** A touch that moves further than this is a scroll and cancels the long press. CSS pixels. */
const STILL_PX = 10;

export function MessagePane({ chat, ...section }: { chat: Chat } & ComponentProps<'section'>) {
  const listeners = useMemo(() => messageGestures(chat), []);
  // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be focusable to scroll with the keyboard
  return <section class="messages" tabIndex={0} {...listeners} {...section} />;
}

function messageGestures(chat: Chat) {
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
    onFocusIn: setMentionStops,
    onFocusOut: setMentionStops,
    onKeyDown(event: KeyboardEvent) {
      const target = event.target as HTMLElement;
      const list = event.currentTarget as HTMLElement;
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
    // Long presses are timed here, because iOS fires no event for them.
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
      // Suppress the click that follows a long press, because it would land on the menu that the press has just opened.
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

/**
 * Makes mentions tab stops only while their message has the focus, so that Shift-Tab from the input skips old mentions.
 */
function setMentionStops({ type, target }: FocusEvent): void {
  const mentions = (target as Element).closest('.message')?.querySelectorAll<HTMLElement>('button.mention') ?? [];
  for (const mention of mentions) mention.tabIndex = type === 'focusin' ? 0 : -1;
}

/** The message before or after the focused one. If none is focused, the last one in view. */
function neighbour(list: HTMLElement, focused: HTMLElement, by: number): HTMLElement | undefined {
  const all = [...list.querySelectorAll<HTMLElement>('.message')];
  const at = all.indexOf(focused.closest('.message') as HTMLElement);
  const { bottom } = list.getBoundingClientRect();
  return at >= 0 ? all[at + by] : all.findLast((one) => one.getBoundingClientRect().top < bottom);
}
