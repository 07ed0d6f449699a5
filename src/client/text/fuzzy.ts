/** Fuzzy matching of names, for the dialogs that switch to a room or person. It ignores case and accents. */

import { simplify } from '../../chat/values/display-names';

/** The items whose name contains the typed characters in order, best match first. Equally good matches keep their order. */
export function fuzzyFilter<Item>(items: readonly Item[], typed: string, nameOf: (item: Item) => string): Item[] {
  const wanted = simplify(typed);
  return items
    .map((item) => ({ item, rank: wanted === '' ? 0 : rankOf(simplify(nameOf(item)), wanted) }))
    .filter(({ rank }) => rank >= 0)
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
}

/** How well a name matches: 0 is best, and -1 is no match. */
function rankOf(name: string, wanted: string): number {
  let from = 0;
  for (const character of wanted.replaceAll(' ', '')) {
    from = name.indexOf(character, from) + 1;
    if (from === 0) return -1;
  }
  const spellings = [name, name.replace(/^[#@]/, ''), ...(/^@(\S+)/.exec(name) ?? [])];
  const words = name.match(/[\p{L}\p{N}]+/gu) ?? [];
  const initials = words.map(([first]) => first).join('');
  return [
    spellings.includes(wanted),
    spellings.some((spelling) => spelling.startsWith(wanted)),
    [...words, initials].some((word) => word.startsWith(wanted.replace(/^@/, ''))),
    name.includes(wanted),
    true,
  ].indexOf(true);
}
