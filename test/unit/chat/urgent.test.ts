/** Tests urgent messages in the replicated state: who is paged when, what acknowledges them, and whom their sender cannot reach. */

import { type Command, toGroupCommands } from '../../../src/chat/api/commands';
import { type Contact, type ContactMethod, Contacts } from '../../../src/chat/features/outbox/contact-methods';
import { UrgentMessages } from '../../../src/chat/rules/escalations';
import { DAY_MS, HOUR_MS, MAX_PAGED, MINUTE_MS, URGENT_PER_HOUR } from '../../../src/chat/values/limits';
import { storedDetails } from '../../../src/chat/values/notified';
import type { UrgencyDetails } from '../../../src/chat/values/urgency';
import { dueOf } from '../../../src/server/outbox/due';
import { findNotifications } from '../../../src/server/outbox/recipients';
import { keyFor } from '../../support/people';
import { fullDigest } from './full-digest';
import { BOT, CAROL, DAVE, GATEWAY, GUEST, nicksOf, post, setFallback, setGroup, team } from './on-call';
import { runQuery } from './queries';
import { subscribing, VAPID } from './subscribing';
import { ALICE, BOB, code, type Done, id, restored, say, sweepDue, verdicts, type World } from './world';

const urgent = (text: string, room = 'lobby'): Command => ({ type: 'say', room, text, kind: 'urgent' });
const reply = (target: number, kind = 'message') => ({ ...say('lobby', 'on it'), kind, target }) as Command;
const ACKNOWLEDGE: Command = { type: 'acknowledge', room: 'lobby', index: 1 };

/**
 * Lists the state changes of urgent messages, such as `waiting bob,carol +leads`. A `+` marks a fallback group, and a `-` marks a group in
 * which nobody could be paged.
 */
function changesIn(world: World, { events }: Pick<Done, 'events'>): readonly string[] {
  return events
    .filter(({ kind }) => kind === 'urgency')
    .map(({ details = '' }) => {
      const { state, called, byPerson, fallbacks = [], emptyGroups = [] }: UrgencyDetails = JSON.parse(details);
      const groups = [...fallbacks.map((name) => `+${name}`), ...emptyGroups.map((name) => `-${name}`)];
      return [state, nicksOf(world, byPerson ? [byPerson] : called) || [], ...groups].flat().join(' ');
    });
}

const posted = (world: World, session: string, command: Command) => changesIn(world, post(world, session, command));

/** Lets time pass, with a sweep whenever the leader would propose one. Returns each state change with the minute in which it happened. */
function passMinutes(world: World, minutes: number): readonly string[] {
  const changes: string[] = [];
  for (let left = minutes; left > 0; left -= 1) {
    world.timeMs += MINUTE_MS;
    if (!sweepDue(world.state, world.timeMs)) continue;
    changes.push(...changesIn(world, world.sweep(0)).map((change) => `${world.timeMs / MINUTE_MS}: ${change}`));
  }
  return changes;
}

/** Bob is on call, and Carol is his fallback after seven minutes. */
function onCall(): World {
  const world = team();
  world.does(ALICE, setGroup('oncall', 'bob'), setGroup('leads', 'carol'), setFallback('oncall', 'leads'));
  return world;
}

const askedOf = ({ state }: World, session: string) => runQuery(state, keyFor(session), 'urgent-messages');

