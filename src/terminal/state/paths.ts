/**
 * Parses file paths in slash commands such as `/upload`. As in a shell, spaces are protected by quotes or backslashes,
 * because that is what terminals insert when a file is dropped on them. Pure.
 */

import type { RoomModel } from '../../ui/room-model';

const PATH_AND_CAPTION = /^('(?:'\\''|[^'])*'|"[^"]*"|(?:\\.|[^\\ \n])+)[ \n]+(.*)$/s;
const UNFINISHED = /^(\/(?:upload|photo|chat-icon|save(?: +#\d+)?) +)('[^']*'?|"[^"]*"?|(?:\\.|[^\\ \n])*)$/i;

/** Splits the argument of `/upload` into the path, which may be quoted, and the caption that follows it. */
export function splitCaption(typed: string): { readonly path: string; readonly caption: string } {
  const [, path = typed, caption = ''] = PATH_AND_CAPTION.exec(`${typed} `) ?? [];
  return { path, caption: caption.trim() };
}

/** For Tab completion: returns the path before the cursor, split into its folder and the beginning of a file name. */
export function pathBeingTyped({ draft, cursor }: RoomModel) {
  const [, command, typed = ''] = UNFINISHED.exec(draft.slice(0, cursor)) ?? [];
  const path = typed === '~' ? '~/' : unescapePath(typed);
  const end = path.lastIndexOf('/') + 1;
  return command ? { command, folder: path.slice(0, end), start: path.slice(end) } : undefined;
}

export function escapePath(path: string): string {
  return path.replace(/[ '"\\]/g, '\\$&');
}

export function unescapePath(typed: string): string {
  return /^(['"])(.*?)\1?$/s.exec(typed)?.[2]?.replaceAll("'\\''", "'") ?? typed.replace(/\\(.)/g, '$1');
}
