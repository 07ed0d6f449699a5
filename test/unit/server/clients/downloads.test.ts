/** Tests who is allowed to download a file or a picture from a server. */

import type { Command } from '../../../../src/chat/api/commands';
import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { idOfSecret } from '../../../../src/chat/values/attachments';
import { ticketBytes, ticketForAllFiles, ticketForFile } from '../../../../src/protocol/wire/ticket';
import { person, personKey } from '../../../support/people';
import { code } from '../../chat/world';
import { ServerHarness } from '../harness';

const ANN = 1;
const BOB = 2;
const NEW = 3;
const GATEWAY = 9;
const PNG = '\x89PNG\r\n';
const room = 'staff';

/** Creates a server on which the admin Ann has posted a file in a private room that she shares with the member Bob. */
function scene() {
  const access = { ...OPEN_TO_ALL, firstAdmin: personKey(ANN) };
  const server = new ServerHarness({}, undefined, access);
  const sent = new Map<number, number>();
  /** Submits a command as `who`. @returns the error code if the command was refused */
  const does = (who: number, command: Command) => {
    const seq = (sent.get(who) ?? 0) + 1;
    sent.set(who, seq);
    server.submit(who, who, seq, [command]);
    return server.toldTo(who, 'failed').find((one) => one.seq === seq)?.code;
  };
  const open = (who: number, nick: string, more = {}) => {
    server.assign(who);
    server.open(who, who, nick, more);
  };
  const upload = (who: number, content: string) => {
    const secret = idOfSecret(content);
    const file = idOfSecret(secret);
    does(who, { type: 'upload', secret, room: '', bytes: content.length, previewBytes: 0 });
    server.request(who, { type: 'chunk', id: 1, file, index: 1, bytes: Buffer.from(content, 'latin1') });
    server.pass(20);
    return file;
  };
  /** Downloads a file as a gateway would. @returns the file's content, or the error code */
  const get = (file: string, ticket?: string) => {
    const part = { id: 1, file, isPreview: false, offset: 0, length: 99 };
    server.request(GATEWAY, { type: 'content', ...part, ticket });
    const answer = server.told.at(-1)?.message;
    if (answer?.type === 'content') return Buffer.from(answer.bytes).toString('latin1');
    return answer?.type === 'error' ? answer.code : answer?.type;
  };
  const numberOf = (who: number) => server.toldTo(who, 'welcome')[0]?.person ?? 0;
  const link = (who: number, file: string, key = '') => ticketForFile(person(who), numberOf(who), file, key);
  server.assign(GATEWAY);
  open(ANN, 'ann');
  open(BOB, 'bob');
  for (const who of [ANN, BOB]) does(who, { type: 'join', room });
  does(ANN, { type: 'set-room-option', room, option: 'invite-only', on: true });
  const file = upload(ANN, 'salaries');
  does(ANN, { type: 'share', room, file, name: 'a', text: '' });
  return { server, open, does, upload, get, link, file };
}

const cookie = (who: number, signer = who) => ticketForAllFiles(person(who).key, person(signer).sign(ticketBytes()));

test.each<[Command, string]>([
  [{ type: 'kick', room, who: 'bob', text: '' }, 'no-such-file'],
  [{ type: 'remove-person', who: 'bob', text: '' }, 'bad-token'],
  [{ type: 'recover', nick: 'bob', code: code('new') }, 'bad-token'],
])("a user's download links and cookies stop working after the command %j", (command, error) => {
  const { does, get, link, file } = scene();
  const results = () => [link(BOB, file), cookie(BOB), link(ANN, file)].map((ticket) => get(file, ticket));
  expect(results()).toEqual(['salaries', 'salaries', 'salaries']);
  does(ANN, command);
  expect(results()).toEqual([error, error, 'salaries']);
});

test('a download ticket (the signed part of a link) is invalid for another file, person or cluster', () => {
  const { upload, get, link, file } = scene();
  const other = link(BOB, upload(BOB, 'own'));
  const forged = [
    ...['', '0.', other, `0.${personKey(BOB)}${other.slice(-86)}`, cookie(BOB, NEW), cookie(NEW)],
    link(ANN, file).slice(0, -86) + link(BOB, file).slice(-86),
    link(BOB, file, 'another balancer'),
  ];
  expect(new Set(forged.map((ticket) => get(file, ticket)))).toEqual(new Set(['bad-token']));
});

test('only the uploader can download a file that is not posted yet', () => {
  const { upload, get } = scene();
  const file = upload(BOB, 'draft');
  expect([BOB, ANN].map((who) => get(file, cookie(who)))).toEqual(['draft', 'no-such-file']);
});

test('a profile photo must be an image, is served only after a login, and is deleted when it is replaced, an admin removes it, or its owner is erased', () => {
  const { server, does, upload, get } = scene();
  const set = (file: string) => does(BOB, { type: 'set-picture', use: 'photo', file });
  expect([set(upload(BOB, '<svg/>')), set(upload(ANN, PNG))]).toEqual(['bad-file', 'no-such-file']);
  const ends = [
    () => set(upload(BOB, `${PNG}next`)),
    () => does(ANN, { type: 'remove-photo', who: 'bob' }),
    () => does(ANN, { type: 'erase-person', who: 'bob', confirmed: true }),
  ];
  for (const [at, end] of ends.entries()) {
    const file = upload(BOB, PNG + at);
    expect([set(file), set(file), does(BOB, { type: 'cancel-upload', file })].filter(Boolean)).toEqual([]);
    expect([get(file, cookie(ANN)), get(file)]).toEqual([PNG + at, 'no-such-file']);
    expect([end(), get(file, cookie(ANN))]).toEqual([undefined, 'no-such-file']);
  }
  expect(server.core.status().files).toBe(2);
});

test('a guest gets only the photos of the people in their rooms', () => {
  const { open, does, upload, get } = scene();
  const file = upload(BOB, PNG);
  does(BOB, { type: 'set-picture', use: 'photo', file });
  open(NEW, 'gus');
  does(ANN, { type: 'add-to-room', room, nick: 'gus' });
  does(ANN, { type: 'make-guest', who: 'gus', until: 0 });
  expect(get(file, cookie(NEW))).toBe(PNG);
  does(BOB, { type: 'leave', room, text: '' });
  expect(get(file, cookie(NEW))).toBe('no-such-file');
});

test("the chat's name and icon are sent to all clients, can be fetched without a login, and remain after the admin who set them is erased", () => {
  const { server, open, does, upload, get } = scene();
  does(ANN, { type: 'role', who: 'bob', role: 'admin' });
  const icon = upload(BOB, PNG);
  does(BOB, { type: 'set-picture', use: 'chat-icon', file: icon });
  does(BOB, { type: 'set-chat-name', name: ' Acme\u202e\n' });
  does(ANN, { type: 'erase-person', who: 'bob', confirmed: true });
  open(NEW, 'new');
  server.request(GATEWAY, { type: 'query', id: 1, what: 'branding', args: {} });
  server.pass(600);
  const pushed = [ANN, NEW].map((who) => server.toldTo(who, 'sync').at(-1)?.updates[0]?.added);
  for (const answer of [...pushed, server.toldTo(GATEWAY, 'answer').at(-1)])
    expect(answer?.rows).toEqual([{ name: 'Acme', icon }]);
  expect(get(icon)).toBe(PNG);
  does(ANN, { type: 'remove-chat-icon' });
  expect(get(icon)).toBe('no-such-file');
});
