/** The mouse: the wheel scrolls, and a click shows a room or opens a link. Pure. */

import { scroll } from '../../model/fetch-lines';
import { noEffects, notice, showRoom, type Updated, type WindowModel } from '../../model/model';
import { follow } from '../../model/run-command';
import { cellsOf } from '../view/cells';
import { CODES } from '../view/links';
import { scrollOverlay } from '../view/overlay';
import { ASCII_GLYPHS } from '../view/style';
import { firstListedRoom, view } from '../view/view';
import type { Mouse } from './keys';

const WHEEL_ROWS = 3;

export function onMouse(model: WindowModel, { type, row, column }: Mouse): Updated {
  const { overlay } = model;
  switch (type) {
    case 'wheel-up':
    case 'wheel-down': {
      const up = type === 'wheel-up' ? WHEEL_ROWS : -WHEEL_ROWS;
      return overlay ? noEffects(scrollOverlay(model, overlay, -up)) : scroll(model, up);
    }
    case 'drag':
      return noEffects(notice(model, 'to select text, hold Shift (on a Mac, Option) or press F3'));
    case 'click':
      return onClick(model, row, column);
  }
}

function onClick(model: WindowModel, row: number, column: number): Updated {
  // Glyphs of both sets are equally wide.
  const { layout, conversation } = view(model, ASCII_GLYPHS);
  const at = row - 1 - layout.banner;
  if (at < 0 || at >= layout.height) return noEffects(model);
  if (column < layout.rooms) {
    const room = model.rooms[firstListedRoom(model, layout.height) + at];
    return noEffects(room ? showRoom({ ...model, menu: undefined }, room.name) : model);
  }
  const address = linkAt(conversation[at] ?? '', column - (layout.rooms > 0 ? layout.rooms + 1 : 0));
  return address === '' ? noEffects(model) : follow(model, address);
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
