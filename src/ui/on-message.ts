/** Applies an incoming message or room event to the model. For speed, its room is looked up and replaced only once. Pure. */

import { isPaused } from '../chat/features/settings/quiet-hours';
import { isConversation, roomLabel } from '../chat/values/names';
import type { Level } from '../chat/values/notification-levels';
import { rootOf } from '../chat/values/replies';
import type { MessageEvent, RoomEvent } from '../client/session/events';
import { afterLater } from '../client/session/log-events';
import { nameOf, withMentionNames } from '../client/text/names';
import { ignoresAllIn, isIgnored, isOfOthers, isPagedBy, NOTIFY_PAUSE_MS, notifies } from '../client/text/relevance';
import { sanitizeLine } from '../client/text/sanitize';
import { counted } from '../lib/format';
import { countsOf, onTyping } from './attention';
import { loseRoom } from './drafts';
import { andThen, noEffects, type Updated } from './effects';
import { onStep } from './escalations';
import { fetchNewGap } from './fetch-messages';
import { onEntered, onLeft, onReturned, showJoined } from './joining';
import { changeMessages } from './message-changes';
import { messageAt } from './messages';
import type { ChatModel } from './model';
import { afterMessage, afterRoomEvent, type RoomViewer } from './room';
import type { RoomModel } from './room-model';
import {
  closeRoom,
  followNick,
  hint,
  inDisplayOrder,
  isAttended,
  nameRoom,
  notice,
  replaceRoom,
  roomOf,
  roomsOf,
  roomToOpen,
  viewerOf,
} from './rooms';
import { isIdle, MAX_CONVERSATIONS, querySidebar, recountOnServer } from './sidebar';
import { hasUnread } from './unread';

/** The longest notification, in characters. It is only a hint, not the whole message. */
const MAX_NOTIFICATION_CHARS = 120;

/**
 * Learns a new conversation's ID from the user's first post in it. The post is matched by its local echo, because it
 * arrives under another conversation name if a nick has changed.
 */
export function identifyByEcho(model: ChatModel, { session, position, roomId }: MessageEvent): ChatModel {
  if (session !== model.session) return model;
  const opened = roomsOf(model).find(({ id, echoes }) => id === 0 && echoes.some((echo) => echo.position === position));
  return opened ? nameRoom(model, { room: opened.name, roomId }) : model;
}

export function onMessage(before: ChatModel, event: MessageEvent): Updated {
  const model = { ...before, position: Math.max(before.position, event.position) };
  const room = roomOf(model, event);
  if (room) return addMessage(model, room, event);
  const isDirect = isConversation(event.room);
  // Somebody who is ignored cannot start a conversation.
  if (isDirect && isIgnored(model.settings.ignored, event)) return noEffects(model);
  // Do not open a conversation with only ignored people because the user wrote in it on another device.
  const isUnwanted = isDirect && ignoresAllIn(model.settings.ignored, event.room);
  if (isUnwanted && event.session !== model.session) return noEffects(model);
  const open = isDirect ? closeIdleConversation(model) : model;
  return addMessage(open, roomToOpen(open, event.room, event.roomId), event);
}

function addMessage(before: ChatModel, room: RoomModel, event: MessageEvent): Updated {
  const viewer = viewerOf(before, room);
  const { model: longer, effects: gap } = fetchNewGap(afterMessage(room, event, viewer));
  const effects = [...gap, ...recountOnServer(room, event)];
  const stopped = before.typists.length > 0 ? onTyping(before, { ...event, on: false }) : before;
  const isDirect = isConversation(room.name);
  const stored = replaceRoom(
    stopped,
    room,
    isDirect ? { ...longer, latest: Math.max(room.latest, event.position) } : longer,
  );
  const isInPlace = !isDirect || [...stored.rooms].find(([, { name }]) => isConversation(name))?.[0] === room.key;
  const changed = isInPlace ? stored : inDisplayOrder(stored);
  const isOwnInvitation = event.invitation !== undefined && event.session === before.session;
  const model = isOwnInvitation
    ? notice(changed, `you invited ${event.room.slice(1)} to #${event.invitation}`)
    : changed;
  // Do not notify for an urgent message yet. Its first escalation step shows whether it pages the user instead.
  return event.urgent ? { model, effects } : notify({ model, effects }, event, viewer, room.level);
}

/**
 * Enforces the limit on open conversations. Closes the oldest one that is not shown and has nothing unsent, preferably one
 * without unread messages. If it had unread messages, a notice says which conversation was closed.
 */
function closeIdleConversation(model: ChatModel): ChatModel {
  const all = roomsOf(model).filter((room) => isConversation(room.name));
  const idle = all.filter((room) => isIdle(model, room)).reverse();
  const oldest = idle.find((room) => !hasUnread(room)) ?? idle[0];
  if (all.length < MAX_CONVERSATIONS || !oldest) return model;
  const { name } = oldest;
  const { unread } = countsOf(oldest);
  const without = closeRoom(model, name);
  if (unread === 0) return without;
  const many = counted(unread, 'unread message');
  const partner = name.slice(1);
  return notice(
    without,
    `too many direct messages are open: closed ${name} with ${many}${hint(model, `; /msg ${partner} opens it again`)}`,
  );
}

