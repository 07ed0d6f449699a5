/** Instead of client/window/viewport.ts. The browser lays out the lines, and `size.rows` says how many of them it shows. */
import { logLineBefore } from '../../client/model/lines';
import type * as Terminal from '../../client/terminal/view/viewport';

export const scrollToShow: typeof Terminal.scrollToShow = (_, { lines }, at) => {
  return { below: lines.length - 1 - at, hidden: 0, notices: [] };
};

export const visibleMessages: typeof Terminal.visibleMessages = ({ size }, { lines }, { below }) => {
  const indexAbove = (count: number) => logLineBefore(lines, lines.length - count)?.index ?? 0;
  return [indexAbove(below + size.rows) + 1, indexAbove(below)];
};

export const noticeColumns: typeof Terminal.noticeColumns = ({ size }) => size.columns;
