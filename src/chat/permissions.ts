/** Who may do what, according to the configuration and to the rulings of operators. */
import { count, flag, listOf, type Of, oneOf, record, text } from '../lib/schema';
import { PersonKey } from './ids';
import { MAX_KEYS } from './limits';
import { fold } from './names';

/** Who may connect: everybody, or only people on the list. */
export const ACCESS_MODES = ['open', 'listed'] as const;
export const AccessMode = oneOf(ACCESS_MODES);
export type AccessMode = Of<typeof AccessMode>;

/**
 * What operators can decide about a person. `ban`: cannot connect; `mute`: cannot post; `admit` and `expel`: on the
 * list or off it, whatever the configuration says.
 */
export const RULING_KINDS = ['ban', 'mute', 'admit', 'expel'] as const;
export const RulingKind = oneOf(RULING_KINDS);
export type RulingKind = Of<typeof RulingKind>;

export const AccessRules = record({
  mode: AccessMode,
  /** May use the operator commands, and may always connect. */
  operators: listOf(PersonKey, MAX_KEYS),
  /** May connect when the cluster is not open. */
  listed: listOf(PersonKey, MAX_KEYS),
  /** May connect, and have no limit for posts, sessions and nicks. */
  unlimited: listOf(PersonKey, MAX_KEYS),
  /** Whether guests may connect, even if others have to be on the list. */
  guests: flag,
});
export type AccessRules = Of<typeof AccessRules>;

/** A decision of an operator about one person. */
export const Ruling = record({
  kind: RulingKind,
  key: PersonKey,
  /** The person's nicks at that time. The ruling can be undone by any of them. */
  nicks: listOf(text),
  text,
  /** The nick of the operator. */
  by: text,
  /** The log's time. */
  time: count,
});
export type Ruling = Of<typeof Ruling>;

export const OPEN_TO_ALL: AccessRules = { mode: 'open', operators: [], listed: [], unlimited: [], guests: false };

/** Rulings that replace each other. */
const OPPOSITE: Partial<Record<RulingKind, RulingKind>> = { admit: 'expel', expel: 'admit' };

/** The state of `Permissions`, as a snapshot has it. */
export interface PermissionsImage {
  readonly rules: AccessRules;
  /** The access mode that an operator set; '' for that of the rules. */
  readonly mode: AccessMode | '';
  /** In the order in which they were made. */
  readonly rulings: readonly Ruling[];
}

export class Permissions {
  private written: AccessRules;
  private decided: AccessMode | '';
  /** The keys that the configuration names. The next three have their people. */
  private named: ReadonlySet<PersonKey> = new Set();
  private operators: ReadonlySet<PersonKey> = new Set();
  private listed: ReadonlySet<PersonKey> = new Set();
  private unlimited: ReadonlySet<PersonKey> = new Set();
  private readonly rulings = new Map<string, Ruling>();

  /** @param personOf the person who has a device, by their keys: the configuration may name any device */
  constructor(
    private readonly personOf: (key: PersonKey) => PersonKey,
    { rules, mode, rulings }: PermissionsImage = { rules: OPEN_TO_ALL, mode: '', rulings: [] },
  ) {
    this.written = rules;
    this.decided = mode;
    for (const ruling of rulings) this.rulings.set(keyOf(ruling.kind, ruling.key), ruling);
    this.findPeople();
  }

  get size(): number {
    return this.rulings.size;
  }

  get mode(): AccessMode {
    return this.decided === '' ? this.written.mode : this.decided;
  }

  get rules(): AccessRules {
    return this.written;
  }

  /** The present state. Later changes do not affect it. */
  image(): PermissionsImage {
    return { rules: this.written, mode: this.decided, rulings: [...this.rulings.values()] };
  }

  /** To be called whenever these devices have got or lost their person. */
  onDevices(keys: readonly PersonKey[]): void {
    if (keys.some((key) => this.named.has(key))) this.findPeople();
  }

  private findPeople(): void {
    this.named = new Set([...this.written.operators, ...this.written.listed, ...this.written.unlimited]);
    const people = (keys: readonly PersonKey[]) => new Set(keys.map(this.personOf));
    this.operators = people(this.written.operators);
    this.listed = people(this.written.listed);
    this.unlimited = people(this.written.unlimited);
  }

  isOperator(key: PersonKey): boolean {
    return this.operators.has(key);
  }

  isUnlimited(key: PersonKey): boolean {
    return this.unlimited.has(key);
  }

  ruling(kind: RulingKind, key: PersonKey): Ruling | undefined {
    if (this.rulings.size === 0) return undefined;
    return this.rulings.get(keyOf(kind, key));
  }

  /** The nicks of a person that rulings remember. */
  nicksOf(key: PersonKey): readonly string[] {
    return RULING_KINDS.flatMap((kind) => this.ruling(kind, key)?.nicks ?? []);
  }

  /**
   * The people who had this nick when a ruling was made.
   * @param kind only rulings of this kind
   */
  ruledByNick(nick: string, kind?: RulingKind): readonly PersonKey[] {
    const folded = fold(nick);
    const found = [...this.rulings.values()].filter((ruling) => {
      return (kind === undefined || ruling.kind === kind) && ruling.nicks.some((each) => fold(each) === folded);
    });
    return [...new Set(found.map(({ key }) => key))];
  }

  /** Whether the person is on the list of people who may connect when the cluster is not open. */
  isListed(key: PersonKey): boolean {
    if (this.operators.has(key) || this.ruling('admit', key)) return true;
    return (this.listed.has(key) || this.unlimited.has(key)) && !this.ruling('expel', key);
  }

  /** Applies the configuration. A new access mode in it replaces the one that an operator set. */
  setRules(rules: AccessRules): void {
    if (rules.mode !== this.written.mode) this.decided = '';
    this.written = rules;
    this.findPeople();
  }

  setMode(mode: AccessMode): void {
    this.decided = mode;
  }

  /** Whether such a ruling would replace an existing one on the same person. */
  isReplacing(kind: RulingKind, key: PersonKey): boolean {
    const opposite = OPPOSITE[kind];
    return this.ruling(kind, key) !== undefined || (opposite !== undefined && this.ruling(opposite, key) !== undefined);
  }

  add(ruling: Ruling): void {
    const opposite = OPPOSITE[ruling.kind];
    if (opposite) this.remove(opposite, ruling.key);
    this.remove(ruling.kind, ruling.key);
    this.rulings.set(keyOf(ruling.kind, ruling.key), ruling);
  }

  /** @returns whether there was one */
  remove(kind: RulingKind, key: PersonKey): boolean {
    return this.rulings.delete(keyOf(kind, key));
  }
}

/** Whether two sets of rules are equal. */
export function sameRules(one: AccessRules, other: AccessRules): boolean {
  const same = (a: readonly string[], b: readonly string[]) =>
    a.length === b.length && a.every((key, at) => key === b[at]);
  return (
    one.mode === other.mode &&
    one.guests === other.guests &&
    same(one.operators, other.operators) &&
    same(one.listed, other.listed) &&
    same(one.unlimited, other.unlimited)
  );
}

function keyOf(kind: RulingKind, key: PersonKey): string {
  return `${kind} ${key}`;
}
