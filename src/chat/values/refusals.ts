/**
 * Why a command or a session was refused. Sessions store refusals, and servers compare them, so a refusal holds no wording: only a
 * reason from refusal-texts.ts, and its arguments. A server puts it into words with `explain` when it answers a client.
 */
import { excerpt } from '../../lib/format';
import { converted, count, flag, listOf, type Of, record, textLike, textTo, typed, union } from '../../lib/schema';
import { MAX_NAMES, REFUSAL_TEXTS } from './refusal-texts';

const MAX_ARGUMENTS = 8;

type Catalogue = typeof REFUSAL_TEXTS;
type RefusalCode = keyof Catalogue;
type Reason = { [Code in RefusalCode]: keyof Catalogue[Code] }[RefusalCode];
type ArgumentsOf<One extends Reason, Texts = Catalogue[RefusalCode]> =
  Texts extends Record<One, (...args: infer Arguments) => unknown> ? Arguments : never;
/**
 * An argument of a refusal. A string must be a name or an identifier: never wording, which may differ between versions,
 * and never a message's text, which may have to be erased.
 */
type Argument = string | number | boolean | readonly string[];

export interface Refusal {
  /** The public error code, which clients see and act on. Several reasons can share one code. */
  readonly code: RefusalCode;
  readonly reason: Reason;
  readonly args: readonly Argument[];
  /** What an admin wrote when muting or removing the person. It is sent with the first answer, and never stored. */
  readonly note?: string;
}

const CODES = Object.fromEntries(
  Object.entries(REFUSAL_TEXTS).flatMap(([code, texts]) => Object.keys(texts).map((reason) => [reason, code])),
) as Record<Reason, RefusalCode>;

/** Makes a refusal. Long names and lists are cut, so callers may pass on what a client sent. */
export function refuse<One extends Reason>(reason: One, ...args: ArgumentsOf<One>): Refusal {
  return { code: CODES[reason], reason, args: (args as Argument[]).map(bounded) };
}

function bounded(value: Argument): Argument {
  if (typeof value === 'object') return value.slice(0, MAX_NAMES).map(excerpt);
  return typeof value === 'string' ? excerpt(value) : value;
}

/**
 * Puts a refusal into words for a client. The words must not reach the replicated state. `hint` suggests a command to
 * type.
 */
export function wordsOf({ code, reason, args, note }: Refusal) {
  const texts = REFUSAL_TEXTS[code] as Record<Reason, (...args: Argument[]) => string | readonly string[]>;
  const [text = '', hint] = [texts[reason](...args)].flat();
  return { code, message: note ? `${text}: ${note}` : text, hint };
}

/** A refusal in words, with the hint as a part of the message. */
export function explain(refusal: Refusal): { readonly code: RefusalCode; readonly message: string } {
  const { code, message, hint } = wordsOf(refusal);
  return { code, message: hint ? `${message}; ${hint}` : message };
}

export function withoutNote({ code, reason, args }: Refusal): Refusal {
  return { code, reason, args };
}

const Excerpt = textTo(128);
/** A refusal's argument as it is stored, tagged with the result of `typeof`. */
const Tagged = union(
  typed('string', { value: Excerpt }),
  typed('number', { value: count }),
  typed('boolean', { value: flag }),
  typed('object', { value: listOf(Excerpt, MAX_NAMES) }),
);

/** The reason is stored by its name, so that the order of the catalogue does not matter. */
export const Refusal = converted(
  record({
    reason: textLike(new RegExp(`^(${Object.keys(CODES).join('|')})$`), 'a known refusal'),
    args: listOf(Tagged, MAX_ARGUMENTS),
  }),
  ({ reason, args }) => ({ code: CODES[reason as Reason], reason, args: args.map(({ value }) => value) }) as Refusal,
  ({ reason, args }) => ({ reason, args: args.map((value) => ({ type: typeof value, value }) as Of<typeof Tagged>) }),
);
