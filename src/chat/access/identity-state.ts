/** The tables of single sign-on (ADR 56). features/identities.ts has the commands that change them. */
import { count, flag, listOf, type Of, oneOf, record, textLike, textTo } from '../../lib/schema';
import { PersonKey } from '../ids';
import { MAX_SEALED_TOKEN_UNITS } from '../limits';
import type { Person, Role } from '../people/people';
import { type Refusal, refuse } from '../refusals';
import { MapTable } from '../state/keyed-table';
import type { ChatState } from '../state/state';
import type { SnapshotCheck, Table, TableFormat } from '../state/table';
import { ISSUER, NO_SIGN_IN, SignInRules } from './access';
import { confirmedAt, PROVIDER_HEALTH, Standing } from './identity-policy';

export const IDENTITY_ID = /^[0-9a-f]{64}$/;
/** The SHA-256 of issuer and subject. Some providers use names as subjects, and the ID outlives the erasure of its person. */
export const IdentityId = textLike(IDENTITY_ID, 'the hash of an issuer and a subject');
/** A refresh token, encrypted with the gateways' secret; '' for none. */
export const SealedToken = textTo(MAX_SEALED_TOKEN_UNITS);
/** A gateway's random name for one sign-in, or for one batch of checks. */
export const RandomId = textTo(16);
export const MAX_ATTEMPTS = 4;
export const EmailAddress = textTo(254);
export const EMAIL_ADDRESS = /^(?=.{3,254}$)[!-?A-~]+@[\w.-]+$/;
/**
 * `provider`: signing in created or claimed the account. `member`: one of the person's devices linked it. `unconfirmed`: the same,
 * but the account was recovered since, so that device may have been a thief's.
 */
export const IDENTITY_ORIGINS = ['provider', 'member', 'unconfirmed'] as const;

const LinkedIdentity = record({
  person: PersonKey,
  id: IdentityId,
  issuer: ISSUER,
  origin: oneOf(IDENTITY_ORIGINS),
  /** The IDs of the latest sign-ins, to refuse a replay. */
  attempts: listOf(RandomId, MAX_ATTEMPTS),
  /** Whether the person was in the group of admins when the provider last said so. */
  inAdminGroup: flag,
  token: SealedToken,
  /** When the next check is due, on the monotonic clock; 0 for never. */
  dueAt: count,
  /** The batch in which a gateway is checking the person now; '' for none. */
  batch: RandomId,
  standing: Standing,
});
export type LinkedIdentity = Of<typeof LinkedIdentity>;
/** The field values that stop the periodic checks of a person. */
export const UNCHECKED = { token: '', dueAt: 0, batch: '' };

const ProviderRow = record({ rules: SignInRules, ...PROVIDER_HEALTH });
type ProviderRow = Of<typeof ProviderRow>;
const NO_PROVIDER: ProviderRow = { rules: NO_SIGN_IN, workedAt: 0, suspectedAt: 0 };

/** The configured provider. The table has one row, or none if single sign-on was never set up. */
export class IdentityProvider implements Table<ProviderRow> {
  static readonly format: TableFormat<ProviderRow> = {
    name: 'identityProvider',
    row: ProviderRow,
    check: (_, snapshot) => snapshot.once('identity provider', ''),
  };

  row = NO_PROVIDER;

  constructor(private readonly state: ChatState) {}

  rows(): readonly ProviderRow[] {
    return this.row === NO_PROVIDER ? [] : [this.row];
  }

  restore([row = NO_PROVIDER]: readonly ProviderRow[]): void {
    this.row = row;
  }

  update(change: Partial<ProviderRow>): void {
    this.row = { ...this.row, ...change };
    const { rules, workedAt, suspectedAt } = this.row;
    this.state.note(`provider ${rules.issuer} ${rules.isRequired} ${workedAt} ${suspectedAt}`);
  }
}

interface UniqueRow {
  readonly person: PersonKey;
  readonly id: string;
}