describe('an urgent message', () => {
  test("pages the group's current members every five minutes, escalates on time, and tells the room after an hour without an answer", () => {
    const world = onCall();
    expect(posted(world, ALICE, urgent('@oncall down'))).toEqual(['waiting bob']);
    expect(passMinutes(world, 8)).toEqual(['5: waiting bob', '7: waiting carol,bob +leads']);
    world.does(ALICE, setGroup('oncall', 'dave'));
    const repeated = Array.from({ length: 10 }, (_, at) => `${10 + 5 * at}: waiting carol,dave +leads`);
    expect(passMinutes(world, 120)).toEqual([...repeated, '60: unanswered']);
    expect(world.history.at(-1)).toMatchObject({ kind: 'message', target: 1, text: expect.stringMatching(/^Nobody/) });
    expect(runQuery(world.state, keyFor(ALICE), 'notifications')).toEqual([{ room: 'lobby', index: 2, unread: true }]);
    expect(askedOf(world, BOB)).toEqual([{ room: 'lobby', index: 1, state: 'unanswered' }]);
    expect(fullDigest(restored(world.state))).toBe(fullDigest(world.state));
    world.sweep(7 * DAY_MS);
    expect(world.state.table(UrgentMessages).size).toBe(0);
  });

  test('catches up after a cluster outage with a single page, which also goes to all fallback groups that became due meanwhile', () => {
    const world = onCall();
    world.does(ALICE, setGroup('chiefs', 'dave'), setFallback('leads', 'chiefs', 10), setFallback('chiefs', 'oncall'));
    post(world, ALICE, urgent('@oncall'));
    expect(changesIn(world, world.sweep(17 * MINUTE_MS))).toEqual(['waiting dave,carol,bob +leads +chiefs']);
    expect(passMinutes(world, 3)).toEqual(['20: waiting dave,carol,bob +leads +chiefs']);
  });

  test('escalates at once after a restart if the wall clock shows that the escalation became due while all servers were down, and does not escalate twice', () => {
    const world = onCall();
    post(world, ALICE, urgent('@oncall'));
    world.jumpMs = 17 * MINUTE_MS;
    expect(changesIn(world, world.sweep(0))).toEqual(['waiting carol,bob +leads']);
    world.jumpMs = 0;
    expect(changesIn(world, world.sweep(17 * MINUTE_MS))).toEqual([]);
  });

  test('keeps paging and escalating if the clocks are set back', () => {
    const world = onCall();
    world.jumpMs = 2 * DAY_MS;
    post(world, ALICE, urgent('@oncall'));
    world.jumpMs = DAY_MS;
    expect(changesIn(world, world.sweep(0))).toEqual(['waiting bob']);
    expect(passMinutes(world, 3)).toEqual(['2: waiting carol,bob +leads']);
  });

  test.each([[[]], [['alice']], [['outsider']]])(
    'escalates at once if its group has nobody to page (members: %j)',
    (members) => {
      const world = onCall();
      world.does(ALICE, setGroup('oncall', ...members));
      expect(posted(world, ALICE, urgent('@oncall'))).toEqual(['waiting carol +leads -oncall']);
    },
  );

  test('in a conversation pages the other participants, except bots and people who ignore the sender', () => {
    const world = team();
    world.does(DAVE, { type: 'ignore', nick: 'alice', on: true });
    expect(
      posted(world, ALICE, urgent('wake up', '@bob,carol,dave,rota')).map((one) => one.split(/[ ,]/).sort()),
    ).toEqual([['bob', 'carol', 'waiting']]);
  });

  test.each(['wake up', '@channel', '@alice'])(
    'with the text "%s" is posted, and reports that it paged nobody',
    (text) => {
      const world = team();
      const done = post(world, ALICE, urgent(text));
      expect([done.events[0]?.text, changesIn(world, done)]).toEqual([text, ['no-recipient']]);
      expect(storedDetails(done.events[0] ?? {}).urgent).toBeUndefined();
    },
  );

  test('in a conversation pages the other participant, even if it mentions only outsiders', () => {
    const texts = ['@oncall is silent', '@carol is silent'];
    expect(texts.map((text) => posted(onCall(), ALICE, urgent(text, '@dave'))[0]?.split(' ')[1])).toEqual([
      'dave',
      'dave',
    ]);
  });

  test('that mentions a small group and an oversized one pages the small group, and reports how many people were left out', () => {
    const world = onCall();
    const crowd = Array.from({ length: MAX_PAGED + 6 }, (_, at) => `n${at}x`);
    for (const [at, nick] of crowd.entries()) {
      world.open(id(0x1000 + at), nick);
      world.join(id(0x1000 + at), 'lobby');
    }
    world.does(ALICE, setGroup('crowd', ...crowd));
    for (const text of ['@oncall @crowd', '@crowd @oncall']) {
      const { called, leftOut } = JSON.parse(post(world, ALICE, urgent(text)).events.at(-1)?.details ?? '');
      expect([nicksOf(world, called), leftOut]).toEqual([expect.stringContaining('bob'), 7]);
    }
  });

  test('that mentions too many individuals reports how many of them were not paged', () => {
    const world = team();
    const crowd = Array.from({ length: MAX_PAGED + 6 }, (_, at) => `n${at}x`);
    for (const [at, nick] of crowd.entries()) {
      world.open(id(0x1000 + at), nick);
      world.join(id(0x1000 + at), 'lobby');
    }
    const { events } = post(world, ALICE, urgent(`@${crowd.join(' @')}`));
    expect(JSON.parse(events.at(-1)?.details ?? '').leftOut).toBe(6);
  });

  test('stays in the inbox while it is unanswered, however many later ones are acknowledged', () => {
    const world = onCall();
    post(world, CAROL, urgent('@bob'));
    for (let hour = 0; hour < 2 * URGENT_PER_HOUR.member; hour += 1) {
      world.sweep(HOUR_MS);
      const { index = 0 } = post(world, CAROL, urgent('@dave')).events[0] ?? {};
      world.does(DAVE, { type: 'acknowledge', room: 'lobby', index });
    }
    expect(askedOf(world, BOB)).toMatchObject([{ index: 1 }]);
  });

  test('stops paging when it is deleted', () => {
    const world = onCall();
    post(world, ALICE, urgent('@oncall'));
    world.state.trigger('messageDeleted', { room: 'lobby', index: 1 });
    expect([passMinutes(world, 70), askedOf(world, BOB)]).toEqual([[], []]);
  });

  test('is never batched with other messages', () => {
    const commands = [urgent('one'), urgent('two')];
    expect(toGroupCommands(commands)).toHaveLength(2);
  });

  test('pages only once if it is repeated with the same idempotency key', () => {
    const world = onCall();
    const once = {
      type: 'once',
      key: code('a'),
      request: code('a'),
      keepMs: HOUR_MS,
      command: urgent('@oncall'),
    } as Command;
    expect([posted(world, BOT, once), posted(world, BOT, once)]).toEqual([['waiting bob'], []]);
  });
});

