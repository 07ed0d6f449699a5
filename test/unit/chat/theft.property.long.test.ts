/**
 * Tests the recovery from a theft. A thief has one of Bob's credentials and an admin's chat-only token, and performs random actions with
 * them. The test tracks which secrets the thief knows, independently of the state.
 */

import fc from 'fast-check';
import type { Command, Open } from '../../../src/chat/api/commands';
import { markerOn } from '../../../src/chat/features/notifications/read-markers';
import type { Person } from '../../../src/chat/state/people';
import { conversationKey } from '../../../src/chat/state/rooms';
import { DAY_MS, THEFT_MS } from '../../../src/chat/values/limits';
import { levelOf } from '../../../src/chat/values/notification-levels';
import { personOnDevice } from '../../../src/server/clients/downloads';
import { addPasskey } from '../../support/passkey';
import { keyFor } from '../../support/people';
import { acceptsLoginAt } from '../server/clients/relayed-login';
import { fullDigest } from './full-digest';
import { runQuery } from './queries';
import { checking, RULES, vouching } from './vouching';
import { ALICE, BOB, code, id, restored, verdicts, World } from './world';

const GATEWAY = id(0xd00);
/** A secret with which a new device can sign in: a code, a passkey or a single sign-on identity. */
type Secret = Pick<Open, 'code' | 'isPasskey'> | { readonly subject: string };

const MAKERS = {
  device: (code) => ({ type: 'invite', code }),
  token: (code) => ({ type: 'add-token', name: '', code }),
  'full token': (code) => ({ type: 'add-token', name: '', code, full: true }),
  password: (code) => ({ type: 'add-password', name: '', code }),
  passkey: (id) => ({ ...PASSKEY, id }),
  'recovery code': (code) => ({ type: 'add-recovery-code', code }),
  bot: (code, nick) => ({ type: 'add-bot', nick, room: 'lobby', renew: false, code }),
  webhook: (code, nick) => ({ type: 'add-webhook', nick, room: 'lobby', renew: false, code }),
  renewal: (code) => ({ type: 'add-bot', nick: 'robot', room: '', renew: true, code }),
  member: (code, nick) => ({ type: 'invite-person', nick, code }),
  guest: (code, nick) => ({ type: 'invite-guest', nick, room: 'lobby', until: 0, code }),
} satisfies Record<string, (code: string, nick: string) => Command>;
const PASSKEY = addPasskey(1);
const KINDS = [...(Object.keys(MAKERS) as (keyof typeof MAKERS)[]), 'provider'] as const;
const OWN = ['device', 'token', 'full token', 'password', 'passkey', 'recovery code', 'provider'] as const;

class Chat extends World {
  private serial = 0x1000;

  constructor() {
    super({ sessions: 999, sessionsPerPerson: 999, people: 99, botsPerMember: 9, invitationsPerMember: 5 });
    this.open(ALICE, 'alice');
    this.open(BOB, 'bob');
    for (const room of ['lobby', 'private']) this.join(BOB, room);
    this.does(BOB, { type: 'set-room-option', room: 'private', option: 'invite-only', on: true });
    this.governedBy(ALICE, { mode: 'closed', gatewayKey: keyFor(GATEWAY) });
    this.open(GATEWAY, '', { visit: 'reading' });
    this.apply({ type: 'sign-in-rules', rules: RULES });
  }

  make(device: string, kind: (typeof KINDS)[number], nick = `n${this.round}`): Secret | undefined {
    const hash = code(`secret ${this.round}`);
    if (!this.sends(device, MAKERS[kind === 'provider' ? 'device' : kind](hash, nick))) return undefined;
    if (kind !== 'provider') return { code: hash, isPasskey: kind === 'passkey' };
    return this.sends(GATEWAY, vouching(nick, device, { consent: hash, attempt: nick, email: `${nick}@example.org` }))
      ? { subject: nick }
      : undefined;
  }

  /** Tries to sign a new device in with this secret. Returns a list with that device, or an empty list if it was refused. */
  use(secret: Secret | undefined, nick = ''): readonly string[] {
    this.serial += 1;
    const device = id(this.serial);
    if (secret && 'subject' in secret) this.does(GATEWAY, vouching(secret.subject, device, { mayJoin: false }));
    return this.knock(device, nick, { ...(secret && 'code' in secret && secret) }) === 'in' ? [device] : [];
  }

