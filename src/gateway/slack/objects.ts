/**
 * Converts Synod's people, groups, rooms, files and messages to the objects of Slack's API. Pure. The parameter `url` is always the
 * address at which the bot reaches the gateway, with a final slash.
 */

import type { RowOf } from '../../chat/api/queries';
import { type Attachment, urlOfFile } from '../../chat/values/attachments';
import type { MessageEvent } from '../../client/session/events';
import { channelId, channelType, fileId, groupId, type RoomRow, TEAM_ID, tsOf, userId } from './ids';
import { emojiName, mrkdwnOf } from './mrkdwn';

export function userObject({ person, nick, name, realName, title, timeZone, admin, bot, guest }: RowOf<'users'>) {
  const real_name = realName || name || nick;
  const display_name = name || nick;
  const names = { real_name, display_name, real_name_normalized: real_name, display_name_normalized: display_name };
  const profile = { ...names, title, team: TEAM_ID, avatar_hash: '', ...(bot && { bot_id: userId(person, 'B') }) };
  const flags = { deleted: false, is_admin: admin, is_bot: bot, is_app_user: false, is_restricted: guest, updated: 0 };
  return { id: userId(person), team_id: TEAM_ID, name: nick, real_name, tz: timeZone || 'UTC', ...flags, profile };
}

/**
 * Converts a group to a Slack user group.
 * @param people the user IDs of its members
 */
export function groupObject({ id, name, members }: RowOf<'groups'>, people = members.map(({ person }) => person)) {
  const names = { name, handle: name, description: '' };
  const dates = { date_create: 0, date_update: 0, date_delete: 0 };
  const users = { users: people.map((one) => userId(one)), user_count: people.length };
  const rest = { is_usergroup: true, is_external: false, prefs: { channels: [], groups: [] } };
  return { id: groupId(id), team_id: TEAM_ID, ...names, ...dates, ...users, ...rest };
}

export function channelObject(room: RoomRow) {
  const id = channelId(room);
  const type = channelType(room);
  const name = type === 'mpim' ? `mpdm-${id}` : room.name;
  return {
    id,
    ...(type === 'im' ? { user: userId(room.people[0]) } : { name, name_normalized: name }),
    created: 0,
    is_channel: room.people.length === 0,
    is_group: type === 'group',
    is_im: type === 'im',
    is_mpim: type === 'mpim',
    is_private: room.private,
    is_archived: room.archived,
    is_member: true,
    is_shared: false,
    is_ext_shared: false,
    is_org_shared: false,
    num_members: room.members,
    topic: { value: mrkdwnOf({ text: room.topic }), creator: '', last_set: 0 },
    purpose: { value: '', creator: '', last_set: 0 },
  };
}

export function fileObject(file: Pick<Attachment, 'id' | 'name'> & Partial<Attachment>, url: string) {
  const { name, type, bytes } = file;
  const link = urlOfFile(url, file);
  const filetype = /\.(\w+)$/.exec(name)?.[1]?.toLowerCase() ?? 'binary';
  const links = { url_private: link, url_private_download: link, permalink: link };
  return { id: fileId(file), name, title: name, mimetype: type, filetype, size: bytes, ...links };
}

/**
 * Converts a message to Slack's format.
 * @param root the first message of the thread, if `message` is a reply
 */
export function messageObject(message: MessageEvent, root: MessageEvent | undefined, url: string) {
  const { author, file, thread, reactions = [] } = message;
  return {
    type: 'message',
    subtype: subtypeOf(message),
    ts: tsOf(message),
    user: userId(author),
    team: TEAM_ID,
    text: message.text === file?.name ? '' : mrkdwnOf(message),
    ...(message.bot && { bot_id: userId(author, 'B'), app_id: userId(author, 'A') }),
    ...(message.edited && { edited: { user: userId(author) } }),
    ...(file && { files: [fileObject(file, url)] }),
    ...(thread && {
      thread_ts: tsOf(message),
      reply_count: thread.count,
      latest_reply: tsOf({ ...message, time: thread.lastTime, index: thread.lastIndex }),
    }),
    ...(root && { thread_ts: tsOf(root), parent_user_id: userId(root.author) }),
    ...(reactions.length > 0 && {
      reactions: reactions.map(({ emoji, by }) => ({
        name: emojiName(emoji),
        count: by.length,
        users: by.map((one) => userId(one.author)),
      })),
    }),
  };
}

function subtypeOf({ deleted, file, action, target, threadOnly }: MessageEvent): string | undefined {
  if (deleted) return 'tombstone';
  if (file) return 'file_share';
  if (target && !threadOnly) return 'thread_broadcast';
  return action && 'me_message';
}
