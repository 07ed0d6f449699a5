/** The frame of a side panel. */

import type { ComponentChildren } from 'preact';
import type { Chat } from '../core/chat';
import { focusRoom, focusSoon, onArrows } from '../core/focus';
import { IconButton } from '../core/icon';
import { isBesideRoom, type Panel as PanelLayer } from '../core/navigation';
import { EscalationBanner } from './urgent';

export function showPanel(chat: Chat, type: PanelLayer['type']): void {
  chat.navigation.open({ type });
  focusSoon(type === 'search' ? '.search input' : '.panel h2');
}

export function closePanel(chat: Chat): void {
  const { panel } = chat.navigation;
  chat.navigation.closeAll(({ type }) => type === panel);
  if (chat.navigation.panel) focusSoon('.panel h2');
  else focusRoom();
}

interface PanelProps {
  readonly chat: Chat;
  readonly title: string;
  /** Small text next to the title. */
  readonly note?: string;
  /** A button next to the title. */
  readonly action?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Panel({ chat, title, note, action, children }: PanelProps) {
  const isBeside = isBesideRoom(chat.navigation.panel);
  const onKeyDown = (event: KeyboardEvent) =>
    (event.target as Element).matches('h2, .card') && onArrows(event, '.card');
  return (
    <section class={`panel ${chat.navigation.panel}`} aria-label={title} onKeyDown={onKeyDown}>
      <div class="bar">
        {!isBeside && <IconButton icon="back" label="Back" onClick={() => closePanel(chat)} />}
        <h2 class="truncated" tabIndex={-1} aria-level={isBeside ? 2 : 1}>
          {title} {note && <small>{note}</small>}
        </h2>
        {action}
        {isBeside && <IconButton icon="close" label="Close" onClick={() => closePanel(chat)} />}
      </div>
      {!isBeside && <EscalationBanner chat={chat} />}
      {children}
    </section>
  );
}
