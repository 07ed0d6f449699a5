import { DiskEvents } from '../../../src/chat/features/alerts/disk-events';
import {
  type AnnounceAlerts,
  backupEntryOf,
  backupHealthOf,
  FORGET_MS,
  forgetRestorePoints,
  HealthNotices,
  LastBackup,
} from '../../../src/chat/features/alerts/health-notices';
import { listOwnRooms } from '../../../src/chat/features/notifications/read-markers';
import { mayRead } from '../../../src/chat/rules/visibility';
import { Alerts } from '../../../src/chat/state/alerts';
import { asPerson } from '../../../src/chat/values/actor';
import { type BackupReport, MAX_BACKUP_SUBJECTS } from '../../../src/chat/values/backup-report';
import { keyFor } from '../../support/people';
import { VERSION_0_5, VERSION_0_6 } from '../../support/releases';
import { ALICE, BOB, type Done, id, restored, World } from './world';

const CAROL = id(0xc);
const NOTICE = {
  type: 'announce',
  key: 'disks',
  after: 0,
  announced: [{ name: 'disk 1', isProblem: false }],
  text: 'nearly full',
} as const;

/** Alice and Bob are admins, and Carol is not. */
function chat(): World {
  const world = new World().governedBy(ALICE);
  for (const [session, nick] of [
    [ALICE, 'alice'],
    [BOB, 'bob'],
    [CAROL, 'carol'],
  ] as const)
    world.open(session, nick);
  world.does(ALICE, { type: 'role', who: 'bob', role: 'admin' });
  return world;
}

const unreadOf = (world: World, session: string) => listOwnRooms(world.state, asPerson(keyFor(session)), 10);

test('each admin gets a health notice as an unread direct message, once, and a member gets none', () => {
  const world = chat();
  const { events, audiences } = world.apply(NOTICE, NOTICE);
  expect(events).toMatchObject(new Array(2).fill({ kind: 'message', nick: '_synod', text: 'nearly full' }));
  expect(audiences.flat()).not.toContain(keyFor(CAROL));
  for (const admin of [ALICE, BOB])
    expect(unreadOf(world, admin)).toEqual([{ id: expect.any(Number), name: '@_synod', messages: 1, read: 0 }]);
  expect(world.state.resolveRoom(keyFor(CAROL), '@_synod')).toBeUndefined();
  expect(restored(world.state).table(HealthNotices).rows()).toEqual(world.state.table(HealthNotices).rows());
});

test('a former admin can no longer read the health notices', () => {
  const world = chat();
  world.apply(NOTICE);
  const room = world.state.resolveRoom(keyFor(BOB), '@_synod') as string;
  const readers = () => [ALICE, BOB, CAROL].filter((one) => mayRead(world.state, asPerson(keyFor(one)), room));
  expect(readers()).toEqual([BOB]);
  world.does(ALICE, { type: 'role', who: 'bob', role: 'member' });
  expect([readers(), unreadOf(world, BOB)]).toEqual([[], []]);
});

test('a reply to a health notice is refused with the reason', () => {
  const world = chat();
  world.apply(NOTICE);
  const { outcomes } = world.does(ALICE, { type: 'say', room: '@_synod', text: 'thanks', kind: 'message' });
  expect(outcomes[0]?.refusal?.message).toBe(
    '_synod is the system account for health notices, and cannot receive messages',
  );
});

test('a health notice that was resolved long ago is deleted, and an unresolved one is kept', () => {
  const world = chat();
  const table = world.state.table(HealthNotices);
  world.apply(NOTICE, { ...NOTICE, key: 'tls' });
  world.apply({ ...NOTICE, after: table.get('disks')?.changedAt ?? 0, announced: [] });
  world.timeMs += FORGET_MS + 10;
  world.apply({ ...NOTICE, key: 'backup' });
  expect(table.rows().map(({ key }) => key)).toEqual(['tls', 'backup']);
});

