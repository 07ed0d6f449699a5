/** Translates our events to those of Slack's Events API. */

import type { MessageEvent, RoomEvent } from '../../client/session/events';
import { channelId, channelType, type RoomRow, TEAM_ID, tsOf, userId } from './ids';
import type { Lookup } from './lookup';
import { emojiName } from './mrkdwn';

export type LoggedEvent = MessageEvent | RoomEvent;

/**
 * Converts a chat event to Slack events. Notices, and the messages, edits and reactions of bots, yield none: Slack's Bolt framework replies
 * to other bots, so two bots would answer each other forever. Webhooks cannot reply, so their messages are delivered.
 * @returns at most two events
 * @throws HttpError
 */
export async function slackEventsOf(event: LoggedEvent, room: RoomRow, lookup: Lookup): Promise<readonly object[]> {
  const channel = channelId(room);
  const channel_type = channelType(room);
  const user = userId(event.author);
  const author = async () => (await lookup.rows('users', { person: event.author ?? 0 }))?.[0];
  if (event.type === 'message') {
    if (event.notice || event.deleted || event.author === lookup.self) return [];
    if (event.bot && !(await author())?.webhook) return [];
    const sender = event.bot && { subtype: 'bot_message', username: event.nick };
    const message = {
      ...(await lookup.toSlackMessage(room, event)),
      ...sender,
      channel,
      channel_type,
      event_ts: tsOf(event),
    };
    const isMention = channel_type !== 'im' && event.mentions?.some(({ person }) => person === lookup.self);
    return isMention ? [message, { ...message, type: 'app_mention', subtype: undefined }] : [message];
  }
  // Events committed in the same consensus round have the same time, so append the log position to make each timestamp unique.
  const event_ts = (event.time / 1000).toFixed(3) + String(event.position % 1000).padStart(3, '0');
  if (event.event === 'join' || event.event === 'leave') {
    const type = event.event === 'join' ? 'member_joined_channel' : 'member_left_channel';
    return [{ type, user, channel, channel_type: room.private ? 'G' : 'C', team: TEAM_ID, event_ts }];
  }
  if (event.event !== 'reaction' && event.event !== 'edit' && event.event !== 'delete') return [];
  if (event.author === lookup.self || (await author())?.bot) return [];
  const target = await lookup.messageAt(room, event.target);
  if (!target) return [];
  if (event.event === 'reaction') {
    const type = event.on ? 'reaction_added' : 'reaction_removed';
    const item = { type: 'message', channel, ts: tsOf(target) };
    return [{ type, user, reaction: emojiName(event.emoji), item, item_user: userId(target.author), event_ts }];
  }
  const message = await lookup.toSlackMessage(room, target);
  // The previous text is empty, because the servers erase it when a message is edited or deleted.
  const previous_message = { ...message, subtype: undefined, text: '' };
  const change = { type: 'message', hidden: true, channel, channel_type, ts: event_ts, event_ts, previous_message };
  if (event.event === 'delete') return [{ ...change, subtype: 'message_deleted', deleted_ts: message.ts }];
  return target.deleted || target.notice ? [] : [{ ...change, subtype: 'message_changed', message }];
}

/**
 * Wraps an event for Socket Mode.
 * @param id the envelope's ID, which is the same if the event is sent again
 */
export function envelopeOf(id: number, event: object, timeMs: number, bot: number): object {
  const payload = {
    type: 'event_callback',
    team_id: TEAM_ID,
    api_app_id: userId(bot, 'A'),
    event_id: `Ev${String(id).padStart(10, '0')}`,
    event_time: Math.floor(timeMs / 1000),
    authorizations: [{ team_id: TEAM_ID, user_id: userId(bot), is_bot: true, is_enterprise_install: false }],
    event,
  };
  return { type: 'events_api', envelope_id: String(id), accepts_response_payload: false, payload };
}