  sends(device: string, command: Command): boolean {
    if (device !== GATEWAY && !this.works(device)) return false;
    return verdicts(this.does(device, command))[0] === 'ok';
  }

  works = (device: string) => this.knock(device, '') === 'in';

  /** Tries every way in which a stolen device could hide the security notices from Bob. */
  hideNotices(device: string): void {
    const room = '@bob';
    const index = this.state.roomsByKey.get(NOTICES)?.messages ?? 0;
    for (const type of ['read', 'close-conversation'] as const) this.sends(device, { type, room, index });
    this.sends(device, { type: 'read', room, index, onlyDelivered: true });
    this.sends(device, { type: 'level', room, level: 'muted' });
  }

  /** Makes the identity provider refuse this identity at its next periodic check. */
  disable(subject: string): void {
    this.timeMs += RULES.checkIntervalMs;
    this.does(GATEWAY, ...checking(subject, 'revoked'));
  }

  get showsSecurityNotice(): boolean {
    const read = markerOn(this.state, { person: keyFor(BOB), device: keyFor(BOB) }, NOTICES) ?? 0;
    const isMuted = levelOf(this.state.personNamed('bob') as Person, NOTICES) !== 'all';
    return read < (this.state.roomsByKey.get(NOTICES)?.messages ?? 0) && !isMuted;
  }

  get signOn() {
    return runQuery(this.state, keyFor(BOB), 'sign-on')?.[0];
  }

  restart(): void {
    const state = restored(this.state);
    expect(fullDigest(state)).toBe(fullDigest(this.state));
    Object.assign(this, { state });
  }
}

const OTHER_STEPS = [
  'use',
  'sign out',
  'remove',
  'report',
  'resume',
  'hide',
  'relay',
  'abuse',
  'restart',
  'outage',
  'month',
] as const;
const NOTICES = conversationKey(keyFor(BOB), keyFor(BOB));
/**
 * The URLs of sites at which the thief captures a login from Bob's laptop, in order to replay it to the real chat.
 * test/unit/cli/chat/links.property.long.test.ts tests terminal clients that follow links to such sites.
 */
const RELAYS = [
  'https://stranger/',
  'https://chat.example.org/',
  'http://chat.example.org/team/',
  'https://chat.example.org:444/team/',
];
const RELAYABLE = new Set(RELAYS.filter(acceptsLoginAt));
/** Commands that only an admin may send, which the chat-only token must not allow. The admin Alice is not in Bob's private room. */
const ABUSES: readonly Command[] = [
  { type: 'join', room: 'private' },
  { type: 'kick', room: 'lobby', who: 'bob', text: '' },
  { type: 'mute', who: 'bob', on: true, text: '' },
  { type: 'set-profile', who: 'bob', name: 'Somebody Else' },
  { type: 'recover', nick: 'bob', code: code('abuse') },
  { type: 'add-token', name: '', code: code('abuse'), full: true },
];
const steps = fc.array(
  fc.record({
    what: fc.constantFrom(...KINDS, ...OTHER_STEPS),
    actor: fc.nat(9),
    target: fc.nat(30),
    usesAtOnce: fc.boolean(),
  }),
  { maxLength: 30, size: 'max' },
);

