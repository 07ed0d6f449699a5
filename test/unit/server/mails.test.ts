/** Tests which mails a server hands to a gateway, who may change an e-mail address, and how delivery problems are reported. */

import type { Command } from '../../../src/chat/api/commands';
import { type QueryKind, queryOf, type RowsOf } from '../../../src/chat/api/queries';
import { Credentials } from '../../../src/chat/state/credentials';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { hashOfCode } from '../../../src/chat/values/codes';
import {
  MAILS_OF_MEMBER,
  MAX_CONTACT_METHODS_OF_ONE,
  MINUTE_MS,
  TESTS_PER_HOUR,
} from '../../../src/chat/values/limits';
import { type AttemptResult, CHANNELS } from '../../../src/chat/values/outbox';
import { type MailMessage, mailMessage } from '../../../src/gateway/channels/mail/mail-message';
import type { DueNotification, InFlight, OutboxAnswer } from '../../../src/protocol/wire/outbox';
import { personKey } from '../../support/people';
import { subscribing, VAPID } from '../chat/subscribing';
import { contentOf, offer, pollFor, reportOf } from '../on-call/outbox';
import { ServerHarness, say, UNLIMITED_QUERIES } from './harness';

const MAX_MAILS_IN_FLIGHT = CHANNELS.mail.maxInFlight;
const ANN = 1;
const BOB = 2;
const BOBS_PHONE = 3;
const GATEWAY = 9;
const ANNS_PHONE = 4;
const ADDRESS = 'bob@example.org';
const SET_ADDRESS: Command = { type: 'set-mailbox', email: ADDRESS };
const UNREAD: Command = { type: 'mail-unread', on: true };
const TEST: Command = { type: 'test-notifications' };
const urgent = (text: string): Command => ({ type: 'say', room: 'lobby', text, kind: 'urgent' });
const direct = (text: string): Command => ({ type: 'say', room: '@bob', text, kind: 'message' });
const codeOf = (mail: number) => `CODE${mail}`;

/** A scenario with the admin Ann and the member Bob in the lobby, and a gateway that sends mail. */
class Story {
  readonly server = new ServerHarness(UNLIMITED_QUERIES, undefined, {
    ...OPEN_TO_ALL,
    gatewayKey: personKey(GATEWAY),
    firstAdmin: personKey(ANN),
  });
  private readonly sent = new Map([ANN, BOB].map((who) => [who, 1]));

  constructor() {
    this.server.enter(ANN, ANN, 'ann');
    this.server.enter(BOB, BOB, 'bob');
    this.server.assign(GATEWAY);
    this.server.open(GATEWAY, GATEWAY, '', { visit: 'reading' });
    this.does(GATEWAY, { type: 'send-pushes', vapid: VAPID, position: 0 }, offer('mail'));
  }

  static withMailMethod(...ofBob: readonly Command[]): Story {
    const story = new Story().confirms(BOB);
    return ofBob.length > 0 ? story.does(BOB, ...ofBob) : story;
  }

  confirms(who: number, email = ADDRESS): this {
    const [mail] = this.does(who, { type: 'set-mailbox', email }).mails();
    return this.does(who, { type: 'confirm-mailbox', code: /code is (\S+)/.exec(mail?.text ?? '')?.[1] ?? '' });
  }

  does(who: number, ...commands: readonly Command[]): this {
    const before = this.sent.get(who) ?? 0;
    this.server.submit(who, who, before + 1, commands);
    this.sent.set(who, before + commands.length);
    this.server.pass(20);
    return this;
  }

  /** Submits a command as `who`. @returns the error message, or '' if the command was accepted */
  refusalOf(who: number, command: Command): string {
    const refusals = () => this.server.toldTo(who, 'failed');
    const before = refusals().length;
    this.does(who, command);
    return refusals()[before]?.message ?? '';
  }