describe('the acknowledgement of an urgent message', () => {
  test('by two people in the same log round is credited to the first, and stops the paging', () => {
    const world = onCall();
    post(world, ALICE, urgent('@oncall'));
    const done = world.apply(world.group(DAVE, ACKNOWLEDGE), world.group(BOB, ACKNOWLEDGE));
    expect([verdicts(done), changesIn(world, done)]).toEqual([['ok', 'ok'], ['acknowledged dave']]);
    expect([passMinutes(world, 70), askedOf(world, BOB)]).toEqual([[], []]);
  });

  test('is accepted from a muted recipient, but not from other muted people or from a bot that was not paged', () => {
    const world = onCall();
    post(world, ALICE, urgent('@oncall'));
    expect(verdicts(world.does(BOT, ACKNOWLEDGE))).toEqual(['not-allowed']);
    for (const who of ['dave', 'bob']) world.does(ALICE, { type: 'mute', who, on: true, text: '' });
    expect([DAVE, BOB].flatMap((session) => verdicts(world.does(session, ACKNOWLEDGE)))).toEqual(['muted', 'ok']);
  });

  test.each<[string, string, Command, readonly string[]]>([
    ["a recipient's reply", BOB, reply(1), ['acknowledged bob']],
    ["a recipient's automatic reply", BOB, reply(1, 'notice'), []],
    ["a recipient's message in the room", BOB, say('lobby', 'hello'), []],
    ["a recipient's reply in another thread", BOB, reply(2), []],
    ['a reply by a fallback who was not paged yet', CAROL, reply(1), []],
    ['a reply by its sender', ALICE, reply(1), []],
    ['a reply by a bot that it mentions', BOT, reply(1), []],
  ])(
    "is implied by a reply only if a paged person writes it in the message's thread (case: %s)",
    (_, session, command, changes) => {
      const world = onCall();
      post(world, ALICE, urgent('@oncall @alice @rota'));
      world.say(DAVE, 'lobby', 'another thread');
      expect(posted(world, session, command)).toEqual(changes);
    },
  );

  test('in a conversation is implied by any message of a recipient in that conversation', () => {
    const world = team();
    post(world, ALICE, urgent('wake up', '@bob'));
    expect([posted(world, BOB, say('@carol', 'hm')), posted(world, BOB, say('@alice', 'yes'))]).toEqual([
      [],
      ['acknowledged bob'],
    ]);
  });
});

describe('the hourly allowance of urgent messages', () => {
  const statesOf = (world: World, session: string, count: number) =>
    Array.from({ length: count }, () => posted(world, session, urgent('@carol'))).flat();

  test('of a member is shared with their bots, is not refunded by deleting a message, and is restored after an hour', () => {
    const world = team();
    statesOf(world, BOB, URGENT_PER_HOUR.member - 1);
    world.state.trigger('messageDeleted', { room: 'lobby', index: 1 });
    expect(statesOf(world, BOT, 2)).toEqual(['waiting carol', 'over-allowance']);
    expect(world.state.roomsByKey.get('lobby')?.messages).toBe(URGENT_PER_HOUR.member + 1);
    world.sweep(HOUR_MS);
    expect(statesOf(world, BOB, 1)).toEqual(['waiting carol']);
  });

  test("of a bot with its own budget is separate from its owner's", () => {
    const world = team();
    world.does(ALICE, { type: 'set-bot-budget', nick: 'rota', own: true });
    expect(statesOf(world, BOT, URGENT_PER_HOUR.trusted + 1).indexOf('over-allowance')).toBe(URGENT_PER_HOUR.trusted);
    expect(statesOf(world, BOB, 1)).toEqual(['waiting carol']);
  });

  test("also bounds how many of a member's unanswered urgent messages are kept in the state", () => {
    const world = team();
    for (let hour = 0; hour < 5; hour += 1) {
      statesOf(world, BOB, URGENT_PER_HOUR.member);
      world.sweep(HOUR_MS);
    }
    expect(world.state.table(UrgentMessages).size).toBeLessThanOrEqual(2 * URGENT_PER_HOUR.member);
  });

  test('of a guest is zero, so their urgent message is refused', () => {
    expect(verdicts(post(team(), GUEST, urgent('@bob')))).toEqual(['not-allowed']);
  });
});

