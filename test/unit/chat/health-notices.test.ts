import {
  type Announce,
  backupHealthOf,
  FORGET_MS,
  HealthNotices,
  LastBackup,
} from '../../../src/chat/features/alerts/health-notices';
import { listOwnRooms } from '../../../src/chat/features/notifications/read-markers';
import { mayRead } from '../../../src/chat/rules/visibility';
import { asPerson } from '../../../src/chat/values/actor';
import { MAX_BACKUP_SUBJECTS } from '../../../src/chat/values/backup-report';
import { keyFor } from '../../support/people';
import { ALICE, BOB, id, restored, World } from './world';

const CAROL = id(0xc);
const ALARM: Announce = {
  type: 'announce',
  key: 'disks',
  after: 0,
  announced: [{ name: 'disk 1', isProblem: false }],
  text: 'nearly full',
};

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
  const { events, audiences } = world.apply(ALARM, ALARM);
  expect(events).toMatchObject(new Array(2).fill({ kind: 'message', nick: '_synod', text: 'nearly full' }));
  expect(audiences.flat()).not.toContain(keyFor(CAROL));
  for (const admin of [ALICE, BOB])
    expect(unreadOf(world, admin)).toEqual([{ id: expect.any(Number), name: '@_synod', messages: 1, read: 0 }]);
  expect(world.state.resolveRoom(keyFor(CAROL), '@_synod')).toBeUndefined();
  expect(restored(world.state).table(HealthNotices).rows()).toEqual(world.state.table(HealthNotices).rows());
});

test('a former admin can no longer read the health notices', () => {
  const world = chat();
  world.apply(ALARM);
  const room = world.state.resolveRoom(keyFor(BOB), '@_synod') as string;
  const readers = () => [ALICE, BOB, CAROL].filter((one) => mayRead(world.state, asPerson(keyFor(one)), room));
  expect(readers()).toEqual([BOB]);
  world.does(ALICE, { type: 'role', who: 'bob', role: 'member' });
  expect([readers(), unreadOf(world, BOB)]).toEqual([[], []]);
});

test('a reply to a health notice is refused with the reason', () => {
  const world = chat();
  world.apply(ALARM);
  const { outcomes } = world.does(ALICE, { type: 'say', room: '@_synod', text: 'thanks', kind: 'message' });
  expect(outcomes[0]?.refusal?.message).toBe('_synod only sends health notices to admins, and cannot receive messages');
});

test('a health notice that was resolved long ago is deleted, and an unresolved one is kept', () => {
  const world = chat();
  const table = world.state.table(HealthNotices);
  world.apply(ALARM, { ...ALARM, key: 'tls' });
  world.apply({ ...ALARM, after: table.get('disks')?.changedAt ?? 0, announced: [] });
  world.timeMs += FORGET_MS + 10;
  world.apply({ ...ALARM, key: 'backup' });
  expect(table.rows().map(({ key }) => key)).toEqual(['tls', 'backup']);
});

test('a snapshot keeps the time of the last backup, and a duplicate backup report does not update it', () => {
  const world = chat();
  for (const round of [0, 7, 7, 0]) {
    world.timeMs += 1000;
    world.apply({ type: 'backed-up', round });
  }
  expect(restored(world.state).table(LastBackup).of()).toEqual({ round: 7, at: 2000, time: 2000 });
});

test('a failed backup keeps the time of its last success, and a new subject displaces the one that reported longest ago', () => {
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
    successAgeMs: 1000 * (MAX_BACKUP_SUBJECTS + 1),
  });
});
