/**
 * Loads the code that draws cards and linked messages when the first one is shown. The `lazy` helper is not used,
 * because it would re-render each card separately, and the message list can keep its scroll position only if its rows
 * change during its own render.
 */

import type { Chat } from '../core/chat';

/** The module that draws cards. Until it has loaded, or if loading fails, a message shows its equivalent plain text. */
export let cardViews: typeof import('./cards') | undefined;
let isRequested = false;

export function loadCardViews(chat: Chat): void {
  if (isRequested) return;
  isRequested = true;
  import('./cards')
    .then((loaded) => {
      cardViews = loaded;
      chat.updateLinked = loaded.updateLinked;
      chat.act((model) => model);
    })
    .catch(() => {});
}
