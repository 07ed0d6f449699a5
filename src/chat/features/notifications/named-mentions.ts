/**
 * Resolves mentions that use a display name, such as `@Maria Lopez` (ADR 57). The result depends on the Unicode
 * version, so the replicated state machine must not use it.
 */

import { maySeeGroups, visibleNumbered, visiblePerson } from '../../rules/visibility';
import type { Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { groupNamed } from '../../state/user-groups';
import type { Actor } from '../../values/actor';
import { MAX_PROFILE_UNITS, simplify } from '../../values/display-names';
import type { PersonKey } from '../../values/ids';
import { findMentions, isWordEnd } from '../../values/mentions';
import { Profiles } from '../profiles/profiles';

/**
 * The limit on lookups of display names, and of the people who share them, for one text. After that, only usernames are
 * matched.
 */
const MAX_NAME_LOOKUPS = 1024;
/** The longest simplified name. Simplifying turns one Korean syllable into as many as three letters. */
const MAX_LETTERS = 3 * MAX_PROFILE_UNITS;
/**
 * Matches a capitalized last word, as in `@Bob van Dyke`, which is taken for a surname. That guess may be wrong, so if
 * the mention goes to somebody else, the sender is told that the user `bob` was not notified.
 */
const SURNAME = /\s\p{Lu}\S+$/u;

/**
 * Finds the mentions in a text by group name, username, display name or full name. The longest match wins, with two exceptions. A username
 * that is spelled exactly always wins. A username typed with different capitalization also wins, unless a surname follows it. Without these
 * exceptions, somebody could name themselves "bob please", and get the mentions meant for the user `bob`.
 * @param sender undefined for an import, which may mention everybody
 * @param missed receives each name that matches nobody or several people, with the people whom it matches
 */
export function resolveMentions(
  state: ChatState,
  sender: Actor | undefined,
  text: string,
  missed?: Map<string, readonly Person[]>,
): ReturnType<typeof findMentions> {
  const { byName, forms } = state.table(Profiles).customIndex;
  let lookups = byName.size > 0 ? MAX_NAME_LOOKUPS : 0;

  function longestName(phrase: string, minLength: number): readonly [string, readonly Person[]] {
    const ends: [to: number, keys: ReadonlySet<PersonKey>][] = [];
    // Extend the simplified name word by word, because simplifying each prefix of the phrase afresh would take
    // quadratic time.
    for (let from = 0, to = 1, letters = ''; to <= phrase.length && lookups > 0; to += 1) {
      if (!phrase[to - 1]?.trim() || !isWordEnd(phrase, to)) continue;
      letters += simplify(phrase.slice(from, to)).replaceAll(' ', '');
      if (letters.length > MAX_LETTERS) break;
      from = to;
      lookups -= 1;
      const keys = byName.get(letters);
      if (keys && to >= minLength) ends.unshift([to, keys]);
    }
    for (const [to, keys] of ends) {
      const name = simplify(phrase.slice(0, to));
      const all = [...keys].flatMap((key) => (forms.get(key)?.simple.includes(name) && state.people.get(key)) || []);
      const visible = all.filter(({ number }) => sender === undefined || visibleNumbered(state, sender, number));
      lookups -= visible.length;
      const present = visible.filter((one) => one.state !== 'removed');
      if (visible.length > 0) return [phrase.slice(0, to), present.length > 0 ? present : visible];
    }
    return ['', []];
  }

  const holderOf = (nick: string) =>
    sender === undefined ? state.personNamed(nick) : visiblePerson(state, sender, nick);
  const groupOf = (name: string) => (!sender || maySeeGroups(state, sender) ? groupNamed(state, name) : undefined);
  return findMentions(
    text,
    (nick) => (holderOf(nick) ?? groupOf(nick))?.number,
    (phrase, from, byNick) => {
      const mention = ({ number }: Person, typed: string) => ({ person: number, from, to: from + 1 + typed.length });
      const nick = byNick ? text.slice(from + 1, byNick.to) : '';
      const holder = byNick && holderOf(nick);
      // A group's name always wins, or somebody could name themselves "oncall please", and get the group's mentions.
      if (byNick && !holder) return byNick;
      // Accept `nick (Display Name)` as one mention, because clients show an ambiguous name in that form.
      const withName = `${nick} (${state.table(Profiles).of(holder?.key).name})`;
      if (holder && phrase.startsWith(withName)) return mention(holder, withName);
      const isExact = holder?.nick === nick;
      const [name, people] = longestName(phrase, nick.length + Number(isExact));
      // If the text matches both a username, with different capitalization, and somebody's longer name, that name wins only if it is a
      // display name, which everybody sees. A full name is not shown, so it could divert the mention unnoticed.
      const isShown = people.some(({ key }) => forms.get(key)?.simple[0] === simplify(name));
      if (holder && (isExact || !SURNAME.test(name) || !isShown)) {
        if (people.some((one) => one !== holder)) missed?.set(name, people);
        return mention(holder, people.includes(holder) ? name : nick);
      }
      if (holder && !people.includes(holder)) missed?.set(name, [holder]);
      if (people.length === 1) return mention(people[0] as Person, name);
      const typed = name || /^\p{L}(?:[-._]?[\p{L}\p{N}\p{M}])*/u.exec(phrase)?.[0];
      if (typed) missed?.set(typed, people);
      return undefined;
    },
  );
}
