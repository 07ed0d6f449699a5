/**
 * Tests what a server sends to each credential (device or token) of one person. A new credential causes a security notice, which
 * a thief with a stolen device must not be able to hide. Data for admins must not reach an admin's chat-only token.
 */

import type { Command } from '../../../../src/chat/api/commands';
import { queryOf } from '../../../../src/chat/api/queries';
import { MAX_NOTIFICATIONS } from '../../../../src/chat/features/outbox/contact-methods';
import { MAX_NOTIFICATIONS_OF_ROOM } from '../../../../src/chat/features/outbox/queue';
import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { eventsOf } from '../../../../src/chat/values/events';
import { MAX_CONTACT_METHODS_OF_ONE } from '../../../../src/chat/values/limits';
import { withCounts } from '../../../../src/chat/values/sidebar-row';
import { encodeEntry } from '../../../../src/protocol/wire/batch';
import type { ClientRequest } from '../../../../src/protocol/wire/client';
import { hashOfCode } from '../../../../src/protocol/wire/proof';
import { personKey } from '../../../support/people';
import { subscribing, VAPID } from '../../chat/subscribing';
import { pollFor } from '../../on-call/outbox';
import { searchRequest } from '../../store/search/in-memory';
import { ServerHarness, UNLIMITED_QUERIES } from '../harness';

const LAPTOP = 1;
const TABLET = 2;
const PHONE = 3;
const TOKEN = 4;
const LATER = 5;
const GATEWAY = 9;
const room = '@ann';

/** A scenario in which the admin Ann has used her laptop to add a tablet and a phone, and has read the resulting security notices. */
class Ann {
  readonly server = new ServerHarness(UNLIMITED_QUERIES, undefined, {
    ...OPEN_TO_ALL,
    firstAdmin: personKey(LAPTOP),
    gatewayKey: personKey(GATEWAY),
  });
  private readonly sent = new Map([[LAPTOP, 1]]);

  constructor() {
    this.server.enter(LAPTOP, LAPTOP, 'ann');
    this.server.assign(GATEWAY);
    this.server.open(GATEWAY, GATEWAY, '', { visit: 'reading' });
    this.does(GATEWAY, { type: 'send-pushes', vapid: VAPID, position: 0 });
    this.adds(LAPTOP, TABLET).adds(LAPTOP, PHONE).readsAll(TABLET);
  }

  does(who: number, ...commands: readonly Command[]): this {
    const before = this.sent.get(who) ?? 0;
    this.server.submit(who, who, before + 1, commands);
    this.sent.set(who, before + commands.length);
    this.server.pass(20);
    return this;
  }

  /** Uses the credential `maker` to create the credential `added`, and opens a session with the new one. */
  adds(maker: number, added: number, kind: 'device' | 'token' | 'full token' = 'device'): this {
    const secret = `secret ${added}`;
    const full = kind === 'full token';
    const code = hashOfCode(secret);
    this.does(maker, kind === 'device' ? { type: 'invite', code } : { type: 'add-token', name: '', code, full });
    this.server.assign(added);
    this.server.open(added, added, '', { code: secret });
    this.server.request(added, { type: 'read', after: this.server.core.status().position });
    return this;
  }

  readsAll(who: number): this {
    return this.does(who, { type: 'read', room, index: this.row(who)?.messages ?? 0 });
  }

  row(who: number, name = room) {
    this.server.request(who, { type: 'sidebar', id: 1, from: 0, watch: true });
    const rows = this.server.toldTo(who, 'sidebar').at(-1)?.rows.map(withCounts);
    return rows?.find((one) => one.room === name);
  }

  alarmed(...all: readonly number[]): readonly number[] {
    return all.filter((who) => this.row(who)?.unread);
  }

  /** Acts as the push gateway. @returns the names of the endpoints for which a push notification is due */
  pushed(): readonly string[] {
    const ask = () => {
      this.server.request(GATEWAY, pollFor('web-push'));
      return this.server.toldTo(GATEWAY, 'outbox').at(-1);
    };
    for (const one of ask()?.notifications ?? []) this.does(GATEWAY, { type: 'add-notification', ...one });
    return (
      ask()?.due.flatMap(({ address, messages }) => (messages.length > 0 ? address.split('/').slice(-1) : [])) ?? []
    );
  }
}