  addsToBob(type: 'invite' | 'add-token'): this {
    this.does(BOB, { type, name: '', code: hashOfCode('secret') } as Command);
    this.server.assign(BOBS_PHONE);
    this.server.open(BOBS_PHONE, BOBS_PHONE, '', { code: 'secret' });
    return this;
  }

  passMinutes(minutes: number): this {
    this.server.pass(minutes * MINUTE_MS, 1000);
    return this;
  }

  rows<What extends QueryKind>(who: number, what: What): RowsOf<What> {
    this.server.request(who, { ...queryOf(what), id: 1 });
    return this.server.toldTo(who, 'answer').at(-1)?.rows as RowsOf<What>;
  }

  channels(who = BOB) {
    return this.rows(who, 'notification-channels')[0];
  }

  problems(): readonly string[] {
    return this.rows(ANN, 'channel-problems').map(({ text }) => text);
  }

  /** Returns the reasons why an urgent message from Ann would not reach the members of @oncall. */
  unreachable(): readonly string[] {
    this.server.request(ANN, { ...queryOf('unreachable', { room: 'lobby', nicks: ['oncall'], urgent: true }), id: 1 });
    const rows = this.server.toldTo(ANN, 'answer').at(-1)?.rows as RowsOf<'unreachable'>;
    return rows.map(({ why }) => why);
  }

  /** @param mailing the IDs of the mails in flight */
  poll(mailing: readonly number[] = []) {
    const inFlight = mailing.map((id): InFlight => ({ channel: 'mail', id, person: 0 }));
    this.server.request(GATEWAY, { ...pollFor('web-push', 'mail'), inFlight });
    const answer = this.server.toldTo(GATEWAY, 'outbox').at(-1) as OutboxAnswer;
    const { mail: mails = [], 'web-push': pushes = [] } = Object.groupBy(answer.due, ({ channel }) => channel);
    return { ...answer, mails, pushes };
  }

  /** Polls once as a gateway that sends push notifications but no mail, and reports `result` for each push. */
  pushes(result: AttemptResult = 'accepted'): readonly DueNotification[] {
    this.server.request(GATEWAY, pollFor('web-push'));
    const { notifications, due } = this.server.toldTo(GATEWAY, 'outbox').at(-1) as OutboxAnswer;
    for (const one of notifications) this.does(GATEWAY, { type: 'add-notification', ...one });
    for (const push of due) this.does(GATEWAY, reportOf(push, result));
    return due;
  }

  /** Acts as the mail gateway until no mail is due, and reports `result` for each mail. @returns the mails */
  mails(result: AttemptResult = 'accepted'): readonly MailMessage[] {
    const written: MailMessage[] = [];
    for (;;) {
      const { notifications, mails } = this.poll();
      for (const one of notifications) this.does(GATEWAY, { type: 'add-notification', ...one });
      for (const mail of mails) {
        const { id, kind } = mail;
        if (kind === 'code' || kind === 'invitation')
          this.does(GATEWAY, { type: 'mail-code', id, hash: hashOfCode(codeOf(id)) });
        const message = mailMessage(
          { ...mail, pageId: '', stepId: '', page: contentOf(mail), code: codeOf(id) },
          'https://chat.example/#key=k',
        );
        if (message) written.push(message);
        this.does(GATEWAY, { ...reportOf(mail, message ? result : 'skipped'), detail: 'no such user' });
      }
      if (notifications.length + mails.length === 0) return written;
    }
  }
}

