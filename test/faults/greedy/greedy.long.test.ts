/** Tests that the state machine's limits hold against abusive members, anonymous users and admins, who send many commands per round. */

import fc from 'fast-check';
import { type Command, type Entry, GroupCommand } from '../../../src/chat/api/commands';
import { Locks } from '../../../src/chat/features/programs/locks';
import type { ChatMachine } from '../../../src/chat/machine';
import { Rooms } from '../../../src/chat/state/rooms';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import type { PersonKey } from '../../../src/chat/values/ids';
import type { ChatLimits } from '../../../src/chat/values/limits';
import { type Random, randomInt, seededRandom } from '../../../src/lib/prng';
import { decodeBatch, encodeBatch, encodeEntry } from '../../../src/protocol/wire/batch';
import { openSnapshot, snapshotChunks } from '../../../src/store/data-folder/snapshot-file';
import { History } from '../../../src/store/history/history';
import { finish } from '../../../src/store/journal/file-tasks';
import { MemoryDisk } from '../../../src/store/journal/memory-disk';
import { memoryStorage } from '../../../src/store/journal/server-storage';
import { beyondBounds, unboundedFields } from '../../support/greedy/bounds';
import { Greed, holdingsOf } from '../../support/greedy/greed';
import { keyFor, NOTHING_SEEN } from '../../support/people';
import { fullDigest } from '../../unit/chat/full-digest';
import { RowWatcher } from '../../unit/chat/row-watcher';
import { ALICE, BOB, code, groupOf, id, LIMITS, say, verdicts, World } from '../../unit/chat/world';

const SMALL: ChatLimits = {
  ...LIMITS,
  nameChars: 16,
  roomsPerPerson: 8,
  rooms: 100,
  foundedPerPerson: 12,
  sessions: 100,
  people: 2000,
  sessionWindow: 64,
  outcomesPerPerson: 48,
  roundWork: 4096,
};
/** The most work (in bytes) that one command or new session can cause, which is an event in every room and conversation of a person. */
const COMMAND_WORK = 8192;
/** The additional work (in bytes) that the state machine counts for each alert in an `alert` command. */
const ALERT_WORK = 64;
/** The most work of a reply that lists the alerts for which a card has no room. At most one is posted for each alert with a label. */
const LIST_WORK = SMALL.textBytes + 640;
const PAUSES_MS = [0, 0, 0, 0, 500, 70_000, 11 * 60_000, 15 * 86_400_000];
const DEVICES = [1, 2, 3, 4, 5].map((number) => keyFor(id(0x100 + number)));

/** Five devices that open sessions at random, and send bursts of commands. The first is an admin, and the last an anonymous user. */
class Crowd {
  readonly world = new World(SMALL);
  private readonly history = new History([], 0);
  private readonly greed: Greed;
  private readonly sessions: { readonly session: string; readonly key: PersonKey }[] = [];
  private codes: readonly string[] = [''];

  constructor(private readonly random: Random) {
    const { state } = this.world;
    this.world.open(ALICE, 'alice');
    this.world.open(BOB, 'bob');
    this.world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, firstAdmin: DEVICES[0], anonymousUsers: true } });
    this.history.append(this.world.runs);
    const others = () => [...DEVICES, ...DEVICES.map((key) => state.nickOf(state.personOf(key)))];
    this.greed = new Greed('g', { random, limits: SMALL, maxBytes: 2000, others });
  }

  round(): void {
    const { world } = this;
    world.timeMs += this.pick(PAUSES_MS);
    const wanted = Array.from({ length: randomInt(this.random, 1, 7) }, () => this.entry());
    // Check that the generated entries are valid, by decoding them as a server would.
    const batch = decodeBatch(encodeBatch({ time: 0, monotonicTime: 0 }, wanted.map(encodeEntry)));
    expect(batch).toHaveProperty('entries.length', wanted.length);
    const before = world.runs.length;
    const { opened, work } = world.apply(...wanted);
    this.history.append(world.runs.slice(before));
    expect(opened.filter(({ session, refusal }) => !refusal && !world.state.sessions.has(session))).toEqual([]);
    const commands = wanted.flatMap((entry) => (entry.type === 'group' ? entry.commands : []));
    const alerts = Math.max(0, ...commands.map((one) => (one.type === 'alert' ? one.alerts.length : 0)));
    const lists = world.runs.slice(before).filter(({ details }) => details?.includes('"searchable":true')).length;
    expect(lists).toBeLessThanOrEqual(alerts);
    expect(work.total).toBeLessThan(SMALL.roundWork + COMMAND_WORK + ALERT_WORK * alerts + LIST_WORK * lists);
  }

  private entry(): Entry {
    const { state } = this.world;
    const dice = this.random.next();
    if (dice < 0.1) return { type: 'sweep' };
    const lock = this.pick(state.table(Locks).rows());
    if (lock && dice < 0.13) {
      const { person, id: claim, round } = this.pick(lock.claims);
      return { type: 'expire', lock: lock.name, person, claim, round };
    }
    const { session, key = '' } = this.pick(this.sessions.slice(-6)) ?? {};
    if (dice < 0.35 || session === undefined) return this.open();
    if (dice < 0.4) return { type: 'unassign', session, assignment: 'assigned' };
    const commands = this.greed.burst(this.pick([1, 2, 24]), holdingsOf(state, state.personOf(key)));
    this.codes = [
      ...this.codes,
      ...commands.flatMap((one) => ('code' in one && one.code.length < 100 ? [one.code] : [])),
    ];
    // The simulated client never confirms that it has received its commands' outcomes, so the state must keep as many as its limit allows.
    return groupOf(session, (state.sessions.get(session)?.lastSeq ?? 0) + 1, Number.POSITIVE_INFINITY, commands);
  }

  private open(): Entry {
    const { people } = this.world.state;
    const fresh = { session: id(0x1000 + this.sessions.length), key: this.pick(DEVICES) };
    const { session, key } = (this.random.next() < 0.2 && this.pick(this.sessions)) || fresh;
    this.sessions.push({ session, key });
    return {
      ...{ type: 'open', session, key, server: 1, assignment: 'assigned', resume: false, ...NOTHING_SEEN },
      device: 'd'.repeat(512),
      code: this.pick(['', '', this.codes.at(-1) ?? '']),
      nick: this.pick([this.greed.newName(), this.pick([...people.values()])?.nick ?? '']),
      named: this.random.next() < 0.3,
      anonymous: key === DEVICES.at(-1),
      visit: this.pick([undefined, undefined, undefined, 'reading', 'command', 'passer-by'] as const),
    };
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[randomInt(this.random, 0, items.length)] as Item;
  }
}

