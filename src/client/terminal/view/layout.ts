/** The sizes of the window's panes. Pure. */
import { isConversation } from '../../../chat/names';
import { NO_ROOM, readerOf, type WindowModel } from '../../model/model';
import { inputView } from './input-view';
import type { Pane } from './room-view';
import { BANNER_FROM_ROWS, isTroubled } from './status';
import { ASCII_GLYPHS } from './style';

/** The columns of each pane (0 if it is hidden), and its rows. */
export interface Layout {
  readonly rooms: number;
  readonly people: number;
  readonly conversation: number;
  /** Rows of the banner, between the title and the panes. */
  readonly banner: number;
  /** Rows of the panes. Below them are the status line and the input. */
  readonly height: number;
}

/** If the conversation would have fewer columns, the list of people is hidden, and then the list of rooms. */
const MIN_CONVERSATION = 60;
/** The columns of a list, and of the line beside it. */
const LIST_WIDTH = 16;
const SEPARATOR = 1;
/** One row for the title, one for the status line. */
const FIXED_ROWS = 2;

/** @param inputRows how many rows the input has, if the caller knows it already */
export function layoutOf(model: WindowModel, inputRows = inputView(model, ASCII_GLYPHS).rows.length): Layout {
  const { columns, rows } = model.size;
  const { panes } = model.preferences;
  // An overlay covers all panes.
  const lists = model.overlay ? 0 : Math.floor((columns - MIN_CONVERSATION) / (LIST_WIDTH + SEPARATOR));
  // A conversation of two has nobody to list.
  const hasPeople = model.current !== NO_ROOM && !isConversation(model.current);
  const rooms = lists >= 1 && panes !== 'off' ? LIST_WIDTH : 0;
  const people = lists >= 2 && panes === 'on' && hasPeople ? LIST_WIDTH : 0;
  const separators = (rooms > 0 ? SEPARATOR : 0) + (people > 0 ? SEPARATOR : 0);
  const conversation = Math.max(4, columns - rooms - people - separators);
  const banner = isTroubled(model) && rows >= BANNER_FROM_ROWS ? 1 : 0;
  const height = Math.max(1, rows - FIXED_ROWS - banner - inputRows);
  return { rooms, people, conversation, banner, height };
}

/** The pane of the conversation, and everything that decides how lines are shown in it. */
export function paneOf(model: WindowModel, { conversation: width, height }: Layout = layoutOf(model)): Pane {
  const { timestamps, joins } = model.preferences;
  return { ...readerOf(model), width, height, now: model.time, timestamps, joins, position: model.position };
}