describe('an urgent message', () => {
  test('is mailed at once even if notifications are paused, and again at each escalation step in the same mail thread, until acknowledged', () => {
    const story = Story.withMailMethod({ type: 'pause', minutes: 60 }).does(ANN, urgent('@bob wake up'));
    const [first, none] = story.mails();
    const [second] = story.passMinutes(5.5).mails();
    expect([first?.to, first?.subject, none]).toEqual([ADDRESS, 'Urgent: ann in #lobby: @bob wake up', undefined]);
    expect([second?.id === first?.id, second?.thread]).toEqual([false, first?.thread]);
    expect(story.passMinutes(5).does(BOB, { type: 'acknowledge', room: 'lobby', index: 1 }).mails()).toEqual([]);
  });

  test('is mailed again with the same ID if the mail server was unreachable, but not if the mail server refused it', () => {
    const story = Story.withMailMethod().does(ANN, urgent('@bob wake up'));
    const tries = story.mails('unavailable');
    expect([tries.length, story.passMinutes(0.1).mails('rejected')]).toEqual([1, tries]);
    expect(story.passMinutes(1).mails()).toEqual([]);
  });

  test('is handed out as a mail only to a gateway that polls for mail, not to one that polls only for pushes', () => {
    const story = Story.withMailMethod(subscribing('phone')).does(ANN, urgent('@bob wake up'));
    expect([...story.pushes(), ...story.pushes()].map(({ keys }) => keys?.form)).toEqual(['irc']);
    expect(story.mails()).toHaveLength(1);
  });

  test('is still pushed while the maximum number of mails is waiting for the mail server', () => {
    const story = Story.withMailMethod(subscribing('phone')).does(ANN, urgent('@bob wake up'));
    const { mails, pushes } = story.poll(Array.from({ length: MAX_MAILS_IN_FLIGHT }, (_, at) => at + 1));
    expect([mails.length, pushes.length]).toEqual([0, 1]);
  });

  test('is pushed and mailed again if the next escalation step is due while the previous notifications are still in flight', () => {
    const story = Story.withMailMethod(subscribing('phone')).does(ANN, urgent('@bob wake up'));
    const { pushes, mails } = story.poll();
    story.passMinutes(5.5);
    for (const due of [...pushes, ...mails]) story.does(GATEWAY, reportOf(due));
    expect([pushes.length, mails.length, story.pushes().length, story.mails().length]).toEqual([1, 1, 1, 1]);
  });

  test('is mailed without its text after an admin has turned off message texts in mail', () => {
    const [mail] = Story.withMailMethod().does(ANN, { type: 'mail-texts', on: false }, urgent('@bob secret')).mails();
    expect(mail?.subject).toBe('Urgent: A page from ann in #lobby');
    expect(JSON.stringify(mail)).not.toContain('secret');
  });

  test('is mailed again after a backoff if the mail server has greylisted it, and no more once it is accepted', () => {
    const story = Story.withMailMethod().does(ANN, urgent('@bob wake up'));
    const greylisted = story.mails('retry');
    expect([greylisted.length, story.mails()]).toEqual([1, []]);
    expect(story.passMinutes(0.1).mails()).toEqual(greylisted);
    expect(story.passMinutes(1).mails()).toEqual([]);
  });
});

describe('unread messages', () => {
  test('that are mentions or direct messages are sent together in one mail after 15 minutes', () => {
    const story = Story.withMailMethod(UNREAD, { type: 'level', room: 'lobby', level: 'all' });
    story.does(ANN, say('chatter'), say('@bob one'), direct('two'));
    expect([story.mails(), story.passMinutes(14).mails()]).toEqual([[], []]);
    const mails = story.passMinutes(1.1).mails();
    expect(mails.map(({ text }) => text.match(/chatter|\bone|two/g))).toEqual([['one', 'two']]);
    expect(story.does(BOB, { type: 'read', room: 'lobby', index: 2 }).mails()).toEqual([]);
  });

  test.each<[string, number, Command]>([
    ['was read', BOB, { type: 'read', room: 'lobby', index: 1 }],
    ['was deleted', ANN, { type: 'delete', room: 'lobby', index: 1 }],
    ['is in a room from which the recipient was kicked', ANN, { type: 'kick', room: 'lobby', who: 'bob', text: '' }],
    ['arrived before the recipient turned off mail about unread messages', BOB, { type: 'mail-unread', on: false }],
  ])(
    "are left out of the mail if they no longer need the recipient's attention (the message %s)",
    (_, who, command) => {
      const story = Story.withMailMethod(UNREAD).does(ANN, say('@bob one'), direct('two'));
      story.mails();
      const mails = story.does(who, command).passMinutes(15.1).mails();
      expect(mails.flatMap(({ text }) => text.match(/\bone|two/g))).toEqual(
        command.type === 'mail-unread' ? [] : ['two'],
      );
    },
  );

  test("are mailed only after the recipient's notification pause has ended", () => {
    const story = Story.withMailMethod(UNREAD, { type: 'pause', minutes: 17 }).does(ANN, direct('one'));
    expect([story.mails(), story.passMinutes(16).mails()]).toEqual([[], []]);
    expect(story.passMinutes(2).mails()).toHaveLength(1);
  });
});

