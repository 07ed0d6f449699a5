/** Parses the JSON of a request. */
import { attempt } from '../../lib/attempt';
import { fail } from './error';

/** The maximum number of values in JSON longer than `LONG_JSON_UNITS`. Parsing blocks the gateway in proportion to that number. */
const MAX_JSON_VALUES = 300_000;
const LONG_JSON_UNITS = 1024 * 1024;

/**
 * Parses JSON, unless it has too many values.
 * @returns undefined if the text is not valid JSON
 * @throws HttpError 413
 */
export function parseJson(text: string): unknown {
  if (text.length > LONG_JSON_UNITS && text.split(/[,[{]/, MAX_JSON_VALUES + 1).length > MAX_JSON_VALUES)
    fail('too-large', `the JSON body has more than ${MAX_JSON_VALUES} values; split it into several requests`);
  return attempt(() => JSON.parse(text));
}
