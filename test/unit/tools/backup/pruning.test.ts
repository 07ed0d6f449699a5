/** Which restore points and objects pruning deletes from a backup. */
import { DAY_MS, HOUR_MS } from '../../../../src/chat/values/limits';
import { FORMAT } from '../../../../src/store/journal/folder';
import type { Destination, Listed } from '../../../../src/tools/backup/destination';
import { chooseRestorePoint } from '../../../../src/tools/backup/reading';
import { expiredOf, type Manifest, nameOf, RestorePoints } from '../../../../src/tools/backup/restore-points';

const MIDNIGHT_MS = 100 * DAY_MS;

/** Like a real bucket, this one stores each object but a manifest under a key that differs from the object's name. */
class MemoryBucket implements Destination {
  readonly place = 'the bucket';
  readonly objects = new Map<string, Listed & { readonly content: Uint8Array }>();
  nowMs = MIDNIGHT_MS;

  keyOf(name: string): string {
    return name.startsWith('points/') ? name : `objects/${name}`;
  }

  async list() {
    return new Map<string, Listed>(this.objects);
  }

  async read(name: string) {
    return this.objects.get(this.keyOf(name))?.content;
  }

  async write(name: string, content: Uint8Array) {
    this.objects.set(this.keyOf(name), { content, bytes: content.length, writtenMs: this.nowMs });
  }

  async remove(key: string) {
    this.objects.delete(key);
  }

  /** Writes an object whose content is `text`. @returns its name */
  async put(kind: string, text: string): Promise<string> {
    const name = nameOf(kind, Buffer.from(text));
    await this.write(name, Buffer.from(text));
    return name;
  }

  /** Adds a restore point at the present time, whose snapshot, history and log differ for each `label`. */
  async addRestorePoint(label: string, more: Partial<Manifest> = {}) {
    const points = await RestorePoints.open(this);
    const snapshot = { name: await this.put('snapshots', label), bytes: label.length };
    const index = await points.putIndex({ snapshot, files: [await this.put('history', label)] });
    const rounds = [await this.put('rounds', label)];
    const manifest = { format: FORMAT, logId: 'log', generation: 0, round: 1, index, rounds, ...more };
    return { ...(await points.add(this.nowMs, manifest)), index };
  }

  /** Lets time pass, and prunes with `keepDays` set to 1. */
  async pruneAfter(ms: number): Promise<ReadonlySet<string>> {
    this.nowMs += ms;
    return (await RestorePoints.open(this)).prune(this.nowMs, 1);
  }
}

test('pruning keeps the copy of the keys and the configuration that a remaining restore point needs', async () => {
  const bucket = new MemoryBucket();
  const oldSetup = await bucket.put('setup', 'old keys');
  await bucket.addRestorePoint('first', { setup: oldSetup });
  const setup = await bucket.put('setup', 'new keys');
  await bucket.addRestorePoint('second', { setup });
  await bucket.pruneAfter(3 * DAY_MS);
  expect([await bucket.read(oldSetup), await bucket.read(setup)]).toEqual([undefined, Buffer.from('new keys')]);
});

test('pruning deletes an expired restore point with its objects, and keeps all objects of the remaining one', async () => {
  const bucket = new MemoryBucket();
  await bucket.addRestorePoint('first');
  const ofFirst = [...bucket.objects.keys()];
  await bucket.addRestorePoint('second');
  const ofSecond = [...bucket.objects.keys()].filter((key) => !ofFirst.includes(key));
  const needed = await bucket.pruneAfter(3 * DAY_MS);
  expect([[...bucket.objects.keys()], needed]).toEqual([ofSecond, new Set(ofSecond)]);
});

test('an object that no restore point needs is kept for a day, because another host may still be writing one', async () => {
  const bucket = new MemoryBucket();
  const name = await bucket.put('rounds', 'not named by a manifest yet');
  await bucket.pruneAfter(DAY_MS);
  expect(await bucket.read(name)).toBeDefined();
  await bucket.pruneAfter(1);
  expect(await bucket.read(name)).toBeUndefined();
});

test('pruning keeps the objects of an upload that has been going on for days', async () => {
  const bucket = new MemoryBucket();
  const name = await bucket.put('history', 'not named by a manifest yet');
  await (await RestorePoints.open(bucket)).prune(MIDNIGHT_MS + 3 * DAY_MS, 1, [name]);
  expect(await bucket.read(name)).toBeDefined();
});

