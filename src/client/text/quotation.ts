/** The one-line quotation of a message in a title, in the inbox, or above a reply. Pure. */

import type { MessageEvent } from '../session/events';
import type { ProfileLookup } from '../session/profiles';
import { quotation } from './events';
import { plainOf } from './markdown';
import { nameOf, withMentionNames } from './names';
import type { Ignored } from './relevance';

/** Only this many UTF-16 units at the start of a message are parsed for its one-line excerpt, because that is done on every redraw. */
const PARSED_UNITS = 512;

/** Returns a one-line excerpt of a message, with display names for mentions, and without Markdown syntax. */
export function plainQuotation(
  { profiles, ignored }: { readonly profiles?: ProfileLookup | undefined; readonly ignored?: Ignored },
  index: number,
  message: MessageEvent | undefined,
): string {
  const text = message ? plainOf(withMentionNames(profiles, message).text.slice(0, PARSED_UNITS)) : '';
  return quotation(index, message && { ...message, nickNow: nameOf(profiles, message), text }, ignored);
}
