/** Instead of client/window/emoji-names.ts, which would be a fifth of the page. Browsers and phones have their own ways to type emoji. */
export const EMOJI_NAMES = '';