/** Creates the on-call chat with a gateway that sends push notifications, and subscribes Bob's phone to them. */
function withPhone(): World {
  const world = onCall();
  world.open(GATEWAY, '', { visit: 'reading' });
  world.does(GATEWAY, { type: 'send-pushes', vapid: VAPID, position: 0 });
  world.does(BOB, subscribing('phone'));
  return world;
}

const PAUSE: Command = { type: 'pause', minutes: 600 };
const QUIET: Command = { type: 'quiet-hours', from: '23:00', to: '07:00', timeZone: 'UTC' };
const MUTE: Command = { type: 'level', room: 'lobby', level: 'muted' };
const OPT_OUT: Command = { type: 'allow-urgent', on: false };

describe('the push notification for a page', () => {
  const subscriberOf = ({ state }: World) => state.table(Contacts).get(keyFor(BOB)) as Contact;
  const phoneOf = (world: World) => subscriberOf(world).methods[0] as ContactMethod;
  const nextPush = (world: World) => dueOf(world.state, subscriberOf(world), phoneOf(world), world.timeMs);
  const report = (world: World, result: 'done' | 'failed') => {
    const { number: subscription, notifications } = phoneOf(world);
    world.does(GATEWAY, { type: 'pushed', subscription, result, shown: notifications[0]?.position ?? 0, ended: [] });
  };

  test.each<[readonly Command[], string]>([
    [[PAUSE], 'announce'],
    [[QUIET], 'announce'],
    [[MUTE], 'announce'],
    [[OPT_OUT], 'announce'],
    [[OPT_OUT, PAUSE], 'paused'],
    [[OPT_OUT, MUTE], 'withdraw'],
  ])(
    'is sent despite a pause, quiet hours or a muted room, unless the recipient has also opted out of urgent messages (settings: %j, state: %s)',
    (settings, type) => {
      const world = withPhone();
      world.does(BOB, ...settings);
      post(world, ALICE, urgent('@oncall'));
      expect(nextPush(world)?.type).toBe(type);
    },
  );

  test('is repeated even if the recipient is active and has read the urgent message, and is dismissed once the message is acknowledged', () => {
    const world = withPhone();
    post(world, ALICE, urgent('@oncall'));
    report(world, 'done');
    world.timeMs += 4 * MINUTE_MS;
    world.apply(world.group(BOB, { type: 'read', room: 'lobby', index: 1 }), {
      type: 'active',
      session: BOB,
      on: true,
    });
    expect(nextPush(world)).toBeUndefined();
    passMinutes(world, 1);
    expect(nextPush(world)).toMatchObject({ type: 'announce', notifications: [{ time: 5 * MINUTE_MS }] });
    report(world, 'done');
    world.does(DAVE, ACKNOWLEDGE);
    expect(nextPush(world)).toMatchObject({ type: 'withdraw', notifications: [{ why: 'other' }] });
  });

  test.each<[string, string, Command]>([
    ['it was acknowledged', DAVE, ACKNOWLEDGE],
    ['its recipient was removed from the room', ALICE, { type: 'kick', room: 'lobby', who: 'bob', text: '' }],
  ])('is not sent after %s, not even as an ordinary mention', (_, session, command) => {
    const world = withPhone();
    const { events } = post(world, ALICE, urgent('@oncall'));
    world.does(session, command);
    expect(nextPush(world)).toMatchObject({ type: 'withdraw', notifications: [{ why: 'quietly' }] });
    expect(findNotifications(world.state, { events, through: world.state.position }).notifications).toEqual([]);
  });

  test('is retried within half a minute, however often it has failed', () => {
    const world = withPhone();
    post(world, ALICE, urgent('@oncall'));
    for (let failures = 0; failures < 12; failures += 1) report(world, 'failed');
    expect(nextPush(world)).toEqual({ type: 'later', afterMs: 30_000 });
  });

  test('is not sent an extra time when retention replaces the urgent message with a placeholder, but only at the next scheduled repetition', () => {
    const world = withPhone();
    world.does(ALICE, { type: 'set-chat-retention', ageMs: 3 * MINUTE_MS, confirmed: true });
    post(world, ALICE, urgent('@oncall'));
    passMinutes(world, 4);
    expect(phoneOf(world).notifications.filter(({ index }) => index > 1)).toEqual([]);
    passMinutes(world, 1);
    expect(phoneOf(world).notifications).toContainEqual(expect.objectContaining({ index: 2, isShown: false }));
  });

  test('is sent before ordinary notifications, and is not evicted by later messages in its room', () => {
    const world = withPhone();
    const { position = 0 } = post(world, ALICE, urgent('@oncall')).events[0] ?? {};
    const ordinary = { room: 'lobby', time: 0, isDeleted: false, to: [phoneOf(world).number] };
    for (let at = 1; at < 50; at += 1)
      world.does(GATEWAY, { type: 'add-notification', ...ordinary, index: 1 + at, position: position + at });
    expect(phoneOf(world).notifications[0]?.index).toBe(1);
    passMinutes(world, 5);
    expect(nextPush(world)).toMatchObject({ type: 'announce', notifications: [{ index: 1 }] });
  });

  test('is sent at once, although the contact method is backing off after an earlier push has failed', () => {
    const world = withPhone();
    const { events } = post(world, ALICE, say('lobby', '@bob hello'));
    for (const one of findNotifications(world.state, { events, through: world.state.position }).notifications)
      world.does(GATEWAY, { type: 'add-notification', ...one });
    for (let failures = 0; failures < 12; failures += 1) report(world, 'failed');
    expect(nextPush(world)).toEqual({ type: 'later', afterMs: 10 * MINUTE_MS });
    post(world, ALICE, urgent('@oncall'));
    expect(nextPush(world)).toMatchObject({ type: 'announce', notifications: [{ index: 2 }] });
  });
});

