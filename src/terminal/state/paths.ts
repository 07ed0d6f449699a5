/** Paths in commands. As in a shell, a path with spaces has quotes or backslashes, which terminals add to a dropped file. Pure. */

import type { RoomModel } from '../../ui/room-model';

const PATH_AND_CAPTION = /^('(?:'\\''|[^'])*'|"[^"]*"|(?:\\.|[^\\ \n])+)[ \n]+(.*)$/s;
const UNFINISHED = /^(\/(?:upload|photo|chat-icon|save(?: +#\d+)?) +)('[^']*'?|"[^"]*"?|(?:\\.|[^\\ \n])*)$/i;

/** Splits the argument of `/upload`. */
export function splitCaption(typed: string): { readonly path: string; readonly caption: string } {
  const [, path = typed, caption = ''] = PATH_AND_CAPTION.exec(`${typed} `) ?? [];
  return { path, caption: caption.trim() };
}

/** The path that ends at the cursor, as its folder and the start of a name. */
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