describe('a health notice that is shown as an alert card', () => {
  const announce = (world: World, state: 'firing' | 'resolved', keys = ['disk 1'], key = 'disks') => {
    const entry: AnnounceAlerts = {
      type: 'announce-alerts',
      key,
      after: world.state.table(HealthNotices).get(key)?.changedAt ?? 0,
      announced: state === 'firing' ? keys.map((name) => ({ name, isProblem: false })) : [],
      text: `plainly ${state}`,
      alerts: keys.map((one) => ({ key: one, state, severity: 'warning', label: one })),
      card: state === 'firing' ? { title: 'full' } : undefined,
      cardKey: key,
      urgent: false,
    };
    return world.apply(entry, entry);
  };
  /** Returns the first line of each message that this session's person received in these results. */
  const toldTo = ({ events }: Done, session: string) =>
    events.flatMap(({ kind, room, text }) =>
      kind === 'message' && room.includes(keyFor(session)) ? text.replace(/\n.*/s, '') : [],
    );
  const firing = (world: World) =>
    world.state
      .table(Alerts)
      .rows()
      .filter(({ state }) => state === 'firing');

  test('has one card for each admin, who gets an unread message when it fires, changes and is resolved', () => {
    const world = chat();
    const steps = [announce(world, 'firing'), announce(world, 'firing', ['disk 1', 'disk 2'])];
    expect(firing(world)).toHaveLength(4);
    expect(restored(world.state).digest()).toBe(world.state.digest());
    world.timeMs += 5000;
    steps.push(announce(world, 'resolved', ['disk 1', 'disk 2']));
    for (const admin of [ALICE, BOB]) {
      expect(steps.map((done) => toldTo(done, admin))).toEqual([
        ['[FIRING, warning] full'],
        ['[FIRING 2 of 2, warning] full'],
        ['[RESOLVED after 5 s] full'],
      ]);
      expect(unreadOf(world, admin)).toMatchObject([{ name: '@_synod', messages: 3, read: 0 }]);
    }
    expect(steps.flatMap((done) => toldTo(done, CAROL))).toEqual([]);
  });

  test('announces its resolution to an admin who was promoted meanwhile, and also resolves the card of a demoted admin', () => {
    const world = chat();
    announce(world, 'firing');
    world.does(ALICE, { type: 'role', who: 'carol', role: 'admin' }, { type: 'role', who: 'bob', role: 'member' });
    expect(toldTo(announce(world, 'resolved'), CAROL)).toEqual(['plainly resolved']);
    expect(firing(world)).toEqual([]);
  });

  test('that one admin has resolved manually stays open for the others, and that admin is still told of its real resolution', () => {
    const world = chat();
    announce(world, 'firing');
    world.does(ALICE, { type: 'resolve-alert', room: '@_synod', index: 1 });
    expect(firing(world)).toHaveLength(1);
    expect(toldTo(announce(world, 'resolved'), ALICE)).toEqual(['plainly resolved']);
  });

  test('is sent as a plain message instead if the admin has already received too many alert cards', () => {
    const world = chat();
    for (let at = 0; at <= 50; at += 1) announce(world, 'firing', [`server ${at}`], `host ${at}`);
    expect(toldTo(announce(world, 'firing'), ALICE)).toEqual(['plainly firing']);
  });

  test('about lost data keeps firing until it is acknowledged, whereas a repair causes only a plain message', () => {
    const world = chat();
    const reported = world.apply(
      { type: 'incident', id: '1', kind: 'loss', text: '3 messages are lost' },
      { type: 'incident', id: '2', kind: 'repair', text: 'repaired' },
    );
    expect(toldTo(reported, BOB)).toEqual([
      '[FIRING, critical] Data were lost',
      expect.stringMatching(/^Health notice: repaired/),
    ]);
    const done = world.does(ALICE, { type: 'acknowledge-incidents' }, { type: 'acknowledge-incidents' });
    expect(toldTo(done, BOB)).toEqual([expect.stringMatching(/^\[RESOLVED.* Data were lost$/)]);
  });
});

test('a report of data loss is skipped if its log round has no work budget left, and is recorded when its server proposes it again', () => {
  const world = chat();
  world.apply({ type: 'limits', limits: { ...world.state.limits, roundWork: 1024 } });
  const incidents = ['1', '2'].map((id) => ({ type: 'incident', id, kind: 'loss', text: `loss ${id}` }) as const);
  const logged = () => world.state.table(DiskEvents).rows().length;
  world.apply(...incidents);
  expect(logged()).toBe(1);
  world.apply(...incidents);
  expect(logged()).toBe(2);
});

test('a snapshot keeps the time of the last backup, and a duplicate backup report does not update it', () => {
  const world = chat();
  for (const round of [0, 7, 7, 0]) {
    world.timeMs += 1000;
    world.apply({ type: 'backed-up', round });
  }
  expect(restored(world.state).table(LastBackup).of()).toEqual({ round: 7, at: 2000, time: 2000 });
});

test('a failed backup keeps the time of its last success, and when too many backups are tracked, the least recently reported one is forgotten', () => {
  const world = chat();
  const report = (subject: string, problem = '') => {
    world.timeMs += 1000;
    world.apply({ type: 'backup-report', subject, problem, isOnDataDisk: false });
  };
  for (let at = 0; at < MAX_BACKUP_SUBJECTS; at += 1) report(`${at}`);
  report('0', 'full');
  report('new');
  const health = backupHealthOf(restored(world.state), world.state.monotonicTime);
  expect(health.map(({ subject }) => subject)).not.toContain('1');
  expect(health).toContainEqual({
    subject: '0',
    problem: 'full',
    isOnDataDisk: false,
    succeededAt: 1000,
    successAgeMs: 1000 * (MAX_BACKUP_SUBJECTS + 1),
    streakMs: 1000,
  });
});

describe('the figures of a backup', () => {
  const REPORT = { subject: 'bucket', problem: '', isOnDataDisk: false };
  const report = (world: World, fields: Partial<BackupReport>) => {
    world.apply(backupEntryOf(world.state, { ...REPORT, ...fields }));
    return backupHealthOf(restored(world.state), 0)[0];
  };

  test('are kept if a report leaves them out, and otherwise replaced, but the time of the key never goes back', () => {
    const world = World.withTwo({}, VERSION_0_6);
    report(world, { pointMs: 7, bytes: 8, keyMs: 9 });
    expect(report(world, {})).toMatchObject({ pointMs: 7, bytes: 8, keyMs: 9 });
    const failed = { problem: 'full', pointMs: 0, bytes: 2 };
    expect(report(world, { ...failed, keyMs: 3 })).toMatchObject({ ...failed, keyMs: 9 });
    expect(report(world, { keyMs: 10 })).toMatchObject({ pointMs: 0, bytes: 2, keyMs: 10 });
    forgetRestorePoints(world.state);
    expect(backupHealthOf(world.state, 0)).toMatchObject([{ pointMs: undefined, bytes: 2, keyMs: undefined }]);
  });

  test('are left out of the log while a server of 0.5.0 may read it', () => {
    const world = World.withTwo({}, VERSION_0_5);
    expect(backupEntryOf(world.state, { ...REPORT, bytes: 8 }).type).toBe('backup-report');
    expect(report(world, { bytes: 8 })).toMatchObject({ ...REPORT, bytes: undefined });
  });
});