describe('the `unreachable` query', () => {
  const unreachable = (world: World, isUrgent: boolean, nicks: readonly string[], room = 'lobby', sender = 'alice') =>
    runQuery(world.state, world.state.personNamed(sender)?.key ?? '', 'unreachable', {
      room,
      nicks,
      urgent: isUrgent,
    })?.map(({ nick, group, why }) => [nick || [], group ?? [], why].flat().join(' '));

  test.each<[readonly Command[], string | undefined, string | undefined]>([
    [[{ type: 'away', text: 'On call' }], undefined, undefined],
    [[PAUSE], 'paused', undefined],
    [[QUIET], 'quiet-hours', undefined],
    [[OPT_OUT, QUIET], 'quiet-hours', 'quiet-hours'],
    [[OPT_OUT, MUTE], undefined, 'declined'],
    [[{ type: 'ignore', nick: 'alice', on: true }], undefined, undefined],
    [[{ type: 'leave', room: 'lobby', text: '' }], 'outside', 'outside'],
    [[{ type: 'close' }], undefined, undefined],
    [[{ type: 'unsubscribe', endpoint: subscribing('phone').endpoint }, { type: 'close' }], 'no-device', 'no-device'],
  ])(
    'tells why a group member would not be notified, given their settings (commands: %j, reason for a plain message: %s, for an urgent one: %s)',
    (commands, ...whys) => {
      const world = withPhone();
      world.does(BOB, ...commands);
      expect([false, true].map((isUrgent) => unreachable(world, isUrgent, ['oncall']))).toEqual(
        whys.map((why) => (why ? [`bob oncall ${why}`] : [])),
      );
    },
  );

  test('reports invitees who have not joined, empty groups, and the paused recipient of a first direct message', () => {
    const world = onCall();
    world.does(ALICE, { type: 'invite-person', nick: 'new', code: code('new') }, setGroup('oncall', 'alice'));
    world.does(BOB, PAUSE);
    expect(unreachable(world, false, ['new', 'oncall', 'nobody'])).toEqual(['oncall empty-group', 'new not-joined']);
    expect(unreachable(world, false, [], '@bob')).toEqual(['bob paused']);
  });

  test('gives a guest the same answer for a hidden person as for an unknown nick', () => {
    const world = team();
    world.does(BOB, PAUSE);
    const answers = ['outsider', 'nobody'].map((nick) => [
      unreachable(world, false, [nick], 'lobby', 'gus'),
      unreachable(world, false, [], `@bob,${nick}`, 'gus'),
    ]);
    expect(answers[0]).toEqual(answers[1]);
  });
});
