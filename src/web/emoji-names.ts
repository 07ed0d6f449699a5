/** The names of emoji are a tenth of the page, so it loads them when somebody types a colon or opens the picker. */

export let EMOJI_NAMES = '';

/** Without a network they may stay empty. */
export async function loadEmojiNames(): Promise<void> {
  EMOJI_NAMES ||= (await import('../lib/generated/emoji-names').catch(() => undefined))?.EMOJI_NAMES ?? '';
}