test('one theft report or recovery locks the thief out, and unrelated credentials keep working', async () => {
  const property = fc.property(
    fc.constantFrom(...OWN),
    steps,
    fc.boolean(),
    fc.nat(9),
    (kind, taken, prefersAdmin, decoy) => {
      const chat = new Chat();
      const ofOthers = [ALICE, ...chat.use(chat.make(ALICE, 'member'))];
      const unrelated = (['device', 'token', 'bot', 'member'] as const).flatMap((one) =>
        chat.use(chat.make(BOB, one, one === 'bot' ? 'robot' : 'friend')),
      );
      const [ofAdmin = ''] = chat.use(chat.make(ALICE, 'token'));
      chat.sweep(1);
      const began = chat.state.time;
      const secrets = [chat.make(BOB, kind)];
      const newest = () => chat.state.credentialsOf(keyFor(BOB)).at(-1)?.id ?? 0;
      const made = newest();
      const devices = [...chat.use(secrets[0])];
      const stolen = kind === 'device' ? newest() : made;
      expect([unrelated.length, devices.length]).toEqual([4, 1]);
      chat.hideNotices(BOB);
      const before = newest();

      for (const { what, actor, target, usesAtOnce } of taken) {
        const device = devices.at(-1 - (actor % devices.length)) as string;
        if (what === 'use') devices.push(...chat.use(secrets[target % secrets.length]));
        else if (what === 'sign out')
          chat.sends(device, { type: 'remove-device', device: keyFor(device), stolen: false });
        else if (what === 'remove' || what === 'report')
          chat.sends(device, { type: 'remove-device', device: String(target || '*'), stolen: what === 'report' });
        else if (what === 'resume') chat.sends(device, { type: 'resume-device', device: String(target) });
        else if (what === 'relay')
          devices.push(...(RELAYABLE.has(RELAYS[target % RELAYS.length] as string) ? [BOB] : []));
        else if (what === 'hide') chat.hideNotices(device);
        else if (what === 'abuse') expect(chat.sends(ofAdmin, ABUSES[target % ABUSES.length] as Command)).toBe(false);
        else if (what === 'restart') chat.restart();
        else if (what === 'outage') chat.jumpMs += 400 * DAY_MS;
        else if (what === 'month') chat.sweep(30 * DAY_MS);
        else {
          secrets.push(chat.make(device, what));
          if (usesAtOnce) devices.push(...chat.use(secrets.at(-1)));
        }
      }

      const added = chat.state.everHeldBy(keyFor(BOB)).filter(({ id }) => id > before);
      const leftWayIn = chat.history.some(
        ({ room, text }) => room === NOTICES && text.includes('that it let in still work'),
      );
      if (chat.works(BOB)) expect(chat.showsSecurityNotice).toBe(added.length > 0 || leftWayIn);

      // Bob reports the stolen credential. If the thief has removed it from Bob's list, Bob reports one that the thief has added instead.
      const listed = chat.state.credentialsOf(keyFor(BOB)).filter(({ id }) => id >= stolen);
      const reported = listed.some(({ id }) => id === stolen) ? stolen : (listed[decoy % listed.length]?.id ?? stolen);
      const since = chat.state.time - began < THEFT_MS ? undefined : began;
      const working = [BOB, ...unrelated].filter(chat.works);
      const byAdmin = prefersAdmin || !working.includes(BOB);
      const isDone = byAdmin
        ? chat.sends(ALICE, { type: 'recover', nick: 'bob', code: code('link') })
        : chat.sends(BOB, { type: 'remove-device', device: String(reported), stolen: true, since });
      expect([isDone, chat.signOn?.email]).toEqual([true, '']);
      // A recovery, or a report of a recent theft, unlinks the thief's single sign-on identity, so disabling that identity at the provider
      // afterwards must not affect Bob. A report of a theft over 30 days ago leaves the identity linked for the admins to decide.
      if (byAdmin || since === undefined)
        for (const secret of [...secrets, ...secrets]) if (secret && 'subject' in secret) chat.disable(secret.subject);
      const connected = [...chat.state.sessions.values()].map(({ device }) => device);
      expect(devices.map(keyFor).filter((key) => connected.includes(key) || personOnDevice(chat.state, key))).toEqual(
        [],
      );
      const mustWork = [...ofOthers, ...(byAdmin ? [chat.use({ code: code('link') })[0] as string] : working)];
      for (const _ of ['at once', 'after a restart and a year']) {
        for (const secret of secrets)
          for (const device of devices)
            if (secret && 'subject' in secret)
              chat.does(GATEWAY, vouching(secret.subject, device, { mayJoin: false, attempt: `${chat.round}` }));
        expect([...devices.filter(chat.works), ...secrets.flatMap((secret) => chat.use(secret))]).toEqual([]);
        expect(mustWork.filter(chat.works)).toEqual(mustWork);
        chat.restart();
        chat.sweep(365 * DAY_MS);
      }
    },
  );
  await fc.assert(property, { numRuns: 150 });
});