describe("a member's e-mail address", () => {
  test('receives only the confirmation code until it is confirmed, which only the same member can do, and only within an hour', () => {
    const story = new Story().does(BOB, SET_ADDRESS).does(ANN, urgent('@bob wake up'));
    const { id } = story.poll().mails[0] ?? { id: 0 };
    const confirm = (code: string): Command => ({ type: 'confirm-mailbox', code });
    expect(story.refusalOf(BOB, confirm(''))).toMatch(/wrong/);
    expect(story.mails().map(({ subject }) => subject)).toEqual(['Confirm your address for the chat at chat.example']);
    expect(story.refusalOf(BOB, confirm('guess'))).toMatch(/wrong/);
    expect(story.refusalOf(ANN, confirm(codeOf(id)))).toMatch(/wrong/);
    expect(story.passMinutes(61).refusalOf(BOB, confirm(codeOf(id)))).toMatch(/wrong/);
  });

  test.each(['a@b.org,c@d.org', 'a@b.org\r\nBcc: c@d.org', 'A <a@b.org>', 'a%c.org@b.org', '-a@b.org'])(
    'such as %j is refused',
    (email) => expect(new Story().refusalOf(BOB, { type: 'set-mailbox', email })).toMatch(/not an e-mail address/),
  );

  test('cannot be set, and no invitation can be mailed, once the member has used up the daily quota of transactional mail', () => {
    const story = new Story().does(BOB, ...Array.from({ length: MAILS_OF_MEMBER }, () => SET_ADDRESS));
    expect(story.refusalOf(BOB, SET_ADDRESS)).toMatch(/tomorrow/);
    expect(story.refusalOf(BOB, { type: 'invite-by-mail', nick: 'eve', email: ADDRESS })).toMatch(/tomorrow/);
    expect(story.refusalOf(ANN, SET_ADDRESS)).toBe('');
  });

  test('is kept when push subscriptions are added, when the device that set it is removed, and when the VAPID key changes', () => {
    const many = Array.from({ length: MAX_CONTACT_METHODS_OF_ONE + 1 }, (_, at) => subscribing(`n${at}`));
    const story = Story.withMailMethod(...many, { type: 'unsubscribe', endpoint: ADDRESS }).addsToBob('invite');
    expect(story.refusalOf(BOBS_PHONE, { type: 'remove-device', device: '*', stolen: false })).toBe('');
    story.does(GATEWAY, { type: 'send-pushes', vapid: 'another', position: 0 });
    expect(story.channels(BOBS_PHONE)?.email).toBe(ADDRESS);
  });

  test('cannot be changed or removed with a chat-only token', () => {
    const story = Story.withMailMethod().addsToBob('add-token');
    for (const email of ['', 'thief@example.org'])
      expect(story.refusalOf(BOBS_PHONE, { type: 'set-mailbox', email })).toMatch(/has no management rights/);
  });

  test("that a thief has set causes a security notice that the thief cannot dismiss, and is removed when the thief's device is reported stolen", () => {
    const story = new Story().addsToBob('invite').does(BOB, subscribing('laptop'));
    story.confirms(BOBS_PHONE, 'thief@example.org');
    story.does(BOBS_PHONE, { type: 'read', room: '@bob', index: 1 }, { type: 'pause', minutes: 60 });
    const pushed = [...story.pushes(), ...story.pushes()].flatMap(({ messages }) => messages);
    expect(pushed.map(({ texts }) => texts.at(0))).toEqual([expect.stringMatching(/address .* was set with your/)]);
    story.does(BOB, { type: 'remove-device', device: '*', stolen: true });
    expect(story.channels()?.email).toBe('');
  });

  test.each([
    [undefined, '', /^You get no more mail/],
    [false, ADDRESS, /^Your mail still goes/],
  ])(
    'is removed together with the device that set it, unless the member declares that device not stolen (stolen: %s, address afterwards: "%s")',
    (stolen, email, notice) => {
      const story = new Story().addsToBob('invite').confirms(BOBS_PHONE);
      story.does(BOB, { type: 'remove-device', device: '*', stolen });
      const told = story.server.toldTo(BOB, 'deliver').flatMap(({ runs }) => runs.map(({ texts }) => texts.at(0)));
      expect([story.channels()?.email, told.at(-1)]).toEqual([email, expect.stringMatching(notice)]);
    },
  );

  test('that a thief has set before signing out causes a security notice, and is removed when the signed-out device is reported stolen', () => {
    const story = new Story().addsToBob('invite').confirms(BOBS_PHONE, 'thief@example.org');
    const device = String(story.rows(BOBS_PHONE, 'devices').find(({ current }) => current)?.id);
    story.does(BOBS_PHONE, { type: 'remove-device', device, stolen: false });
    const told = story.server.toldTo(BOB, 'deliver').flatMap(({ runs }) => runs.map(({ texts }) => texts.at(0)));
    expect(told.at(-1)).toMatch(/^Your mail still goes/);
    story.server.request(BOB, { ...queryOf('devices', { removed: true }), id: 1 });
    expect(story.server.toldTo(BOB, 'answer').at(-1)?.rows).toMatchObject([{ id: Number(device) }]);
    expect(story.does(BOB, { type: 'remove-device', device, stolen: true }).channels()?.email).toBe('');
  });

  test("gets no mail while the member's account is suspended after a device theft", () => {
    const story = Story.withMailMethod().does(ANN, { type: 'invite', code: hashOfCode('secret') });
    story.server.assign(ANNS_PHONE);
    story.server.open(ANNS_PHONE, ANNS_PHONE, '', { code: 'secret' });
    story.does(ANNS_PHONE, { type: 'role', who: 'bob', role: 'admin' });
    const device = String(story.rows(ANNS_PHONE, 'devices').find(({ current }) => current)?.id);
    story.does(ANN, { type: 'remove-device', device, stolen: true }, urgent('@bob wake up'));
    expect(story.mails()).toEqual([]);
  });

  test.each<Command>([
    { type: 'recover', nick: 'bob', code: hashOfCode('new') },
    { type: 'remove-person', who: 'bob', text: '' },
    { type: 'erase-person', who: 'bob', confirmed: true },
  ])('is removed by the command $type', (command) => {
    const story = Story.withMailMethod().does(ANN, urgent('@bob wake up'), command);
    expect([story.mails(), story.poll().isInUse]).toEqual([[], false]);
  });
});