describe('the security notice about a new credential', () => {
  const ALL = [LAPTOP, TABLET, PHONE, TOKEN];
  const robbed = () => new Ann().adds(PHONE, TOKEN, 'full token');

  test('is unread only on devices that existed before the new credential and did not create it', () => {
    expect(robbed().adds(LAPTOP, LATER).alarmed(LAPTOP, LATER)).toEqual([LAPTOP]);
    expect(robbed().alarmed(...ALL)).toEqual([LAPTOP, TABLET]);
  });

  test.each([PHONE, TOKEN])(
    'stays unread for the owner when a thief reads, closes and mutes its conversation from the stolen device or the new token (credential %i)',
    (thief) => {
      const ann = robbed().readsAll(thief);
      ann.does(thief, { type: 'close-conversation', room, index: 2 }, { type: 'level', room, level: 'muted' });
      ann.does(thief, { type: 'delete', room, index: 2 }, { type: 'remove-device', device: 'token', stolen: false });
      expect(ann.row(LAPTOP)).toMatchObject({ unread: 1, read: 1, closed: false, level: 'all' });
    },
  );

  test('is also sent for a data export, and stays unread on the other devices when the exporting device reads it', () => {
    const ann = new Ann().readsAll(LAPTOP);
    ann.does(PHONE, { type: 'export-person', who: 'ann' });
    expect(ann.readsAll(PHONE).alarmed(LAPTOP, TABLET, PHONE)).toEqual([LAPTOP, TABLET]);
    expect(ann.readsAll(LAPTOP).alarmed(LAPTOP, TABLET, PHONE)).toEqual([]);
  });

  test('is reported as unread in the read markers and the welcome message that an older device gets, so that this device still shows it', () => {
    const { server } = robbed().readsAll(PHONE);
    server.request(TABLET, { type: 'query', id: 1, what: 'markers', args: {} });
    expect(server.toldTo(TABLET, 'answer').at(-1)?.rows).toContainEqual({ room, index: 1 });
    server.open(TABLET, TABLET, '', { resume: true });
    expect(server.toldTo(TABLET, 'welcome').at(-1)?.rooms).toContainEqual(
      expect.objectContaining({ name: room, read: 1 }),
    );
  });

  test.each(['token', 'full token'] as const)(
    'stays unread for the owner when a thief reads it with a %s that the stolen device created earlier',
    (kind) => {
      const ann = new Ann().adds(PHONE, TOKEN, kind).readsAll(LAPTOP).adds(PHONE, LATER).readsAll(TOKEN);
      expect(ann.alarmed(...ALL)).toEqual([LAPTOP, TABLET]);
    },
  );

  test("stays unread on the owner's devices when it is read with a chat-only token that existed before the new credential", () => {
    const ann = new Ann().adds(TABLET, TOKEN, 'token').readsAll(LAPTOP).adds(PHONE, LATER).readsAll(TOKEN);
    expect(ann.alarmed(...ALL)).toEqual([LAPTOP, TABLET]);
  });

  test("stays unread for the owner when a thief creates the credential with a stolen device's token, and reads the notice on the stolen device", () => {
    const ann = new Ann().adds(PHONE, TOKEN, 'full token').readsAll(LAPTOP).adds(TOKEN, LATER).readsAll(PHONE);
    expect(ann.alarmed(...ALL)).toEqual([LAPTOP, TABLET]);
  });

  test('is replayed to an older IRC client until that client has received it, even if a thief marks it as delivered', () => {
    const ann = new Ann().adds(LAPTOP, TOKEN, 'token').readsAll(TABLET).adds(PHONE, LATER);
    const delivered = { type: 'read', room, index: 3, onlyDelivered: true } as const;
    const markers = () => {
      ann.server.request(TOKEN, { type: 'query', id: 1, what: 'markers', args: { orDelivered: true } });
      return ann.server.toldTo(TOKEN, 'answer').at(-1)?.rows;
    };
    ann.does(PHONE, delivered);
    expect(markers()).toContainEqual({ room, index: 2 });
    ann.does(TOKEN, delivered).does(TABLET, delivered);
    expect(markers()).toContainEqual({ room, index: 3 });
    expect(ann.alarmed(LAPTOP)).toEqual([LAPTOP]);
  });

  test('is marked read on all devices when an older device that did not create the credential reads it', () => {
    const ann = robbed().readsAll(TABLET);
    expect(ann.alarmed(...ALL)).toEqual([]);
  });

  test("is pushed to the owner's other devices only, even if the thief is active and pauses notifications", () => {
    const ann = new Ann().does(TABLET, subscribing('tablet')).does(PHONE, subscribing('phone'));
    ann.does(PHONE, { type: 'pause', minutes: 60 }).adds(PHONE, TOKEN, 'token').readsAll(PHONE);
    ann.server.request(PHONE, { type: 'active', on: true });
    ann.server.pass(20);
    expect(ann.pushed()).toEqual(['tablet']);
  });

  test('is still pushed if a thief posts many more messages to the same conversation', () => {
    const ann = new Ann().does(TABLET, subscribing('tablet')).adds(PHONE, TOKEN, 'token');
    for (let note = 0; note <= MAX_NOTIFICATIONS; note++)
      ann.does(PHONE, { type: 'say', room, text: 'note', kind: 'message' });
    ann.does(PHONE, { type: 'remove-device', device: 'token', stolen: false });
    expect(ann.pushed()).toEqual(['tablet']);
  });

  test('is still pushed if a thief triggers more security notices, and dismisses them on a newly added device', () => {
    const ann = new Ann().does(TABLET, subscribing('tablet')).adds(PHONE, LATER);
    for (let token = 10; token < 10 + MAX_NOTIFICATIONS_OF_ROOM; token++) ann.adds(PHONE, token, 'token');
    ann.does(PHONE, { type: 'pause', minutes: 60 }).pushed();
    expect(ann.readsAll(LATER).pushed()).toEqual(['tablet']);
  });

  test('is still pushed if a thief has added the maximum number of push subscriptions', () => {
    const many = Array.from({ length: MAX_CONTACT_METHODS_OF_ONE }, (_, at) => subscribing(`thief${at}`));
    const ann = new Ann().does(TABLET, subscribing('tablet')).does(PHONE, ...many);
    expect(ann.adds(PHONE, TOKEN, 'token').pushed()).toEqual(['tablet']);
  });

  test('is still pushed if a thief creates many tokens, and adds a push subscription with each', () => {
    const ann = new Ann().does(TABLET, subscribing('tablet'));
    for (let token = 10; token < 10 + MAX_CONTACT_METHODS_OF_ONE; token++)
      ann.adds(PHONE, token, 'token').does(token, subscribing(`thief${token}`));
    expect(ann.pushed()).toContain('tablet');
  });
});