async function readBack(state: ChatMachine): Promise<string> {
  const storage = memoryStorage(new MemoryDisk());
  const head = { round: 1, position: state.position, size: 0, segments: [] };
  const file = await storage.keep('snapshots', 1, snapshotChunks(head, state.beginSnapshot()));
  const snapshot = await finish(openSnapshot(file), storage);
  return 'bad' in snapshot ? snapshot.bad : fullDigest(snapshot.chat);
}

test('every text and list in the replicated state has a size limit', () => {
  expect(unboundedFields(LIMITS)).toEqual([]);
});

test('the generator that simulates an abusive member produces every kind of command', () => {
  const greed = new Greed('g', { random: seededRandom(1), limits: SMALL, maxBytes: 100, others: () => [] });
  const sent = new Set(
    Array.from({ length: 1200 }, () =>
      greed.burst(3, { rooms: [], nicks: [], consumers: [] }).map(({ type }) => type),
    ).flat(),
  );
  expect(sent.size).toBe(GroupCommand.members.length);
});

test('whatever abusive members send, log rounds and state stay within their limits, and snapshots load', async () => {
  await fc.assert(
    fc.property(fc.noShrink(fc.nat()), async (seed) => {
      const crowd = new Crowd(seededRandom(seed));
      const { state } = crowd.world;
      const watcher = new RowWatcher();
      for (let round = 1; round <= 150; round += 1) {
        crowd.round();
        if (round % 10 !== 0) continue;
        watcher.check(state);
        expect(beyondBounds(state)).toEqual([]);
        expect(await readBack(state)).toBe(fullDigest(state));
      }
    }),
    { numRuns: 4 },
  );
});

test('after one member has exhausted all their quotas, others can still post, create a room and invite', () => {
  // The limit of 18 accounts is just enough for the two members, the abuser's 3 invitees and 12 bots, and the final invitation.
  const world = World.withTwo({ ...SMALL, people: 18, rooms: 50 });
  const greed = new Greed('g', { random: seededRandom(2), limits: SMALL, maxBytes: 2000, others: () => ['alice'] });
  let session = BOB;
  for (let burst = 0; burst < 1200; burst += 1) {
    if (!world.state.sessions.has(session)) {
      session = id(0x1000 + burst);
      world.open(session, '', { key: keyFor(BOB) });
    }
    const firstSeq = (world.state.sessions.get(session)?.lastSeq ?? 0) + 1;
    world.apply(groupOf(session, firstSeq, 0, greed.burst(24, holdingsOf(world.state, keyFor(BOB)))));
  }
  expect(world.state.table(Rooms).usedBy(keyFor(BOB))).toBe(SMALL.foundedPerPerson);
  expect(world.state.inviteesOf(keyFor(BOB)).size).toBeLessThanOrEqual(SMALL.invitationsPerMember);
  const commands: Command[] = [
    say('lobby', 'still here'),
    { type: 'join', room: 'new' },
    { type: 'invite-person', nick: 'carol', code: code('for carol') },
    { type: 'say', room: '@carol', text: 'welcome', kind: 'message' },
  ];
  expect(commands.flatMap((command) => verdicts(world.does(ALICE, command)))).toEqual(['ok', 'ok', 'ok', 'ok']);
});

test('a snapshot can be loaded again, however large the state is', async () => {
  const world = new World({ topicBytes: 65_536, sessions: 200, people: 200 });
  for (let number = 1; number <= 140; number += 1) {
    world.open(id(number), `n${number}`);
    world.does(id(number), { type: 'away', text: 'x'.repeat(65_536) });
  }
  expect(await readBack(world.state)).toBe(fullDigest(world.state));
});
