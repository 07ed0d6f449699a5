/** The configurations that `npm run model-check` runs. Each setting becomes a macro of paxos.pml: `newBallots` becomes NEW_BALLOTS. */

export const DEFAULT_BOUNDS = {
  /**
   * How many ballots the initial members may use. `newBallots` is the same for the members after a membership change; 0 means no change.
   */
  ballots: 2,
  newBallots: 0,
  rounds: 1,
  /** The highest incarnation number that a server may reach by recovering. A server that would need a higher one never votes again. */
  incarnations: 2,
  restarts: 0,
  wipes: 0,
  rollbacks: 0,
  /** How many times a server may restart with a damaged journal, which has lost one committed round. */
  damages: 0,
  /** A bit mask of the servers that may lose their disks. Server 1 is the lowest bit. */
  faulty: 0,
  /** A bit mask of the servers whose journals may be damaged. */
  damaged: 0b1111,
  /**
   * A bit mask of the servers that may stand in the first election. To save states, it omits servers that are symmetric to a listed one.
   */
  firstCandidates: 0b011,
  /** If 1, one reply at a time may be delayed. */
  late: 0,
  /** If 1, a reply may still arrive after the server that asked has restarted. */
  outliving: 0,
  /** If 1, the initial members propose nothing but the membership change. */
  onlyChange: 0,
  /**
   * Disks are wiped or rolled back only after this many votes. Random runs would otherwise spend all their faults before anything happens.
   */
  votesBeforeLoss: 0,
  /** If 1, two kinds of steps that make up most of the states are left out. See PRUNED at the top of paxos.pml. */
  pruned: 1,
};
export type Bounds = Partial<typeof DEFAULT_BOUNDS>;

/** A situation that a search must reach at least once, to prove that the model is not trivially safe. The end of paxos.pml defines them. */
type Witness = 'adopted' | 'gap' | 'recovered' | 'outdated' | 'trusted' | 'joined' | 'repaired' | 'two-faulty';

export interface Search {
  readonly bounds: Bounds;
  readonly witnesses: readonly Witness[];
}

const WIPE = { wipes: 1, faulty: 0b001 };
const ROLLBACK = { rollbacks: 1, faulty: 0b001 };
const CHANGE = { ballots: 1, newBallots: 2, rounds: 2, onlyChange: 1, firstCandidates: 0b100 };
const AFTER_WIPE: readonly Witness[] = ['adopted', 'recovered'];
const AFTER_ROLLBACK: readonly Witness[] = [...AFTER_WIPE, 'outdated', 'trusted'];
const AFTER_DAMAGE: readonly Witness[] = ['adopted', 'repaired', 'two-faulty'];

/** Exhaustive searches that must find no violation. docs/explanation/safety.md has their sizes. */
export const SEARCHES: Readonly<Record<string, Search>> = {
  smallest: { bounds: WIPE, witnesses: AFTER_WIPE },
  restarts: { bounds: { restarts: 2, late: 1, firstCandidates: 0b001 }, witnesses: ['adopted'] },
  ballots: { bounds: { ballots: 3, late: 1, pruned: 0, firstCandidates: 0b001 }, witnesses: ['adopted'] },
  rounds: { bounds: { rounds: 2, late: 1, pruned: 0, firstCandidates: 0b001 }, witnesses: ['adopted', 'gap'] },
  wipe: { bounds: { ...WIPE, late: 1 }, witnesses: AFTER_WIPE },
  'wipe-unpruned': { bounds: { ...WIPE, pruned: 0 }, witnesses: AFTER_WIPE },
  'wipe-ballots': { bounds: { ...WIPE, ballots: 3 }, witnesses: AFTER_WIPE },
  'wipe-rounds': { bounds: { ...WIPE, rounds: 2 }, witnesses: [...AFTER_WIPE, 'gap'] },
  rollback: { bounds: { ...ROLLBACK, late: 1 }, witnesses: AFTER_ROLLBACK },
  change: { bounds: { newBallots: 1, rounds: 2, firstCandidates: 0b101 }, witnesses: ['joined'] },
  'change-wipe': { bounds: { ...CHANGE, ...WIPE }, witnesses: [...AFTER_WIPE, 'joined'] },
  'change-rollback': { bounds: { ...CHANGE, ...ROLLBACK }, witnesses: [...AFTER_ROLLBACK, 'joined'] },
  'two-wipes': { bounds: { wipes: 2, faulty: 0b011, firstCandidates: 0b101 }, witnesses: AFTER_WIPE },
  'wipe-restart': { bounds: { ...WIPE, restarts: 1 }, witnesses: AFTER_WIPE },
  'wipe-rollback': { bounds: { ...WIPE, ...ROLLBACK }, witnesses: AFTER_WIPE },
  'rollback-restart': { bounds: { ...ROLLBACK, restarts: 1 }, witnesses: AFTER_ROLLBACK },
  'wipe-old-replies': { bounds: { ...WIPE, late: 1, outliving: 1 }, witnesses: AFTER_WIPE },
  'rollback-old-replies': { bounds: { ...ROLLBACK, outliving: 1 }, witnesses: AFTER_ROLLBACK },
  'two-wipes-old-replies': { bounds: { ...WIPE, wipes: 2, incarnations: 3, outliving: 1 }, witnesses: AFTER_WIPE },
  'two-damages': { bounds: { damages: 2, firstCandidates: 0b001 }, witnesses: AFTER_DAMAGE },
  'damage-wipe': { bounds: { ...WIPE, damages: 1, damaged: 0b110 }, witnesses: [...AFTER_DAMAGE, 'recovered'] },
  'damage-rounds': { bounds: { rounds: 2, damages: 1, firstCandidates: 0b001 }, witnesses: ['adopted', 'repaired'] },
  'change-damage': { bounds: { ...CHANGE, damages: 1 }, witnesses: ['joined', 'repaired'] },
};

/** The planted bugs (simulator/mutants.ts) that paxos.pml also models, each with bounds in which it must make servers disagree. */
export const PLANTED_BUGS: Readonly<Record<string, Bounds>> = {
  'accepts-below-its-promise': {},
  'crash-vector-ignored': WIPE,
  'votes-again-after-f-answers': WIPE,
  'votes-again-without-the-promise-it-was-told': WIPE,
  'an-older-copy-is-not-noticed': ROLLBACK,
  'members-begin-afresh-with-another-disk': { ...CHANGE, ...WIPE },
  'believes-replies-to-an-earlier-process': { ...ROLLBACK, outliving: 1 },
  'votes-with-gaps': { damages: 1 },
};

/** Faults that the safety guarantee excludes. Each must make servers disagree even without a planted bug. ADR 15 describes the first. */
export const EXCEPTIONS: Readonly<Record<string, Bounds>> = {
  'unrecorded-vote': ROLLBACK,
  'silent-peer': ROLLBACK,
};

const WIDE = { rounds: 2, incarnations: 7, damages: 3, late: 1, outliving: 1, pruned: 0, firstCandidates: 0b111 };

/**
 * Bounds that are too wide for an exhaustive search. They are used for random runs, in which the real code must match the model's state
 * after each step.
 */
export const WALKS: readonly Bounds[] = [
  { ...WIDE, ballots: 5, faulty: 0b111, restarts: 2, wipes: 1, rollbacks: 2 },
  { ...WIDE, ballots: 3, newBallots: 3, faulty: 0b1111, wipes: 2 },
  { ...WIDE, ballots: 3, newBallots: 3, faulty: 0b1111, rollbacks: 2 },
];
