/** Parses a JSON array one element at a time, which needs little memory and lets an error name its record. Pure. */
import type * as z from 'zod';
import { decodeText, NOT_UTF8 } from '../../../lib/user-text';
import { badInput, parse } from '../../export/records';

const [QUOTE, BACKSLASH, COMMA, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\,[]{}');

/**
 * @param json `null` counts as an empty list, as exporters in Go write it
 * @param isWanted gets the text of each element, which is parsed only if it returns true
 * @throws ExitError
 */
export function* parseList<Item>(
  item: z.ZodType<Item>,
  json: Buffer,
  file: string,
  isWanted = (_: string) => true,
): Iterable<Item> {
  const text = (from: number, to?: number, where = file) => {
    const decoded = decodeText(json.subarray(from, to));
    if (decoded === undefined) throw badInput(where, NOT_UTF8);
    return decoded.trim();
  };
  let at = json.indexOf('[');
  if (at < 0 && text(0) === 'null') return;
  if (at < 0 || text(0, at) !== '') throw badInput(file, 'is not a JSON list of records; export it again');
  for (let number = 1; json[at] !== CLOSE_LIST; number += 1) {
    const start = at + 1;
    const where = `${file}: record ${number}`;
    at = endOfElement(json, start);
    if (at < 0) throw badInput(where, 'is cut off, or lacks a quote or a bracket; export it again');
    const element = text(start, at, where);
    const isEmptyList = number === 1 && element === '' && json[at] === CLOSE_LIST;
    if (!isEmptyList && isWanted(element)) yield parse(item, element, where);
  }
  if (text(at + 1) !== '') throw badInput(file, 'has text after its last record; export it again');
}

/** The offset of the comma or bracket after the element at `start`; -1 if there is none. */
function endOfElement(json: Buffer, start: number): number {
  for (let at = start, depth = 0; at < json.length; at += 1) {
    const byte = json[at];
    if (byte === QUOTE) at = endOfString(json, at + 1);
    else if (depth === 0 && (byte === COMMA || byte === CLOSE_LIST)) return at;
    else if (byte === OPEN_LIST || byte === OPEN_OBJECT) depth += 1;
    else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) depth -= 1;
  }
  return -1;
}

/** The offset of the next quote that is not escaped; at least the length of `json` if there is none. */
function endOfString(json: Buffer, start: number): number {
  let at = start;
  while (at < json.length && json[at] !== QUOTE) at += json[at] === BACKSLASH ? 2 : 1;
  return at;
}