/** A table in which each person has at most one row, and no two rows have the same `id`. */
class UniqueTable<Row extends UniqueRow> extends MapTable<Row> {
  private readonly byId = new Map<string, Row>();

  protected put(row: Row): void {
    this.byKey.set(row.person, row);
    this.byId.set(row.id, row);
  }

  of(person: PersonKey): Row | undefined {
    return this.byKey.get(person);
  }

  holderOf(id: string): Person | undefined {
    return this.state.people.get(this.byId.get(id)?.person ?? '');
  }

  set(row: Row): void {
    this.byId.delete(this.of(row.person)?.id ?? '');
    this.put(row);
    this.state.note(`sign-on ${row.person}`);
  }

  delete(person: PersonKey): void {
    this.byId.delete(this.of(person)?.id ?? '');
    if (this.byKey.delete(person)) this.state.note(`no sign-on ${person}`);
  }

  onPersonForgotten(person: PersonKey): void {
    this.delete(person);
  }
}

function checkUnique(what: string, { person, id }: UniqueRow, snapshot: SnapshotCheck): void {
  snapshot.once(what, id);
  snapshot.oncePerPerson(`linked ${what}`, person);
}

/** A removed person keeps their row, so that they cannot sign in as somebody new. */
export class Identities extends UniqueTable<LinkedIdentity> {
  static readonly format: TableFormat<LinkedIdentity> = {
    name: 'identities',
    row: LinkedIdentity,
    check: (row, snapshot) => checkUnique('identity', row, snapshot),
  };

  override set(row: LinkedIdentity): void {
    super.set(row);
    const { confirmedAt, refusedAt, graceUntil, isSuspended } = row.standing;
    this.state.note(`${row.id} ${row.dueAt} ${confirmedAt} ${refusedAt} ${graceUntil} ${isSuspended}`);
  }

  update(person: PersonKey, change: Partial<LinkedIdentity>): void {
    const row = this.of(person);
    if (row) this.set({ ...row, ...change });
  }

  isSuspended(person: PersonKey): boolean {
    return this.of(person)?.standing.isSuspended === true;
  }

  onPersonRemoved({ key }: Person): void {
    this.update(key, UNCHECKED);
  }

  /** A recovery lifts no suspension. It resumes the checks of somebody who was removed. */
  onRecovered(person: PersonKey, now: number): void {
    const row = this.of(person);
    if (row?.origin === 'member') this.update(person, { origin: 'unconfirmed' });
    if (row?.dueAt === 0 && !row.standing.isSuspended) this.update(person, { dueAt: now, standing: confirmedAt(now) });
  }

  /** A server's key must always make an admin. If the provider refuses them, they are not checked until their next sign-in. */
  onRescued(person: PersonKey, now: number): void {
    const { isSuspended, refusedAt, graceUntil } = this.of(person)?.standing ?? {};
    if (isSuspended || refusedAt || graceUntil) this.update(person, { ...UNCHECKED, standing: confirmedAt(now) });
  }
}

/** The addresses that admins and imports gave to people. `id` is the address in lower case. */
export class EmailAddresses extends UniqueTable<UniqueRow> {
  static readonly format: TableFormat<UniqueRow> = {
    name: 'emailAddresses',
    row: record({ person: PersonKey, id: EmailAddress }),
    check: (row, snapshot) => checkUnique('e-mail address', row, snapshot),
  };

  onPersonErased(number: number): void {
    this.delete(this.state.personNumbered(number)?.key ?? '');
  }
}

export function signInRules(state: ChatState): SignInRules {
  return state.table(IdentityProvider).row.rules;
}

/** Refuses an invitation, a join link, a passkey or a recovery code if people with this role must use single sign-on. */
export function refuseOtherSignIn(state: ChatState, role: Role): Refusal | undefined {
  if (!signInRules(state).isRequired || (role !== 'member' && role !== 'admin')) return undefined;
  return refuse('single-sign-on-required');
}
