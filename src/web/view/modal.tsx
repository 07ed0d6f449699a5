/** A modal dialog, built on `<dialog>`. The browser traps the focus inside it, and restores the focus when it closes. */

import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Chat } from '../core/chat';
import { Icon, IconButton } from '../core/icon';
import { withLinks } from './markdown';
import { EscalationBanner } from './urgent';

/** The minimum distance from the edge of the screen, in CSS pixels. */
const MARGIN_PX = 8;

interface Props {
  readonly chat: Chat;
  readonly title: string;
  readonly class: string;
  /** Whether to omit the title bar and its close button. */
  readonly isBare?: boolean;
  /** The rectangle next to which the dialog is positioned on a wide screen. */
  readonly near?: DOMRect;
  readonly children: ComponentChildren;
}

export function Modal({ chat, title, class: style, isBare, near, children }: Props) {
  const ref = useRef<HTMLDialogElement>(null);
  /** Whether the press began on the backdrop. A long press or a text selection that only ends there must not close the dialog. */
  const isBackdropPressed = useRef(false);
  useLayoutEffect(() => {
    const dialog = ref.current as HTMLDialogElement;
    const observer = new ResizeObserver(() => near && positionNear(dialog, near));
    dialog.showModal();
    observer.observe(dialog);
    return () => {
      observer.disconnect();
      dialog.close();
    };
  }, [near]);

  const dismiss = (event: Event) => {
    event.preventDefault();
    event.stopPropagation();
    chat.navigation.close();
  };
  // WebKit swallows Esc in an empty search field instead of closing the dialog.
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === 'Escape' && (event.target as Element).matches('[type=search]:placeholder-shown')) dismiss(event);
  };
  const closeAll = () => chat.navigation.closeAll(({ type }) => type === chat.navigation.overlay?.type);
  return (
    <dialog
      ref={ref}
      class={near ? `${style} near` : style}
      aria-label={title}
      onCancel={dismiss}
      onKeyDown={onKeyDown}
      onPointerDown={({ target }) => {
        isBackdropPressed.current = target === ref.current;
      }}
      onClick={({ target }) => isBackdropPressed.current && target === ref.current && closeAll()}
    >
      {!isBare && (
        <div class="bar">
          {chat.navigation.isDialogOnDialog && (
            <IconButton icon="back" label="Back" onClick={() => chat.navigation.close()} />
          )}
          <h2>{title}</h2>
          <IconButton icon="close" label="Close" onClick={closeAll} />
        </div>
      )}
      {!isBare && <EscalationBanner chat={chat} />}
      <div class="content">{children}</div>
      <ToastList chat={chat} />
    </dialog>
  );
}

function positionNear({ offsetWidth: width, offsetHeight: height, style }: HTMLElement, near: DOMRect): void {
  const top = near.bottom + height + MARGIN_PX < innerHeight ? near.bottom : near.top - height;
  const left = near.left < innerWidth / 3 ? near.left : near.right - width;
  style.setProperty('--left', `${Math.max(MARGIN_PX, Math.min(left, innerWidth - MARGIN_PX - width))}px`);
  style.setProperty('--top', `${Math.max(MARGIN_PX, top)}px`);
}

/** The toasts. An open modal dialog renders them itself, as content outside it is unclickable and hidden from screen readers. */
export function ToastList({ chat: { toasts } }: { chat: Chat }) {
  return (
    <div class="toasts" aria-live="polite">
      {toasts.shown.map(({ id, text, isError }) => (
        <div key={id} class={isError ? 'toast error' : 'toast'}>
          {isError && <Icon name="alert" label="Error" />}
          <p>{withLinks(text)}</p>
          <IconButton icon="close" label="Dismiss" tabIndex={-1} onClick={() => toasts.remove(id)} />
        </div>
      ))}
    </div>
  );
}