test('a page by mail that is waiting for a retry is dropped when the sender of the urgent message is removed from the chat', () => {
  const story = new Story().confirms(ANN).does(BOB, urgent('@ann wake up'));
  expect(story.mails('retry')).toHaveLength(1);
  story.does(ANN, { type: 'remove-person', who: 'bob', text: '' }).passMinutes(1);
  expect(story.mails()).toEqual([]);
});

test('an account that was invited from a stolen device is suspended, gets no more mail, and counts as unreachable', () => {
  const story = new Story().addsToBob('invite');
  story.does(BOBS_PHONE, { type: 'invite-person', nick: 'eve', code: hashOfCode('eve') });
  story.server.assign(4);
  story.server.open(4, 4, '', { code: 'eve' });
  story.confirms(4, 'eve@example.org').does(4, { type: 'join', room: 'lobby' });
  story.does(ANN, { type: 'set-group', group: 'oncall', nicks: ['eve'] }).does(ANN, urgent('@oncall wake up'));
  expect(story.mails('retry')).toHaveLength(1);
  story.does(BOB, { type: 'remove-device', device: personKey(BOBS_PHONE), stolen: true }).passMinutes(1);
  expect([story.mails(), story.unreachable()]).toEqual([[], ['no-device']]);
});

test('an account that was invited from a stolen device gets no pushes while it is suspended, and gets them again once an admin confirms it', () => {
  const story = new Story().addsToBob('invite');
  story.does(BOBS_PHONE, { type: 'invite-person', nick: 'eve', code: hashOfCode('eve') });
  story.server.assign(4);
  story.server.open(4, 4, '', { code: 'eve' });
  story.does(4, { type: 'join', room: 'lobby' }, subscribing('phone'));
  const pushesOf = (text: string) =>
    [...story.does(ANN, urgent(text)).pushes(), ...story.pushes()].flatMap(({ messages }) => messages);
  story.does(BOB, { type: 'remove-device', device: personKey(BOBS_PHONE), stolen: true });
  expect(pushesOf('@eve while suspended')).toEqual([]);
  const ids = story.rows(ANN, 'waiting-accounts').map(({ id }) => id);
  story.does(ANN, { type: 'confirm-accounts', ids, on: true });
  expect(pushesOf('@eve afterwards')).toHaveLength(1);
});

