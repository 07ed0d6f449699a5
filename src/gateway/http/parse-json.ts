/** Parses the JSON of a request. */
import { attempt } from '../../lib/attempt';
import { fail } from './error';

/** Parsing blocks the gateway in proportion to the number of values, so JSON that is longer than an ordinary body has a limit on them. */
const MAX_JSON_VALUES = 300_000;
const LONG_JSON_UNITS = 1024 * 1024;

/** @returns undefined if the text is not valid JSON @throws HttpError 413 */
export function parseJson(text: string): unknown {
  if (text.length > LONG_JSON_UNITS && text.split(/[,[{]/, MAX_JSON_VALUES + 1).length > MAX_JSON_VALUES)
    fail('too-large', `The body has more than ${MAX_JSON_VALUES} values.`);
  return attempt(() => JSON.parse(text));
}
