/** The supported methods of Slack's Web API. docs/reference/slack.md lists them, and how they differ from Slack's. */

import { queryOf } from '../../chat/api/queries';
import { idOfSecret, safeName } from '../../chat/values/attachments';
import type { Card } from '../../chat/values/cards';
import { MAX_THREAD_MESSAGES, rootOf } from '../../chat/values/replies';
import type { MessageEvent } from '../../client/session/events';
import { emojiOf } from '../../client/text/emoji';
import { linkTo } from '../../client/text/history-location';
import { fieldsOf, listOf, stringOf } from '../../client/text/slack/json';
import { MAX_PAGE_MESSAGES } from '../../config/client-limits';
import { hexOf } from '../../lib/format';
import { fail } from '../http/error';
import { orThrow } from '../http/responses';
import type { Call } from './call';
import { channelId, channelType, fileId, parseFileId, personOf, type RoomRow, TEAM_ID, tsOf, userId } from './ids';
import { whichRoom } from './lookup';
import { emojiName } from './mrkdwn';
import { channelObject, fileObject, groupObject, messageObject, userObject } from './objects';
import { checkConsumers } from './socket';
import { continueStream, streamText } from './streams';

/** The largest page of channels, users or members. */
const MAX_LISTED = 1000;
/** The maximum number of history pages that one call reads. It may need several, because replies in threads are filtered out. */
const MAX_READS = 10;
/** No further page is read once the texts of a response have this many UTF-16 units. */
const MAX_PAGE_UNITS = 256 * 1024;
const LIST_TYPES = { channel: 'public_channel', group: 'private_channel', im: 'im', mpim: 'mpim' };
/** The scopes that Slack requires for these methods and our events. Some frameworks check them. */
export const SCOPES = [
  ...['channels', 'groups', 'im', 'mpim'].flatMap((kind) => [`${kind}:history`, `${kind}:read`]),
  ...['app_mentions', 'files', 'pins', 'reactions', 'team', 'usergroups', 'users', 'users.profile'].map(
    (kind) => `${kind}:read`,
  ),
  ...['assistant', 'chat', 'files', 'im', 'mpim', 'pins', 'reactions', 'usergroups'].map((kind) => `${kind}:write`),
].join();

