/** Instead of client/window/emoji.ts, whose names would be a fifth of the page. Browsers and phones have their own ways to type emoji. */
import type * as Terminal from '../../client/text/emoji';

export const withEmoji: typeof Terminal.withEmoji = (text) => text;
export const emojiNamed: typeof Terminal.emojiNamed = () => [];
