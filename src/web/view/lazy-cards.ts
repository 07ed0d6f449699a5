/**
 * Loads the code that draws cards and linked messages when the first one is shown. `lazy` would redraw each by itself, but a
 * message list can only keep its scroll position if its rows change during its own render.
 */

import type { Chat } from '../core/chat';

/** undefined until it has loaded. Until then, or if loading fails, a message shows its text, which says the same. */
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
