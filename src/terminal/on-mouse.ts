/** Mouse handling: the wheel scrolls, and a click opens a room, an inbox item, a search result or a link. Pure. */

import { noEffects } from '../ui/effects';
import { showRoom } from '../ui/rooms';
import { follow } from '../ui/run-command';
import { roomsBySection } from '../ui/settings';
import { closeThread } from '../ui/thread';
import { firstListedRoom, view } from './screen';
import { cellsOf } from './state/cells';
import type { Mouse } from './state/keys';
import type { WindowState, WindowUpdated } from './state/state';
import { layoutOf } from './view/layout';
import { CODES } from './view/links';
import { selectAt } from './view/on-call';
import { ASCII_GLYPHS } from './view/style';
import { scroll, withChat, withNotice } from './widgets/model-adapter';
import { openListed, scrollFocused } from './widgets/overlay';

const WHEEL_ROWS = 3;

export function onMouse(state: WindowState, { type, row, column }: Mouse): WindowUpdated {
  switch (type) {
    case 'wheel-up':
    case 'wheel-down': {
      const up = type === 'wheel-up' ? WHEEL_ROWS : -WHEEL_ROWS;
      const { thread } = layoutOf(state);
      const isBesideThread = thread > 0 && !state.overlay && column < state.size.columns - thread;
      return isBesideThread ? scroll(state, up) : scrollFocused(state, up);
    }
    case 'drag':
      return withNotice(state, 'to select text, hold Shift (on a Mac, Option or Fn) or press F3');
    case 'click':
      return onClick(state, row, column);
  }
}

function onClick(state: WindowState, row: number, column: number): WindowUpdated {
  const { chat } = state;
  // Only positions matter here, so the view can be computed with ASCII glyphs, which are as wide as the Unicode ones.
  const { layout, conversation, thread, input } = view(state, ASCII_GLYPHS);
  const inNotice = linkAt(input[row - state.size.rows + input.length] ?? '', column);
  if (inNotice) return withChat(state, follow(chat, inNotice));
  const at = row - 1 - layout.banner;
  if (at < 0 || at >= layout.height) return noEffects(state);
  if (column < layout.rooms) {
    const room = roomsBySection(chat)[firstListedRoom(chat, layout.height) + at];
    return withChat(state, room ? showRoom({ ...closeThread(chat), menu: undefined }, room.key) : chat);
  }
  const { overlay } = state;
  if (overlay?.type === 'on-call') return noEffects({ ...state, overlay: selectAt(overlay, state, layout, at) });
  if (overlay && 'at' in overlay)
    return (at > 0 && openListed(state, overlay, overlay.top + at - 1)) || noEffects(state);
  const inThread = column - (state.size.columns - layout.thread);
  const address =
    inThread >= 0
      ? linkAt(thread[at] ?? '', inThread)
      : linkAt(conversation[at] ?? '', column - (layout.rooms > 0 ? layout.rooms + 1 : 0));
  return address === '' ? noEffects(state) : withChat(state, follow(chat, address));
}

/** The address of the link in this cell of a row; '' if there is none. */
function linkAt(row: string, column: number): string {
  let address = '';
  let cells = 0;
  for (const part of row.split(CODES)) {
    if (part.startsWith('\u001b]')) address = part.slice(part.indexOf(';', part.indexOf(';') + 1) + 1, -2);
    else if (!part.startsWith('\u001b')) cells += cellsOf(part);
    if (column < cells) return address;
  }
  return '';
}