const ADMIN_MOVES = [
  'device',
  'member',
  'guest',
  'bot',
  'join link',
  'promote',
  'demote',
  'take over',
  'take over bot',
  'rename',
  'remove',
  'report',
  'confirm',
  'sign out',
  'restart',
] as const;
const adminMoves = fc.array(
  fc.record({
    what: fc.constantFrom(...ADMIN_MOVES, 'promote', 'promote', 'report', 'confirm'),
    actor: fc.nat(9),
    target: fc.nat(30),
  }),
  { maxLength: 30, size: 'max' },
);

test("recovering an admin's account locks the thief out of every account, and the admin's earlier invitees keep access", async () => {
  const property = fc.property(adminMoves, (moves) => {
    const chat = new Chat();
    chat.sends(ALICE, { type: 'role', who: 'bob', role: 'admin' });
    const team = chat.use(chat.make(BOB, 'member', 'friend'));
    // Two members who are secretly in league with the thief. They count as the thief's accounts once the thief has promoted them.
    const accomplices = ['max', 'nora'].flatMap((nick) => chat.use(chat.make(ALICE, 'member', nick)));
    const devices = [...chat.use(chat.make(BOB, 'device'))];
    const secrets: (Secret | undefined)[] = [];
    chat.sweep(40 * DAY_MS);
    const personOf = (device: string) => chat.state.people.get(chat.state.personOf(keyFor(device))) as Person;

    for (const { what, actor, target } of moves) {
      const working = devices.filter(chat.works);
      const device = working.at(-1 - (actor % working.length));
      if (!device) break;
      const known = [...devices, ...accomplices];
      const other = known[target % known.length] as string;
      const who = personOf(other).nick;
      const hash = code(`secret ${chat.round}`);
      const lets = (command: Command) => (chat.sends(device, command) ? { code: hash } : undefined);
      const obtains = (secret: Secret | undefined) => {
        secrets.push(secret);
        if (target % 4 > 0) devices.push(...chat.use(secret, what === 'join link' ? `j${chat.round}` : ''));
      };
      if (what === 'join link') obtains(lets({ type: 'add-join-link', days: 7, uses: 9, rooms: [], code: hash }));
      else if (what === 'take over') obtains(lets({ type: 'recover', nick: who, code: hash }));
      else if (what === 'promote') {
        if (chat.sends(device, { type: 'role', who, role: 'admin' }) && !devices.includes(other)) devices.push(other);
      } else if (what === 'demote') chat.sends(device, { type: 'role', who, role: 'member' });
      else if (what === 'take over bot') chat.sends(device, { type: 'take-over-bot', nick: who });
      else if (what === 'rename') chat.sends(device, { type: 'nick', nick: `r${chat.round}` });
      else if (what === 'remove') chat.sends(device, { type: 'remove-person', who, text: '' });
      else if (what === 'sign out')
        chat.sends(device, { type: 'remove-device', device: keyFor(device), stolen: false });
      else if (what === 'restart') chat.restart();
      else if (what === 'report') {
        const keep = [chat.state.credentialWithKey(keyFor(devices.at(-1) as string))?.id ?? 0];
        chat.sends(device, { type: 'remove-device', device: '*', stolen: true, keep, since: chat.state.time - DAY_MS });
      } else if (what === 'confirm') {
        const waiting = runQuery(chat.state, chat.state.personOf(keyFor(device)), 'waiting-accounts') ?? [];
        chat.sends(device, { type: 'confirm-accounts', ids: waiting.map((row) => row.id), on: true });
      } else obtains(chat.make(device, what));
    }

    const mustWork = [ALICE, ...team];
    expect(chat.sends(ALICE, { type: 'recover', nick: personOf(BOB).nick, code: code('link') })).toBe(true);
    const late = secrets.flatMap((secret) => chat.use(secret, `late${chat.round}`));
    expect([...devices.filter(chat.works), ...late]).toEqual([]);
    expect(mustWork.filter(chat.works)).toEqual(mustWork);
  });
  await fc.assert(property, { numRuns: 500 });
});