/** Each method returns the fields of its response, without `ok`, or throws HttpError. */
export const METHODS: Readonly<Record<string, (call: Call) => Promise<unknown>>> = {
  'api.test': async (call) => call.text('error') && { ok: false, error: call.text('error') },
  'auth.test': async ({ self, url, caller }) => {
    const ids = { team_id: TEAM_ID, user_id: userId(self), bot_id: userId(self, 'B'), is_enterprise_install: false };
    // Some bots build the address of their later calls by appending `api/` to this `url`.
    return { url: `${url}slack/`, team: caller.connection.cluster, user: caller.session.nick, ...ids };
  },
  'team.info': async (call) => {
    const { cluster: name } = call.caller.connection;
    if ((call.text('team') || TEAM_ID) !== TEAM_ID || (call.text('domain') || name) !== name)
      fail('team_not_found', 'a Synod chat has only one team; omit the arguments team and domain');
    return { team: { id: TEAM_ID, name, domain: name, url: `${call.url}slack/` } };
  },
  'apps.connections.open': async (call) => {
    await checkConsumers(call);
    return { url: call.grant('socket', {}).replace('http', 'ws') };
  },

  'chat.postMessage': (call) => postMessage(call, 'message', contentOf),
  'chat.meMessage': (call) => postMessage(call, 'action', async () => ({ text: await textOf(call) })),
  // Synod has no room messages that only one member sees, so an ephemeral message is sent as a direct message.
  'chat.postEphemeral': async (call) => {
    const room = await call.channel();
    const { person } = await call.user(call.text('user'));
    if (!(await membersOf(call, room)).includes(person)) fail('user_not_in_channel', 'that user is not in the room');
    const to = whichRoom(await call.room(userId(person)));
    return { message_ts: tsOf(await call.post({ type: 'say', room: to, text: await textOf(call), kind: 'message' })) };
  },
  'chat.update': async (call) => {
    call.refuse('file_ids', 'reply_broadcast');
    const { room, message, at } = await call.target('ts');
    if (message.author !== call.self) fail('cant_update_message', 'a bot can edit only its own messages');
    const { text, cards } = await contentOf(call);
    const edited = await call.toSlackMessage(room, { ...message, text, mentions: [], groups: [], edited: true });
    // Prefer the bot's own text in the response. The converted text lacks its mentions, because only the servers resolve those.
    edited.text = call.text('text') || edited.text;
    await call.submit(cards ? { type: 'edit-cards', ...at, cards } : { type: 'edit', ...at, text });
    return { channel: channelId(room), ts: edited.ts, text: edited.text, message: edited };
  },
  'chat.delete': async (call) => {
    const { room, message, at } = await call.target('ts');
    if (message.author !== call.self) fail('cant_delete_message', 'a bot can delete only its own messages');
    await call.submit({ type: 'delete', ...at });
    return { channel: channelId(room), ts: tsOf(message) };
  },
  'chat.getPermalink': async (call) => {
    const { room, message } = await call.target('message_ts');
    return { channel: channelId(room), permalink: linkTo(message.room, message.position, call.caller.session.nick) };
  },
  'chat.startStream': (call) => postMessage(call, 'message', async () => ({ text: await streamText(call) })),
  'chat.appendStream': (call) => continueStream(call, 'append'),
  'chat.stopStream': (call) => continueStream(call, 'stop'),
  'assistant.threads.setStatus': async (call) =>
    call.caller.session.typing(whichRoom(await call.room(call.text('channel_id'))), call.text('status') !== ''),
  // Synod's threads have no titles or prompts. These calls succeed anyway, because an error would abort the bot's handler.
  'assistant.threads.setTitle': async (call) => void (await call.room(call.text('channel_id'))),
  'assistant.threads.setSuggestedPrompts': async (call) => void (await call.room(call.text('channel_id'))),

  'reactions.add': (call) => react(call, true),
  'reactions.remove': (call) => react(call, false),
  'reactions.get': async (call) => {
    const { room, message } = await call.target('timestamp');
    return { type: 'message', channel: channelId(room), message: await call.toSlackMessage(room, message) };
  },
  'pins.add': async (call) => {
    const { message, at } = await call.target('timestamp');
    return message.pinnedBy
      ? fail('already_pinned', 'the message is already pinned')
      : call.submit({ type: 'pin', ...at });
  },
  'pins.remove': async (call) => {
    const { message, at } = await call.target('timestamp');
    return message.pinnedBy ? call.submit({ type: 'unpin', ...at }) : fail('no_pin', 'the message is not pinned');
  },
  'pins.list': async (call) => {
    const room = await call.channel();
    const pins = orThrow(await call.caller.session.sendQuery(queryOf('pins', { room: whichRoom(room) })));
    const messages = await call.toSlackMessages(room, pins.messages ?? []);
    return { items: messages.map((message) => ({ type: 'message', channel: channelId(room), message })) };
  },

  'conversations.list': listChannels,
  'conversations.info': async (call) => ({ channel: channelObject(await call.channel()) }),
  'conversations.join': async (call) => ({
    channel: channelObject(await call.channel()),
    warning: 'already_in_channel',
  }),
  'conversations.leave': async (call) => call.submit({ type: 'leave', room: (await call.channel()).name, text: '' }),
  'conversations.open': async (call) => {
    if (call.text('channel')) return { channel: channelObject(await call.channel()) };
    const people = call.text('users').split(/, */).map(personOf);
    const [room] = (await call.rows('own-rooms', { people })) ?? [];
    if (call.flag('prevent_creation') && room?.id === 0) fail('channel_not_found', 'there is no such conversation yet');
    return { channel: channelObject(room ?? fail('user_not_found', 'users has to list IDs of people in the chat')) };
  },
  'conversations.members': async (call) => {
    const ids = (await membersOf(call, await call.channel())).map((one) => userId(one));
    return pageOf(call, 'members', ids, String);
  },
  'conversations.setTopic': async (call) => {
    const room = await call.channel();
    const topic = await call.content('topic');
    await call.submit({ type: 'topic', room: whichRoom(room), text: topic });
    return { channel: channelObject({ ...room, topic }) };
  },
  'conversations.history': history,
  'conversations.replies': replies,

  'users.info': async (call) => {
    call.refuse('users');
    return { user: userObject(await call.user(call.text('user'))) };
  },
  'users.profile.get': async (call) => ({
    profile: userObject(await call.user(call.text('user') || userId(call.self))).profile,
  }),
  'users.list': async (call) => pageOf(call, 'members', (await call.rows('users'))?.map(userObject), ({ id }) => id),
  'users.conversations': async (call) =>
    ['', userId(call.self)].includes(call.text('user'))
      ? listChannels(call)
      : fail('missing_scope', "listing another user's channels is not supported"),
  'users.lookupByEmail': async () =>
    fail('missing_scope', 'looking up users by e-mail address is not supported, because only admins can see addresses'),
  'bots.info': async (call) => {
    const { person, nick, bot } = await call.user(call.text('bot'), 'bot_not_found');
    if (!bot) fail('bot_not_found', 'this is the ID of a person, not of a bot');
    return { bot: { id: userId(person, 'B'), user_id: userId(person), app_id: userId(person, 'A'), name: nick } };
  },

  'usergroups.list': async (call) => ({
    usergroups: (await call.rows('groups'))?.map((one) => groupObject(one)) ?? [],
  }),
  'usergroups.users.list': async (call) => ({ users: groupObject(await call.group(call.text('usergroup'))).users }),
  'usergroups.users.update': async (call) => {
    const group = await call.group(call.text('usergroup'));
    // Extract the IDs from either a comma-separated list or a JSON array. An empty list is refused, as it is by Slack.
    const ids = call.text('users').match(/[^\s,"[\]]+/g) ?? fail('no_users_provided', 'users has to list user IDs');
    const nicks = [...new Set(ids.map((id) => personOf(id) || fail('invalid_users', 'users has to list user IDs')))];
    await call.submit({ type: 'set-group', group: group.name, nicks });
    return { usergroup: groupObject(group, nicks) };
  },
  'usergroups.create': async (call) => {
    const group = call.text('handle') || call.text('name');
    const find = async () => (await call.rows('groups', { group }))?.[0];
    if (await find()) fail('handle_already_exists', 'there is a group with this name');
    await call.submit({ type: 'set-group', group, nicks: [] });
    return {
      usergroup: groupObject(
        (await find()) ?? fail('no_such_subteam', 'the group was removed right after it was created'),
      ),
    };
  },

  'files.getUploadURLExternal': async (call) => {
    const bytes =
      call.count('length') || fail('invalid_arguments', 'length has to be the size of the file, at least 1');
    const secret = hexOf(call.caller.connection.machine.randomBytes(16));
    const file_id = fileId({ id: idOfSecret(secret), name: safeName(call.text('filename')) });
    return { upload_url: call.grant('upload', { secret, bytes }), file_id };
  },
  'files.completeUploadExternal': completeUpload,
};

async function textOf(call: Call): Promise<string> {
  return (await call.content()) || fail('no_text', 'the message has no text, and no blocks or attachments with text');
}

/** `text` is posted if there are no `cards`. */
type Content = { readonly text: string; readonly cards?: readonly Card[] | undefined };

async function contentOf(call: Call): Promise<Content> {
  const isLaidOut = await call.parse(() => Boolean(call.json('blocks') ?? call.json('attachments')));
  return { text: await textOf(call), cards: isLaidOut ? await call.cards() : undefined };
}

/** The first message of the thread that the argument `thread_ts` names. If it has expired, the message with that `ts` is used instead. */
async function threadOf(call: Call, room: RoomRow): Promise<MessageEvent | undefined> {
  if (call.text('thread_ts') === '') return undefined;
  const named = await call.message(room, call.text('thread_ts'), 'thread_not_found');
  return (await call.messageAt(room, rootOf(named))) ?? named;
}

async function postMessage(call: Call, kind: 'message' | 'action', read: (call: Call) => Promise<Content>) {
  const room = await call.channel();
  const root = await threadOf(call, room);
  const { text, cards } = await read(call);
  const where = {
    room: whichRoom(room),
    target: root?.index,
    inRoom: (root && call.flag('reply_broadcast')) || undefined,
  };
  const posted = await call.post(
    cards ? { type: 'post-cards', ...where, cards, urgent: false } : { type: 'say', ...where, text, kind },
  );
  return { channel: channelId(room), ts: tsOf(posted), message: messageObject(posted, root, call.url) };
}

async function react(call: Call, on: boolean): Promise<void> {
  const name = call.text('name').replace(/^:|:$/g, '');
  if (!/^[^\s:]{1,62}(?:::skin-tone-[2-6](?:-[2-6])?)?$/.test(name))
    fail('invalid_name', 'name has to be the name of an emoji, such as thumbsup');
  const { message, at } = await call.target('timestamp');
  const emoji = emojiOf(`:${name}:`);
  const existing = message.reactions?.find((one) => emojiName(one.emoji) === emojiName(emoji));
  const isOn = existing?.by.some(({ author }) => author === call.self) ?? false;
  if (isOn === on)
    fail(
      on ? 'already_reacted' : 'no_reaction',
      `the bot has ${on ? 'already' : 'not'} added this reaction to the message`,
    );
  await call.submit({ type: 'react', ...at, emoji: existing?.emoji ?? emoji, on });
}

async function membersOf(call: Call, { name, people }: RoomRow): Promise<readonly number[]> {
  if (people.length > 0) return [...new Set([call.self, ...people])];
  return (await call.rows('names', { room: name }))?.map(({ person }) => person) ?? [];
}

async function listChannels(call: Call) {
  const types = (call.text('types') || LIST_TYPES.channel).split(/, */);
  if (!types.every((type) => Object.values(LIST_TYPES).includes(type)))
    fail('invalid_types', 'types may list only public_channel, private_channel, im and mpim');
  const isWanted = (room: RoomRow) =>
    types.includes(LIST_TYPES[channelType(room)]) && !(call.flag('exclude_archived') && room.archived);
  return pageOf(call, 'channels', (await call.rows('own-rooms'))?.filter(isWanted).map(channelObject), ({ id }) => id);
}

/** A page of a list. The cursor is an ID, so that a change of the list between two calls skips nothing. */
function pageOf<Item>(call: Call, field: string, all: readonly Item[] = [], idOf: (item: Item) => string) {
  const cursor = call.text('cursor');
  const limit = Math.min(call.count('limit') || MAX_LISTED, MAX_LISTED);
  if (!/^(?:[CDGU]0[\dA-Z]+)?$/.test(cursor))
    fail('invalid_cursor', 'cursor has to be the next_cursor of an earlier response');
  const rest = all.filter((one) => idOf(one) >= cursor).sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
  return { [field]: rest.slice(0, limit), response_metadata: { next_cursor: rest[limit] ? idOf(rest[limit]) : '' } };
}

/** Converts the arguments `oldest`, `latest` and `inclusive` to the exclusive bounds `after` and `before` on message indexes. */
async function rangeOf(call: Call, room: RoomRow) {
  const boundsOf = (name: string) =>
    Number(call.text(name)) === 0 ? undefined : call.boundsOf(room, call.text(name), `invalid_ts_${name}`);
  const oldest = await boundsOf('oldest');
  const latest = await boundsOf('latest');
  const isInclusive = call.flag('inclusive');
  const after = ((isInclusive ? oldest?.firstAtOrAfter : oldest?.firstAfter) ?? 1) - 1;
  const before = (isInclusive ? latest?.firstAfter : latest?.firstAtOrAfter) ?? room.messages + 1;
  return { after, before, isForward: Boolean(oldest && !latest), cursor: call.count('cursor', 'invalid_cursor') };
}

/**
 * Builds the response for one page of messages.
 * @param cursor where the next page starts; 0 if this is the last page
 */
async function messagePage(call: Call, room: RoomRow, messages: readonly MessageEvent[], cursor: number) {
  const response_metadata = { next_cursor: String(cursor || '') };
  return { messages: await call.toSlackMessages(room, messages), has_more: cursor > 0, response_metadata };
}

const isShown = ({ deleted, thread }: MessageEvent) => !deleted || Boolean(thread?.count);

async function history(call: Call) {
  const room = await call.channel();
  const { after, before, cursor, isForward } = await rangeOf(call, room);
  const limit = Math.min(call.count('limit') || 100, MAX_PAGE_MESSAGES);
  if (isForward) return historyFrom(call, room, cursor || after + 1, limit);
  const found: MessageEvent[] = [];
  let next = cursor || before;
  let units = 0;
  for (let reads = 0; reads < MAX_READS && units < MAX_PAGE_UNITS && next > 0 && found.length <= limit; reads += 1) {
    const { messages, more } = await call.history(room, next, Math.min((limit + 1) * 4 ** reads, MAX_PAGE_MESSAGES));
    found.push(...messages.filter((one) => one.index > after && !one.threadOnly && isShown(one)).reverse());
    units = found.reduce((sum, { text }) => sum + text.length, 0);
    next = more && messages[0] && messages[0].index > after + 1 ? messages[0].index : 0;
  }
  return messagePage(call, room, found.slice(0, limit), found[limit] ? found[limit].index + 1 : next);
}

/** With `oldest` and no `latest`, Slack's pages go forward in time. Each still lists its newest message first. */
async function historyFrom(call: Call, room: RoomRow, first: number, limit: number) {
  const found: MessageEvent[] = [];
  let next = first;
  let size = Math.min(limit + 1, MAX_PAGE_MESSAGES);
  let units = 0;
  let reads = 0;
  while (reads < MAX_READS && units < MAX_PAGE_UNITS && next <= room.messages && found.length <= limit) {
    const { messages, more } = await call.history(room, next + size, size);
    // A server drops the oldest messages of a page that has too many bytes. Those are needed first here, so retry with a smaller page.
    if (more && size > 1 && (messages[0]?.index ?? 0) > next) {
      size = Math.min(messages.length, Math.floor(size / 2));
      continue;
    }
    found.push(...messages.filter((one) => one.index >= next && !one.threadOnly && isShown(one)));
    units = found.reduce((sum, { text }) => sum + text.length, 0);
    next += size;
    size = Math.min(4 * size, MAX_PAGE_MESSAGES);
    reads += 1;
  }
  const cursor = found[limit]?.index ?? (next > room.messages ? 0 : next);
  return messagePage(call, room, found.slice(0, limit).reverse(), cursor);
}

async function replies(call: Call) {
  const room = await call.channel();
  const named = await call.message(room, call.text('ts'), 'thread_not_found');
  if (named.deleted && rootOf(named)) fail('thread_not_found', 'the message was deleted');
  if (rootOf(named)) return messagePage(call, room, [named], 0);
  const { after, before, cursor } = await rangeOf(call, room);
  const { index } = named;
  const limit = Math.min(call.count('limit') || MAX_THREAD_MESSAGES, MAX_THREAD_MESSAGES);
  const query = { type: 'thread', room: whichRoom(room), index, after: Math.max(cursor, after, index), limit } as const;
  const { messages, moreAfter } = orThrow(await call.caller.session.sendQuery(query));
  const last = messages.at(-1)?.index ?? 0;
  const shown = messages.filter((one) => (one.index === index ? cursor === 0 : one.index < before && isShown(one)));
  return messagePage(call, room, shown, moreAfter && last + 1 < before ? last : 0);
}

/** Posts each file as a message, the first with the comment. */
async function completeUpload(call: Call) {
  const files = listOf(call.json('files', 'invalid_arguments')).map(
    (one) => parseFileId(stringOf(fieldsOf(one).id)) ?? fail('file_not_found', 'no upload has this ID'),
  );
  const channel = call.text('channel_id') || call.text('channels');
  if (files.length === 0 || !/^[^,]+$/.test(channel))
    fail('invalid_arguments', 'give files and channel_id; a file in no channel, or in several, is not supported');
  const room = await call.room(channel);
  const root = await threadOf(call, room);
  const comment = await call.content('initial_comment');
  const shared: object[] = [];
  for (const { id, name } of files) {
    const text = shared.length === 0 ? comment : '';
    const { file } = await call.post({
      type: 'share',
      room: whichRoom(room),
      file: id,
      name,
      text,
      target: root?.index,
    });
    shared.push(fileObject(file ?? { id, name }, call.url));
  }
  return { files: shared };
}