describe("an admin's chat-only token", () => {
  const ann = new Ann().adds(LAPTOP, TOKEN, 'token');
  const { server } = ann;
  const after = server.core.status().position;
  ann.does(LAPTOP, subscribing('laptop')).does(TOKEN, subscribing('token'));
  server.propose(encodeEntry({ type: 'announce', key: 'disk', after: 0, announced: [], text: 'a disk is full' }));
  server.pass(2000);
  const page = { id: 1, before: 0, limit: 10 };

  test.each<[string, RegExp, ClientRequest]>([
    ['the audit room', /first admin/, { type: 'history', room: '!audit', ...page }],
    ['a search of the audit room', /first admin/, searchRequest('admin', { room: '!audit' })],
    ['the history of the health notices', /disk/, { type: 'history', room: '@_synod', ...page }],
    ['a search for a health notice', /disk/, searchRequest('disk')],
    ['a replay of the health notices', /disk/, { type: 'read', after }],
  ])('cannot read the audit room or the health notices (request: %s)', (_, wanted, request) => {
    const isShownTo = (who: number) => {
      const before = server.told.length;
      server.request(who, request);
      const runs = server.told
        .slice(before)
        .flatMap(({ message }) => (message.type !== 'acks' && 'runs' in message ? message.runs : []));
      return eventsOf(runs).some(({ text }) => wanted.test(text));
    };
    expect([LAPTOP, TOKEN].filter(isShownTo)).toEqual([LAPTOP]);
  });

  test('neither sees nor removes a reminder about an audit room message that the admin has saved on a device', () => {
    ann.does(LAPTOP, { type: 'later', room: '!audit', index: 1, at: 0, on: true });
    for (const who of [LAPTOP, TOKEN])
      server.request(who, { type: 'sync', id: 1, subscriptions: [{ call: queryOf('reminders'), digest: 0 }] });
    ann.does(LAPTOP, { type: 'later', room: '!audit', index: 1, at: 2e12, on: true });
    ann.does(TOKEN, { type: 'later', room, index: 1, at: 0, on: true });
    const hasSeen = (who: number) => JSON.stringify(server.toldTo(who, 'sync')).includes('!audit');
    expect([LAPTOP, TOKEN].filter(hasSeen)).toEqual([LAPTOP]);
    server.request(LAPTOP, { ...queryOf('reminders'), id: 1 });
    expect(server.toldTo(LAPTOP, 'answer').at(-1)?.rows).toHaveLength(2);
  });

  test('receives no cluster health notice, whether as a live message, in its sidebar or as a push notification', () => {
    const isDelivered = (who: number) => server.toldTo(who, 'deliver').some(({ runs }) => runs[0]?.room === '@_synod');
    expect([LAPTOP, TOKEN].filter(isDelivered)).toEqual([LAPTOP]);
    expect([LAPTOP, TOKEN].filter((who) => ann.row(who, '@_synod'))).toEqual([LAPTOP]);
    expect(ann.pushed()).toEqual(['laptop']);
  });
});

test.each([
  ['additions', {}],
  ['made-with', { device: '*' }],
] as const)('a chat-only token may not run the query %s, because the result names invited people', (what, args) => {
  const { server } = new Ann().adds(LAPTOP, TOKEN, 'token');
  for (const who of [LAPTOP, TOKEN]) server.request(who, { type: 'query', id: 1, what, args } as ClientRequest);
  expect([LAPTOP, TOKEN].map((who) => server.toldTo(who, 'answer').length)).toEqual([1, 0]);
});