function seesArrive(model: ChatModel, event: MessageEvent, { seesEnd }: RoomViewer): boolean {
  const { thread, isThreadCovered } = model;
  const isInThread = thread && thread.root === rootOf(event) && thread.id === event.roomId;
  return (isInThread && isAttended(model) && !isThreadCovered && !thread.scrolled) || (seesEnd && !event.threadOnly);
}

/** Adds a notification for a message, unless it is not needed, for example because the user sees the message arrive. */
function notify(updated: Updated, event: MessageEvent, viewer: RoomViewer, level: Level): Updated {
  const { model, effects } = updated;
  const { preferences, notifiedAt, time } = model;
  const how = preferences.notify;
  if (how === 'off' || event.earlier || event.deleted || seesArrive(model, event, viewer)) return updated;
  if (!isOfOthers(viewer, event) || !notifies(event, level)) return updated;
  // Compare the absolute time difference, because this machine's clock may have been set back.
  if (Math.abs(time - notifiedAt) < NOTIFY_PAUSE_MS || isPaused(model.settings, time)) return updated;
  const short = (text: string) =>
    [...sanitizeLine(text.slice(0, 4 * MAX_NOTIFICATION_CHARS))].slice(0, MAX_NOTIFICATION_CHARS).join('');
  const title = isConversation(event.room) ? 'synod' : `synod #${short(event.room)}`;
  const text = short(`${nameOf(model.profiles, event)}: ${withMentionNames(model.profiles, event).text}`);
  return { model: { ...model, notifiedAt: time }, effects: [...effects, { type: 'notify', how, title, text }] };
}

/**
 * Handles an event that changes a message: confirms the user's own deletion, processes an escalation step, or notifies
 * the user of an edit that newly mentions them.
 * @param before the model without the change
 */
export function onMessageChanged(before: ChatModel, model: ChatModel, event: RoomEvent): Updated {
  const room = roomOf(before, event);
  const effects = recountOnServer(room, event);
  if (event.event === 'delete' && event.session === model.session)
    return { model: notice(model, 'Message deleted'), effects };
  if (event.event === 'urgency') {
    if (isPagedBy(event, model.person)) return noEffects(onStep(model, event));
    const posted = room && messageAt(room, event.target);
    if (!room || !posted?.urgent || posted.urgency) return noEffects(model);
    return notify(noEffects(model), posted, viewerOf(before, room), room.level);
  }
  const message = room && event.event === 'edit' && event.notifies && messageAt(room, event.target);
  if (!message || message.notifies) return { model, effects };
  const { earlier, ...edited } = afterLater(message, event);
  return notify({ model, effects }, edited, viewerOf(before, room), room.level);
}

/** Applies a room event. The user may have caused it themselves, here or on another device. */
export function onRoomEvent(before: ChatModel, event: RoomEvent): Updated {
  if (event.room === '') return noEffects(event.event === 'nick' ? { ...before, nick: event.text } : before);
  if (event.again) {
    // The room given at startup was opened under the typed name, which has turned out to be a former name.
    const named = event.former ? nameRoom(nameRoom(before, { ...event, room: event.former }), event) : before;
    return noEffects(showJoined(named, event) ?? named);
  }
  const isOwnAction = event.author === before.person;
  if (isOwnAction && event.event === 'leave') return noEffects(onLeft(before, event));
  if (event.event === 'room-deleted') {
    // Keep a placeholder on screen unless this session deleted the room, because the user may be about to write in it.
    const lost = loseRoom(before, event.room, event.session !== before.session);
    return noEffects(notice(lost, `${event.nick} deleted ${roomLabel(event.room)}`));
  }
  const isDirect = isConversation(event.room);
  // An event such as a nick change must not open a direct conversation.
  const room = roomOf(before, event) ?? (isDirect ? undefined : roomToOpen(before, event.room, event.roomId));
  const model = {
    ...(room ? replaceRoom(before, room, afterRoomEvent(room, event, viewerOf(before, room))) : before),
    nick: isOwnAction && event.event === 'nick' ? event.text : before.nick,
    position: Math.max(before.position, event.position),
  };
  if (event.event === 'renamed' || (event.event === 'nick' && isDirect)) {
    const name = isDirect ? event.room : event.text;
    const moved = changeMessages(model, { place: event, apply: (message) => ({ ...message, room: name }) });
    return noEffects(nameRoom(moved, { ...event, room: name }));
  }
  if (event.event === 'nick') return noEffects(followNick(model, event));
  if (!isOwnAction || event.event !== 'join') return noEffects(model);
  const effects = [querySidebar(event.room)];
  if (room?.wasEntered) return { model, effects };
  const entered = { model: onEntered(model, event), effects };
  const isBack = room?.isKicked || model.leftRooms.includes(event.roomId ?? 0);
  return isBack ? andThen(entered, (next) => onReturned(next, event)) : entered;
}
