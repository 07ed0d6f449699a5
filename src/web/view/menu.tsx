/** A pop-up menu, positioned next to the button that opened it. */

import type { ComponentChildren } from 'preact';
import type { Chat } from '../core/chat';
import type { Choice } from '../core/choice';
import { onArrows } from '../core/focus';
import { Icon } from '../core/icon';
import { Modal } from './modal';

interface Props {
  readonly chat: Chat;
  readonly title: string;
  readonly near: DOMRect;
  readonly choices: readonly Choice[];
  /** Content rendered above the choices. */
  readonly children?: ComponentChildren;
}

export function Menu({ chat, title, near, choices, children }: Props) {
  const choose = (act: () => void) => {
    chat.navigation.close();
    act();
  };
  return (
    <Modal chat={chat} class="menu" title={title} near={near} isBare>
      {/* biome-ignore lint/a11y/noStaticElementInteractions: handles key events that bubble up from the buttons inside */}
      <div onKeyDown={(event) => onArrows(event, 'button')}>
        {children}
        {choices.map(({ icon, label, act, isChosen, isDangerous }) => (
          <button
            key={label}
            type="button"
            class={isDangerous ? 'item danger' : 'item'}
            aria-pressed={isChosen}
            onClick={() => choose(act)}
          >
            <Icon name={icon} />
            <span>{label}</span>
            {isChosen && <Icon name="check" />}
          </button>
        ))}
      </div>
    </Modal>
  );
}

/** The bounding rectangle of the clicked button, for positioning a pop-up next to it. */
export function boundsOf({ currentTarget }: Event): DOMRect {
  return (currentTarget as Element).getBoundingClientRect();
}

/** Returns a click handler that opens a menu next to the clicked button. */
export function opensMenu({ navigation }: Chat, title: string, choices: () => readonly Choice[]) {
  return (event: Event) => navigation.open({ type: 'menu', title, near: boundsOf(event), choices });
}
