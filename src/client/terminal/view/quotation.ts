/** The one-line quotation of a message in a title, in the inbox, or above a reply. Pure. */
import type { MessageEvent } from '../../session/events';
import { quotation } from '../../text/events';
import { plainOf } from '../../text/markdown';
import { nameOf } from '../../text/names';
import type { Ignored } from '../../text/relevance';

/** Only the start of a message is parsed, because quotations are drawn with every frame. */
const PARSED_UNITS = 512;

/** A quotation without Markdown syntax. */
export function plainQuotation(index: number, message: MessageEvent | undefined, ignored?: Ignored): string {
  return quotation(
    index,
    message && { ...message, nickNow: nameOf(undefined, message), text: plainOf(message.text.slice(0, PARSED_UNITS)) },
    ignored,
  );
}
