/** Renders the topmost overlay. */

import { titleOf } from './core/catalog';
import type { Chat } from './core/chat';
import { loadEmojiNames } from './core/emoji-names';
import { lazy } from './view/lazy';
import { withLinks } from './view/markdown';
import { Menu } from './view/menu';
import { Modal, ToastList } from './view/modal';
import { Sidebar } from './view/sidebar';

const Switcher = lazy(async () => (await import('./view/switcher')).Switcher, 'preloaded');
const MessageMenu = lazy(async () => (await import('./view/message-dialogs')).MessageMenu, 'preloaded');
const DeleteMessage = lazy(async () => (await import('./view/message-dialogs')).DeleteMessage, 'preloaded');
const DialogView = lazy(async () => (await import('./dialogs/index')).DialogView);
const NewConversation = lazy(async () => (await import('./view/new-conversation')).NewConversation);
const Later = lazy(async () => (await import('./view/later')).Later);
const Viewer = lazy(async () => (await import('./view/viewer')).Viewer);
const EmojiPicker = lazy(
  async () => (await Promise.all([import('./view/emoji-picker'), loadEmojiNames()]))[0].EmojiPicker,
);

export function Overlays({ chat }: { chat: Chat }) {
  const { overlay } = chat.navigation;
  switch (overlay?.type) {
    case undefined:
      return <ToastList chat={chat} />;
    case 'dialog':
      return (
        <Modal key={JSON.stringify(overlay.dialog)} chat={chat} class="dialog" title={titleOf(overlay.dialog)}>
          <DialogView chat={chat} dialog={overlay.dialog} />
        </Modal>
      );
    case 'sidebar':
      return (
        <Modal key="sidebar" chat={chat} class="drawer" title="Rooms and direct messages" isBare>
          <Sidebar chat={chat} />
        </Modal>
      );
    case 'switcher':
      return <Switcher chat={chat} forwarded={overlay.forwarded} />;
    case 'new-conversation':
      return <NewConversation chat={chat} fallback={<ToastList chat={chat} />} />;
    case 'picture':
      return <Viewer chat={chat} message={overlay.message} fallback={<ToastList chat={chat} />} />;
    case 'message-menu':
      return <MessageMenu chat={chat} message={overlay.message} near={overlay.near} />;
    case 'later':
      return <Later chat={chat} message={overlay.message} />;
    case 'delete':
      return <DeleteMessage chat={chat} message={overlay.message} />;
    case 'menu':
      return <Menu chat={chat} {...overlay} choices={overlay.choices()} />;
    case 'emoji': {
      const onChoose = (emoji: string) => {
        chat.navigation.close();
        overlay.choose(emoji);
      };
      return (
        <Modal key="emoji" chat={chat} class="picker" title="Emoji" near={overlay.near} isBare>
          <EmojiPicker onChoose={onChoose} />
        </Modal>
      );
    }
    case 'text':
      return (
        <Modal key={overlay.text} chat={chat} class="answer" title="Result">
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be focusable to scroll with the keyboard */}
          <pre tabIndex={0}>{withLinks(overlay.text)}</pre>
        </Modal>
      );
  }
}