test.each([
  ['manifest', 'name'],
  ['index', 'index'],
] as const)('pruning deletes no object while the %s of an older restore point is damaged', async (_, part) => {
  const bucket = new MemoryBucket();
  const older = await bucket.addRestorePoint('first');
  await bucket.write(older[part], Buffer.from('damaged'));
  bucket.nowMs += 3 * DAY_MS;
  await bucket.addRestorePoint('second');
  const before = [...bucket.objects.keys()];
  await bucket.pruneAfter(0);
  expect([...bucket.objects.keys()]).toEqual(before);
});

describe('an object that is named like a restore point, but is none,', () => {
  const FAR_FUTURE = 'points/9999-12-31T23-59-59.999Z';

  test('neither dates a new restore point, nor keeps old objects from being pruned', async () => {
    const bucket = new MemoryBucket();
    const unneeded = await bucket.put('rounds', 'not named by a manifest');
    await bucket.write(FAR_FUTURE, Buffer.alloc(0));
    expect(await bucket.addRestorePoint('first')).toMatchObject({ timeMs: MIDNIGHT_MS });
    await bucket.pruneAfter(2 * DAY_MS);
    expect(await bucket.read(unneeded)).toBeUndefined();
  });

  test('does not make the last real restore point expire', async () => {
    const bucket = new MemoryBucket();
    const { name } = await bucket.addRestorePoint('first');
    await bucket.write(name.replace('T00', 'T01'), Buffer.alloc(0));
    await bucket.pruneAfter(30 * DAY_MS);
    expect(await bucket.read(name)).toBeDefined();
  });

  test('is deleted once it is older than the retention period, and a later restore point is a day old', async () => {
    const bucket = new MemoryBucket();
    await bucket.write(FAR_FUTURE, Buffer.alloc(0));
    bucket.nowMs += 1;
    await bucket.addRestorePoint('first');
    await bucket.pruneAfter(2 * DAY_MS - 1);
    expect(await bucket.read(FAR_FUTURE)).toBeDefined();
    await bucket.pruneAfter(1);
    expect(await bucket.read(FAR_FUTURE)).toBeUndefined();
  });

  test('is ignored if its name has no valid date', async () => {
    const bucket = new MemoryBucket();
    await bucket.write('points/2027-13-45T00-00-00.000Z', Buffer.alloc(0));
    expect((await RestorePoints.open(bucket)).all).toEqual([]);
  });
});

test('a restore point that lacks an object does not make the complete one before it expire', async () => {
  const bucket = new MemoryBucket();
  const { name } = await bucket.addRestorePoint('first');
  await bucket.addRestorePoint('second', { rounds: ['rounds/missing'] });
  await bucket.pruneAfter(30 * DAY_MS);
  const points = await RestorePoints.open(bucket);
  expect([points.all.length, await points.ifComplete({ name, timeMs: MIDNIGHT_MS })]).toEqual([2, expect.anything()]);
});

test('without old versions, as in a folder, a restore point that was copied in late is still chosen for its time', async () => {
  const bucket = new MemoryBucket();
  await bucket.addRestorePoint('first');
  const { name, timeMs } = await bucket.addRestorePoint('second');
  bucket.nowMs += DAY_MS;
  await bucket.write(name, (await bucket.read(name)) as Uint8Array);
  const options = { atMs: timeMs + 1, progress: () => {}, warn: () => {} };
  expect((await chooseRestorePoint(await RestorePoints.open(bucket), options))?.point.name).toBe(name);
});

describe('at the boundaries of the retention period,', () => {
  /** Whether the first of two restore points has expired. All times are relative to a midnight, and `keepDays` is 5. */
  function hasExpired(addedMs: number, replacedMs: number, nowMs: number): boolean {
    const points = [addedMs, replacedMs].map((ms) => ({ name: `${ms}`, timeMs: MIDNIGHT_MS + ms }));
    return expiredOf(points, MIDNIGHT_MS + nowMs, 5).length > 0;
  }

  test('a restore point expires a day after it was replaced', () => {
    const nowMs = DAY_MS + HOUR_MS;
    expect([hasExpired(1, HOUR_MS + 1, nowMs), hasExpired(1, HOUR_MS, nowMs)]).toEqual([false, true]);
  });

  test('a restore point from exactly midnight is the one that is kept for that midnight', () => {
    expect([hasExpired(0, HOUR_MS, 3 * DAY_MS), hasExpired(-HOUR_MS, 0, 3 * DAY_MS)]).toEqual([false, true]);
  });

  test('the restore point of a midnight is kept for `keepDays`, and expires in the following hour', () => {
    expect([hasExpired(-1, 1, 5 * DAY_MS), hasExpired(-1, 1, 5 * DAY_MS + HOUR_MS)]).toEqual([false, true]);
  });
});