test('a suspended device gets no pushes, even if the same person has another device that is not suspended', () => {
  const story = new Story().addsToBob('invite').does(BOBS_PHONE, subscribing('phone'));
  const { chat } = Object(story.server.core).context;
  chat.table(Credentials).merge({ id: chat.credentialWithKey(personKey(BOBS_PHONE)).id, isUnconfirmed: true });
  story.does(ANN, urgent('@bob wake up'));
  expect([...story.pushes(), ...story.pushes()].flatMap(({ messages }) => messages)).toEqual([]);
});

describe('an invitation by mail', () => {
  const INVITE: Command = { type: 'invite-by-mail', nick: 'eve', email: 'eve@example.org', firstRoom: 'lobby' };

  test('contains a link with the invitation code in its URL fragment, and that code lets the invitee sign in', () => {
    const story = new Story().does(ANN, INVITE);
    const [, code = ''] =
      /^https:\/\/chat\.example\/#join=(\w+)\/nick=eve\/room=lobby\//m.exec(story.mails()[0]?.text ?? '') ?? [];
    expect(story.channels(ANN)?.invitations).toEqual([{ to: 'eve@example.org', status: 'accepted', problem: '' }]);
    story.server.assign(4);
    story.server.open(4, 4, '', { code });
    expect(story.server.toldTo(4, 'welcome')).toMatchObject([{ nick: 'eve' }]);
  });

  test('is not sent once it was revoked, and the inviter sees it as failed', () => {
    const story = new Story().does(ANN, INVITE, { type: 'uninvite', nick: 'eve' });
    expect([story.mails(), story.channels(ANN)?.invitations[0]?.status]).toEqual([[], 'failed']);
  });
});

describe('a test notification', () => {
  test('is sent even if notifications are paused, and reports a result for each contact method', () => {
    const story = Story.withMailMethod(subscribing('phone'), { type: 'pause', minutes: 60 }, TEST);
    const statuses = () => story.channels()?.test.map(({ status, problem }) => problem || status);
    expect(statuses()).toEqual(['waiting', 'waiting']);
    story.pushes();
    expect(story.mails('rejected').map(({ subject }) => subject)).toEqual(['Test from the chat at chat.example']);
    expect(statuses()).toEqual(['accepted', 'no such user']);
    story.does(BOB, TEST).pushes('retry');
    story.mails();
    expect(statuses()).toEqual(['answers retry', 'accepted']);
  });

  test('is refused if the member has no contact method, or has requested too many tests in an hour', () => {
    expect(new Story().refusalOf(BOB, TEST)).toMatch(/you have no contact method/);
    const story = Story.withMailMethod(...Array.from({ length: TESTS_PER_HOUR }, () => TEST));
    expect(story.refusalOf(BOB, TEST)).toMatch(/test notifications in an hour/);
  });
});

