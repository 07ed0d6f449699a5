/**
 * A client is repeatedly killed between any two of its effects, and restarted from its saved session, under random
 * faults. The log must have each saved post once, in typing order.
 */
import fc from 'fast-check';
import type { SessionEffect } from '../../../../src/client/session/effects';
import type { ClientEvent } from '../../../../src/client/session/events';
import type { SavedSession } from '../../../../src/client/session/saved-session';
import { ClientSession } from '../../../../src/client/session/session';
import { type Random, randomInt, seededRandom } from '../../../../src/lib/prng';
import { decodeFile, encodeFile, OUTBOX_FILE } from '../../../../src/terminal/window-files';
import { person, salt } from '../../../support/people';
import { ModelCluster } from './model';
import { LIMITS } from './script';

/**
 * How many connections the simulation reserves for the client. Each restart uses a new one, because frames on the connection of a killed
 * process may still arrive.
 */
const PROCESSES = 8;
const STEPS = 800;
const QUIET_MS = 600_000;

/** One person's client, which is killed and restarted again and again. */
class Reopened {
  readonly typed: string[] = [];
  /** The texts of all posts that the client has ever saved to its outbox. */
  readonly everKept = new Set<string>();
  readonly events: ClientEvent[] = [];
  process = -1;
  private salts = 0;
  private session!: ClientSession;
  private saved: SavedSession | undefined;

  constructor(
    private readonly cluster: ModelCluster,
    private readonly random: Random,
  ) {
    this.open(0);
  }

  get isDone(): boolean {
    return this.session.unconfirmed === 0 && this.session.unanswered === 0;
  }

  /** Simulates a crash in which the process has performed only some of its latest effects. */
  kill(now: number): void {
    const effects = this.post();
    this.perform([...effects, ...this.session.flush(now)], randomInt(this.random, 0, 5));
    this.open(now);
  }

  type(now: number): void {
    this.perform([...this.post(), ...this.session.flush(now)]);
  }

  tick(now: number): void {
    this.perform(this.session.tick(now));
  }

  hear(now: number): void {
    const heard = this.cluster.next(this.process);
    if (heard) this.perform(this.session.onFrame(heard.frame, heard.message, now));
  }

  private post(): SessionEffect[] {
    const effects: SessionEffect[] = [];
    for (let count = randomInt(this.random, 0, 4); count > 0; count -= 1) {
      const text = `${this.typed.length + 1}`;
      this.typed.push(text);
      effects.push(...this.session.post({ type: 'say', room: 'lobby', text, kind: 'message' }, text, 0));
    }
    return effects;
  }

  private open(now: number): void {
    this.process += 1;
    this.session = new ClientSession({
      cluster: '',
      nick: 'alice',
      signer: person(1),
      newSalt: () => {
        this.salts += 1;
        return salt(this.salts);
      },
      device: 'laptop',
      balancerKey: () => '',
      random: this.random,
      limits: { ...LIMITS, queue: 10_000 },
      history: 0,
      outbox: { saved: this.saved },
    });
    this.perform([...this.session.onSocket('up', now), ...this.session.start(now)]);
    this.perform([...this.session.post({ type: 'join', room: 'lobby' }, '', now), ...this.session.flush(now)]);
  }

  private perform(effects: readonly SessionEffect[], max = effects.length): void {
    for (const effect of effects.slice(0, max)) {
      if (effect.type === 'event') this.events.push(effect.event);
      else if (effect.type === 'send') this.cluster.send(this.process, effect);
      else if (effect.type === 'save') this.save(effect.saved);
    }
  }

  /** Stands in for the outbox file. */
  private save(saved: SavedSession | undefined): void {
    if (!saved) throw new Error('nobody closed it');
    const read = decodeFile(OUTBOX_FILE, encodeFile(OUTBOX_FILE, saved));
    this.saved = read;
    for (const command of read.commands) if (command.type === 'say') this.everKept.add(command.text);
  }
}

function run(seed: number, losses: number, expires: boolean): { said: readonly string[]; windows: Reopened } {
  const random = seededRandom(seed);
  const cluster = new ModelCluster(PROCESSES, random);
  const windows = new Reopened(cluster, random);
  let now = 0;
  cluster.losses = losses;
  for (let step = 0; step < STEPS; step += 1) {
    now += randomInt(random, 0, 100);
    const dice = randomInt(random, 0, 1000);
    if (dice < 300) cluster.arrive(randomInt(random, 0, windows.process + 1));
    else if (dice < 600) windows.hear(now);
    else if (dice < 800) cluster.commit();
    else if (dice < 900) windows.type(now);
    else if (dice < 970) windows.tick(now);
    else if (dice < 980) cluster.assign(windows.process);
    else if (dice < 985) cluster.restartBalancer();
    else if (dice < 995) {
      if (windows.process < PROCESSES - 1) windows.kill(now);
    } else if (expires) cluster.expire(windows.process);
  }
  cluster.losses = 0;
  for (const end = now + QUIET_MS; now < end && !(cluster.quiet && windows.isDone); now += 100) {
    windows.tick(now);
    for (let frames = 0; frames < 20; frames += 1) {
      for (let process = 0; process <= windows.process; process += 1) cluster.arrive(process);
      cluster.commit();
      windows.hear(now);
    }
    // Discards the frames for killed processes.
    for (let process = 0; process < windows.process; process += 1) cluster.next(process);
    cluster.serveAll();
  }
  expect(windows.isDone).toBe(true);
  return { said: cluster.events.filter(({ kind }) => kind === 'message').map(({ text }) => text), windows };
}

test('despite random kills and ended sessions, each saved post is logged once, in typing order', async () => {
  await fc.assert(
    fc.property(fc.integer(), fc.constantFrom(0, 5, 20), fc.boolean(), (seed, losses, expires) => {
      const { said, windows } = run(seed, losses, expires);
      expect(said).toEqual(windows.typed.filter((text) => said.includes(text)));
      expect(new Set(said).size).toBe(said.length);
      expect([...windows.everKept].filter((text) => !said.includes(text))).toEqual([]);
      expect(windows.events.filter(({ type }) => type === 'error')).toEqual([]);
    }),
    { numRuns: 20 },
  );
});
