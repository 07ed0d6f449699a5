/** A modal dialog, built on `<dialog>`. The browser traps the focus inside it, and restores the focus when it closes. */

import { Component, type ComponentChildren, createRef } from 'preact';
import type { Chat } from '../chat';
import { IconButton } from './icon';
import { ToastList } from './toasts';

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

export class Modal extends Component<Props> {
  private readonly ref = createRef<HTMLDialogElement>();
  private readonly resizing = new ResizeObserver(() => this.place());
  /** Whether the press began on the backdrop. A long press or a text selection that only ends there must not close the dialog. */
  private isPressedBeside = false;

  private get element(): HTMLDialogElement {
    return this.ref.current as HTMLDialogElement;
  }

  override componentDidMount(): void {
    this.element.showModal();
    this.place();
    this.resizing.observe(this.element);
  }

  override componentWillUnmount(): void {
    this.resizing.disconnect();
    this.element.close();
  }

  private place(): void {
    const { near } = this.props;
    if (!near) return;
    const { offsetWidth: width, offsetHeight: height, style } = this.element;
    const top = near.bottom + height + MARGIN_PX < innerHeight ? near.bottom : near.top - height;
    const left = near.left < innerWidth / 3 ? near.left : near.right - width;
    style.setProperty('--left', `${Math.max(MARGIN_PX, Math.min(left, innerWidth - MARGIN_PX - width))}px`);
    style.setProperty('--top', `${Math.max(MARGIN_PX, top)}px`);
  }

  private readonly onCancel = (event: Event) => {
    // Ignore the `cancel` event that bubbles up from a file input.
    if (event.target !== this.element) return;
    event.preventDefault();
    this.props.chat.navigation.close();
  };

  /** Closes the dialog on Esc in an empty search field, where WebKit would otherwise swallow the key. */
  private readonly onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== 'Escape' || !(event.target as Element).matches('[type=search]:placeholder-shown')) return;
    event.preventDefault();
    event.stopPropagation();
    this.props.chat.navigation.close();
  };

  render({ chat, title, class: style, isBare, near, children }: Props) {
    const closeAll = () => chat.navigation.closeAll(({ type }) => type === chat.navigation.overlay?.type);
    return (
      <dialog
        ref={this.ref}
        class={near ? `${style} near` : style}
        aria-label={title}
        onCancel={this.onCancel}
        onKeyDown={this.onKeyDown}
        onPointerDown={({ target }) => {
          this.isPressedBeside = target === this.element;
        }}
        onClick={({ target }) => this.isPressedBeside && target === this.element && closeAll()}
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
        <div class="content">{children}</div>
        <ToastList chat={chat} />
      </dialog>
    );
  }
}
