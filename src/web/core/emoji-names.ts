/** The list of emoji names is large, so it is loaded only when the user types a colon or opens the picker. */

export let EMOJI_NAMES = '';

/** Loads `EMOJI_NAMES` once. Never rejects: without a network the names may stay empty. */
export async function loadEmojiNames(): Promise<void> {
  EMOJI_NAMES ||= (await import('../../lib/generated/emoji-names').catch(() => undefined))?.EMOJI_NAMES ?? '';
}