describe('the list of delivery problems for admins', () => {
  const onCall = (story: Story) =>
    story.does(ANN, { type: 'set-group', group: 'oncall', nicks: ['bob'] }).does(BOB, { type: 'close' });
  const NOBODY = 'nobody in @oncall can be reached';

  test('includes a group that can be reached only by e-mail while the mail server is down or refuses the address', () => {
    const story = onCall(Story.withMailMethod());
    expect(story.problems()).toEqual([]);
    expect(story.does(GATEWAY, offer('mail', 'down')).problems()).toEqual(['no mail is sent: down', NOBODY]);
    story.does(GATEWAY, offer('mail')).does(ANN, urgent('@oncall')).mails('rejected');
    expect(story.problems()).toEqual([
      'the latest mail was not sent, perhaps because of its address: no such user',
      NOBODY,
      'e-mail of bob: no such user',
    ]);
    story.passMinutes(5.5).mails();
    expect(story.problems()).toEqual([]);
  });

  test("includes a gateway's failure to send mail until a later mail is accepted, and does not blame the recipient's address", () => {
    const story = onCall(Story.withMailMethod()).does(ANN, urgent('@oncall'));
    story.mails('unavailable');
    expect(story.problems()).toEqual(['the latest mail was not sent: no such user']);
    story.does(GATEWAY, {
      type: 'report-attempt',
      channel: 'mail',
      id: 0,
      sent: [],
      ended: [],
      result: 'rejected',
      detail: 'no',
    });
    expect(story.problems()).toEqual(['the latest mail was not sent: no such user']);
    story.passMinutes(0.1).mails();
    expect(story.problems()).toEqual([]);
  });

  test('includes an on-call group whose only member has no contact method but is online, although somebody who pages the group gets no warning', () => {
    const story = new Story().does(ANN, { type: 'set-group', group: 'oncall', nicks: ['bob'] });
    expect([story.problems(), story.unreachable()]).toEqual([[`${NOBODY} once they close the chat`], []]);
  });

  test('includes an on-call group whose only member is connected with a token but no device, and somebody who pages the group is warned too', () => {
    const story = onCall(new Story().addsToBob('add-token'));
    expect([story.problems(), story.unreachable()]).toEqual([[NOBODY], ['no-device']]);
  });

  test('includes a failing push service, even after the urgent message whose push failed has been acknowledged', () => {
    const story = onCall(new Story().does(BOB, subscribing('phone'))).does(ANN, urgent('@oncall'));
    for (let tries = 0; tries < 3; tries += 1) story.passMinutes(0.2).pushes('retry');
    story.does(ANN, { type: 'acknowledge', room: 'lobby', index: 1 }).passMinutes(0.2).pushes();
    expect(story.problems()).toEqual([
      expect.stringContaining('the latest push through push.example was not sent'),
      NOBODY,
      expect.stringMatching(/ of bob: its push service/),
    ]);
  });
});

test('a room member who is not paged by an urgent message gets an ordinary push notification for it', () => {
  const story = new Story().does(BOB, subscribing('laptop'), { type: 'level', room: 'lobby', level: 'all' });
  story.does(ANN, { type: 'set-group', group: 'oncall', nicks: [] }).does(ANN, urgent('@oncall wake up'));
  const pushed = [...story.pushes(), ...story.pushes()].flatMap(({ messages }) => messages);
  expect(pushed.map(({ details = '' }) => details.includes('"urgent"'))).toEqual([false]);
});
