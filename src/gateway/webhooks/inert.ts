/**
 * Escapes a monitor's text, so that it cannot mention anybody, be formatted, or disguise a link (ADR 95). Templates copy labels,
 * which strangers may choose, into any part of an alert, so no part is trusted.
 * Unlike `literal`, this keeps lines and links, and its result stays harmless wherever a server or client cuts it. Pure.
 */
import { NO_MENTION } from '../../chat/values/mentions';

/** Matches the places where an invisible character keeps Markdown from being recognized. */
const BREAKS = [
  // The start of a quotation, a heading, a list or the rule of a table.
  /^(?=[^\S\n]*(?:>|(?:#+|[*+-]|\d+[.)])(?!\S)|(?:[-:][-: ]*)?\|))/,
  // The address of `[label](address)`, and that of `label (address)`, of which clients show only the host.
  /(?<=\])(?=\()|(?=\(https?:)/,
  // An address with a user name, which can pose as its host.
  /(?<=:)(?=\/\/[^\s/]*@)/,
];
const BREAK = new RegExp(BREAKS.map(({ source }) => source).join('|'), 'gim');
/** Matches a web address, in which nothing has an effect. */
const ADDRESS = /(?<![a-z\d]|[^\n -~])https?:\/\/[a-z\d][!#-;=?-~]*[a-z\d/]/;
/** Matches an `@` that is not inside an e-mail address, or its wide form. */
const SIGN = /(?<!(?:^|[\n -~])[a-z\d])@|＠/;
/** Matches marks that could open emphasis. */
const MARKS = /(?:\*\*|~~|(?<![a-z\d])(?:\*|(?<!_)_(?!_))(?![\s.,)"]|$))[*_~]*/;
const ACTIVE = new RegExp(`${ADDRESS.source}|(${SIGN.source})|(${MARKS.source})`, 'gi');

/** Escapes a text. Our Markdown has no backslash escape (ADR 38), so `*`, `_` and `~` become inline code, and backticks apostrophes. */
export function inert(sanitized: string): string {
  const broken = sanitized.replaceAll('`', "'").replace(BREAK, NO_MENTION);
  return broken.replace(ACTIVE, (whole, sign, marks, at: number) => {
    if (!marks) return sign ? NO_MENTION + sign : whole;
    // Clients do not start inline code at a backtick right after =, " or \, as in a shell command. Put an invisible character between.
    const isShell = /[="\\]/.test(broken.charAt(at - 1));
    return `${isShell ? NO_MENTION : ''}\`${marks}\``;
  });
}
