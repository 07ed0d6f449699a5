/** What the session reports, and what it changes in the window: first in the room that it is about, then elsewhere. Pure. */
import { AUDIT_ROOM, fold, isConversation } from '../../chat/names';
import { counted } from '../../lib/format';
import type {
  AnswerEvent,
  ClientEvent,
  ErrorEvent,
  HistoryEvent,
  MessageEvent,
  PresenceEvent,
  RestoredEvent,
  StatusEvent,
  WelcomeEvent,
} from '../session/events';
import { isOtherLog, UNCONFIRMED } from '../session/events';
import { hasDraft } from '../terminal/input/editor';
import { onCluster, onClusterError } from '../terminal/view/overlay';
import { onAlarm } from '../terminal/view/status';
import { noticeColumns } from '../terminal/view/viewport';
import { clusterLines, whyLines } from '../text/cluster';
import { clockOf, dateOf } from '../text/dates';
import { answerLines, auditLines, foundLines, invitation, outageText, roomLabel } from '../text/events';
import { inertLine } from '../text/inert';
import { CALL_PAUSE_MS, concerns, isIgnored, isOfOthers } from '../text/relevance';
import { onAllRooms } from './completion';
import { leaveRoom, takeDraftAlong } from './drafts';
import { addEcho, failEcho, hasMessage, roomOfPost } from './echoes';
import { fetchLastLines, fetchNewGap, onFetchError, onHistory } from './fetch-lines';
import { goOnAfterJoin, onGotoError, onPlace } from './goto';
import { appendNotice, lastLogLine } from './lines';
import {
  andThen,
  ask,
  changeRoom,
  closeRoom,
  currentRoom,
  findRoom,
  joinId,
  joinRoom,
  NO_ROOM,
  noEffects,
  notice,
  readerOf,
  renameConversation,
  showRoom,
  type Updated,
  type WindowEffect,
  type WindowModel,
} from './model';
import { askMarkers, onMarkers, onMarkersError } from './read-markers';
import { afterAttendance, forgetLog, type RoomEvent, type RoomModel, roomAfter } from './room';
import { notIn } from './run-command';
import { onFoundInOne } from './search-all';

/** Anybody can start a conversation, so the number of open ones is limited. */
const MAX_CONVERSATIONS = 100;
/** The longest notification, in characters. It is only a hint, not the whole message. */
const MAX_NOTIFICATION_CHARS = 120;

/** The id of the question for a topic that the person did not ask for. The answer is not printed. */
const TOPIC_ID = 'topic';
const JOIN_REFUSALS = ['bad-room', 'invite-only', 'room-shut', 'too-many-rooms'];

export function onEvent(model: WindowModel, event: ClientEvent): Updated {
  switch (event.type) {
    case 'message':
      return andThen(onMessage(withoutNamesake(model, event), event), (next) => followPost(next, event.position));
    case 'presence':
      return onPresence(model, event);
    case 'sent':
    case 'ack':
    case 'cancelled': {
      const next = { ...model, rooms: model.rooms.map((room) => roomAfter(room, event, readerOf(model))) };
      return event.type === 'ack' ? followPost(next, event.position) : noEffects(next);
    }
    case 'history':
      if (event.room === AUDIT_ROOM) return noEffects(notice(model, auditLines(event).join('\n')));
      return andThen(onHistory(model, event), (next) => followLines(next, event));
    case 'welcome':
      return orDefaultRoom(onWelcome(model, event));
    case 'status':
      return onStatus(model, event);
    case 'restored':
      return noEffects(onRestored(model, event));
    case 'error':
      return noEffects(onError(isOtherLog(event.code) ? forgetLogs(model) : model, event));
    case 'answer':
      return noEffects(onAnswer(model, event));
    case 'markers':
      return noEffects(onMarkers(model, event));
    case 'place':
      return onPlace(model, event) ?? noEffects(model);
    case 'cluster': {
      const lines = () => clusterLines(event, noticeColumns(model));
      return noEffects(onCluster(model, event) ?? notice(model, lines().join('\n')));
    }
    case 'discontinuity':
      return noEffects(onAlarm(model, event));
    case 'seam': {
      const line = { type: 'seam', seam: event, time: model.time } as const;
      return noEffects(changeRoom(model, model.current, (room) => appendNotice(room, line, outageText(event))));
    }
    case 'found':
      return noEffects(
        onFoundInOne(model, event) ?? notice(model, foundLines(event, model.preferences.ignored).join('\n')),
      );
    case 'why':
      return noEffects(notice(model, whyLines(event).join('\n')));
    case 'invited':
      return noEffects(notice(model, invitation(event.code)));
    case 'ended':
      return noEffects(model);
  }
}

function onMessage(before: WindowModel, event: MessageEvent): Updated {
  const seen = { ...before, position: Math.max(before.position, event.position) };
  const isNewConversation = isConversation(event.room) && !findRoom(before, event.room);
  // Somebody who is ignored cannot start a conversation.
  if (isNewConversation && isIgnored(before.preferences.ignored, event.nick)) return noEffects(seen);
  const open = isNewConversation ? closeIdleConversation(seen) : seen;
  const { model, effects } = fetchNewGap(changeRoomBy(open, event.room, event), event.room);
  const notification = notificationOf(before, event);
  return {
    model: notification ? { ...model, notifiedAt: model.time } : model,
    effects: [...effects, ...(notification ? [notification] : [])],
  };
}

/** If a conversation begins, what is known under its name is about somebody who had the nick before, such as an earlier guest. */
function withoutNamesake(model: WindowModel, { room: name, index, position, earlier }: MessageEvent): WindowModel {
  if (index !== 1 || earlier || !isConversation(name)) return model;
  const unmarked = { ...model, readMarkers: model.readMarkers && new Map(model.readMarkers).set(fold(name), 0) };
  const room = findRoom(model, name);
  if (!room) return unmarked;
  const last = lastLogLine(room);
  if (!last || last.index === 0 || last.position >= position) return model;
  const text = `somebody else has the nick ${name.slice(1)} now`;
  return changeRoom(unmarked, name, (same) =>
    appendNotice(forgetLog(same), { type: 'notice', text, time: model.time }, text),
  );
}

function changeRoomBy(model: WindowModel, name: string, event: RoomEvent): WindowModel {
  const reader = readerOf(model, name);
  return changeRoom(model, name, (room) => roomAfter(room, event, reader));
}

/**
 * Makes space for a new conversation if there are too many. Closes the oldest one that is not shown and has nothing unsent, if
 * possible one without unread lines; otherwise tells the person which one was closed.
 */
function closeIdleConversation(model: WindowModel): WindowModel {
  const all = model.rooms.filter((room) => isConversation(room.name));
  const idle = all.filter((room) => room.name !== model.current && room.echoes.length === 0 && !hasDraft(room.editor));
  const oldest = idle.find(({ unread }) => unread === 0) ?? idle[0];
  if (all.length < MAX_CONVERSATIONS || !oldest) return model;
  const without = closeRoom(model, oldest.name);
  const { unread, name } = oldest;
  if (unread === 0) return without;
  const many = counted(unread, 'unread line');
  const partner = name.slice(1);
  return notice(without, `too many conversations: closed ${name} with ${many}; /query ${partner} opens it again`);
}

/** The notification for a new message that is for this person or mentions them; undefined if they see it arrive. */
function notificationOf(model: WindowModel, event: MessageEvent): WindowEffect | undefined {
  const { preferences, notifiedAt, time } = model;
  const reader = readerOf(model, event.room);
  if (preferences.notify === 'off' || event.earlier || reader.seesEnd) return undefined;
  if (!isOfOthers(reader, event) || !concerns(event, reader)) return undefined;
  // An absolute difference, because this machine's clock may have been set back.
  if (Math.abs(time - notifiedAt) < CALL_PAUSE_MS) return undefined;
  const short = (words: string) => [...inertLine(words)].slice(0, MAX_NOTIFICATION_CHARS).join('');
  const title = isConversation(event.room) ? 'synod' : `synod #${short(event.room)}`;
  return { type: 'notify', how: preferences.notify, title, text: short(`${event.nick}: ${event.text}`) };
}

/** Something happened in a room. The person may have done it themselves, here or on another device. */
function onPresence(before: WindowModel, event: PresenceEvent): Updated {
  if (event.room === '') {
    const nick = event.event === 'nick' ? event.text : before.nick;
    return noEffects({ ...before, nick, rooms: before.rooms.map((room) => afterAttendance(room, event)) });
  }
  if (event.again) return noEffects(showJoined(before, event) ?? before);
  const isOwn = event.nick === before.nick;
  if (isOwn && event.event === 'leave') return noEffects(leaveRoom(before, event.room));
  const open = isConversation(event.room) ? followNick(before, event) : before;
  const room = findRoom(open, event.room);
  // A change of nick opens no conversation.
  const changed = isConversation(event.room) && !room ? open : changeRoomBy(open, event.room, event);
  // Lines from before the join may have opened the room already, but then its list of people is still empty.
  const isEntering = isOwn && event.event === 'join' && !room?.people.length;
  const entered = isEntering ? onEntered(changed, event) : changed;
  const model = {
    ...entered,
    nick: isOwn && event.event === 'nick' ? event.text : entered.nick,
    position: Math.max(entered.position, event.position),
  };
  const questions = isOwn && event.event === 'join' ? askAbout(event.room) : [];
  const done = { model, effects: questions };
  return isEntering ? andThen(done, (next) => goOnAfterJoin(next, event.room)) : done;
}

/** A conversation is named after the other person, who may have another nick now. */
function followNick(model: WindowModel, { nick, text, room }: PresenceEvent): WindowModel {
  const isOwn = nick === model.nick || text === model.nick;
  return isOwn ? model : renameConversation(model, `@${nick}`, room);
}

/** A post to an earlier nick of somebody comes back in the conversation with their present nick. */
function followPost(model: WindowModel, position: number): Updated {
  const from = model.rooms.find(
    ({ name, echoes }) => isConversation(name) && echoes.some((echo) => echo.position === position),
  );
  const to = from && model.rooms.find(({ name, lines }) => isConversation(name) && hasMessage(lines, position));
  return noEffects(from && to ? renameConversation(model, from.name, to.name) : model);
}

/** Lines that were asked for by an earlier nick come with the present one. */
function followLines(model: WindowModel, { room, lines: [line] }: HistoryEvent): Updated {
  return noEffects(line && isConversation(line.room) ? renameConversation(model, room, line.room) : model);
}

function onEntered(model: WindowModel, event: PresenceEvent): WindowModel {
  const { room } = event;
  return showJoined(model, event) ?? notice(model, `you joined ${roomLabel(room)}: /room ${room} shows it`);
}

/**
 * Shows a room that was joined here. If the person is typing or went elsewhere, it is not shown, because they would post their
 * next line there.
 */
function showJoined(model: WindowModel, { room: name, session }: PresenceEvent): WindowModel | undefined {
  const { current, joinedFrom } = model;
  const isThere = current === NO_ROOM || current === findRoom(model, name)?.name;
  const isAsked = session === model.session && !model.otherRooms.includes(fold(name));
  const isWanted = isAsked && joinedFrom === current && !hasDraft(currentRoom(model).editor);
  return isThere || isWanted ? takeDraftAlong(showRoom({ ...model, joinedFrom: name }, name), name) : undefined;
}

/** Asks who is in a room, and for its topic. */
function askAbout(name: string): readonly WindowEffect[] {
  return [ask({ type: 'query', what: 'names', name }), ask({ type: 'query', what: 'rooms', name }, TOPIC_ID)];
}

function onWelcome(model: WindowModel, { nick, session, position, rooms }: WelcomeEvent): WindowModel {
  const told = nick === model.nick ? model : notice(model, `your nick here is ${nick}`);
  const next = { ...told, nick, session, position: Math.max(model.position, position) };
  const wanted = rooms.filter((name) => !isConversation(name) || !isIgnored(model.preferences.ignored, name.slice(1)));
  const opened = wanted.reduce(openOwnRoom, next);
  return model.session === '' ? inOrder(withoutWrongRooms(opened, rooms), rooms) : opened;
}

/** Closes the rooms to which the person switched and in which they are not. If they have said something there, its error says so. */
function withoutWrongRooms(model: WindowModel, joined: readonly string[]): WindowModel {
  const own = new Set(joined.map(fold));
  const wrong = model.assumedRooms.filter((name) => !own.has(fold(name)) && findRoom(model, name)?.echoes.length === 0);
  const kept = wrong.reduce((next, name) => notice(closeRoom(next, name), notIn(name)), model);
  return { ...kept, assumedRooms: [] };
}

/** Shows the first room of somebody who asked for none. Whoever is in no room joins the usual one. */
function orDefaultRoom(model: WindowModel): Updated {
  const { defaultRoom: room, rooms } = model;
  if (room === undefined) return noEffects(model);
  const next = { ...model, defaultRoom: undefined };
  const first = rooms.find(({ name, readThrough }) => !isConversation(name) && readThrough !== undefined);
  if (!first) return { model: next, effects: [joinRoom(room)] };
  const usual = findRoom(model, room);
  if (!usual || usual.readThrough !== undefined) return noEffects(next);
  const shown = model.current === usual.name ? showRoom(next, first.name) : next;
  return noEffects(hasDraft(usual.editor) ? shown : closeRoom(shown, room));
}

/** Every window has the rooms in the order in which the person joined them, then the conversations: the numbers stay the same. */
function inOrder(model: WindowModel, joined: readonly string[]): WindowModel {
  const own = joined.flatMap((name) => findRoom(model, name) ?? []);
  const all = [...own, ...model.rooms.filter((room) => !own.includes(room))];
  const isRoom = ({ name }: RoomModel) => !isConversation(name);
  return { ...model, rooms: [...all.filter(isRoom), ...all.filter((room) => !isRoom(room))] };
}

/** Opens a room that the person is in. Until the servers say how far they have read there, they have read nothing. */
function openOwnRoom(model: WindowModel, name: string): WindowModel {
  return changeRoom(model, name, (room) => ({ ...room, name, readThrough: room.readThrough ?? 0 }));
}

function onStatus(model: WindowModel, link: StatusEvent): Updated {
  const isOnline = link.state === 'online';
  const next = {
    ...model,
    link,
    troubleSince: isOnline ? undefined : (model.troubleSince ?? model.time),
    connecting: isOnline ? undefined : model.connecting,
    nextTry: undefined,
  };
  if (!isOnline || model.link.state === 'online') return noEffects(next);
  const asked = andThen(askMarkers(next), askAboutRooms);
  return model.connecting ? andThen(asked, fetchLastLines) : asked;
}

/** People may have come and gone while there was no server, and no event tells that. */
function askAboutRooms(model: WindowModel): Updated {
  const own = model.rooms.filter(({ name, readThrough }) => readThrough !== undefined && !isConversation(name));
  return { model, effects: own.flatMap(({ name }) => askAbout(name)) };
}

/** Shows the unconfirmed posts of an earlier window. They are sent before everything that is posted now. */
function onRestored(model: WindowModel, { posts }: RestoredEvent): WindowModel {
  const next = posts.reduce((changed, { id, command, sent }) => {
    const state = sent ? 'sent' : 'queued';
    return changeRoom(changed, roomOfPost(command), (room) => addEcho(room, id, model.nick, command, state));
  }, model);
  const what = counted(posts.length, 'unconfirmed post');
  return notice(next, `sending ${what} from last time`);
}

/** To be called when the cluster has another log, begun anew or restored from a backup. */
function forgetLogs(model: WindowModel): WindowModel {
  return {
    ...model,
    rooms: model.rooms.map(forgetLog),
    position: 0,
    readMarkers: undefined,
    areMarkersAsked: false,
    alarm: undefined,
    alarmHidden: false,
    allRooms: [],
    destination: undefined,
    search: undefined,
  };
}

/** Shows an error. If it is about a question or a post of this window, the code that asked or posted handles it. */
function onError(model: WindowModel, event: ErrorEvent): WindowModel {
  const { id = '', code, message } = event;
  const { leaving } = model;
  // Somebody has removed the person from the room, so only this window still has it.
  if (code === 'not-in-room' && id !== '' && id === leaving?.id) return leaveRoom(model, leaving.room);
  // The first room is shown before it is joined. It stays if the person has said something there, so that they see it fail.
  const refused =
    JOIN_REFUSALS.includes(code) && model.rooms.find(({ name, echoes }) => id === joinId(name) && echoes.length === 0);
  if (refused) return notice(leaveRoom(model, refused.name), `error: ${message}`);
  const asked = onFetchError(model, event) ?? onGotoError(model, id, message) ?? onFoundInOne(model, { id });
  if (asked) return asked;
  const request = model.retainRequest;
  if (code === 'deletes-lines' && request?.id === id) {
    const told = { ...model, retainRequest: { ...request, isTold: true } };
    return notice(told, `${message}. Nothing was changed: enter ${request.typed} again to confirm`);
  }
  const failed = onPostError(model, id, code === UNCONFIRMED ? message : `not posted: ${message}`);
  return failed ?? notice(onClusterError(model, id) ?? onMarkersError(model, id) ?? model, `error: ${message}`);
}

/** Keeps a refused post on the screen as a failed line. @returns undefined if the error is not about a post */
function onPostError(model: WindowModel, id: string, reason: string): WindowModel | undefined {
  for (const { name, echoes } of id === '' ? [] : model.rooms) {
    const echo = echoes.find((each) => each.id === id);
    if (!echo) continue;
    const next = changeRoom(model, name, (room) => failEcho(room, echo, reason, model.time));
    // The person does not see the failed line in another room.
    return name === model.current ? next : notice(next, `in ${roomLabel(name)}, ${reason}: ${echo.text}`);
  }
  return undefined;
}

/** Answers about open rooms update their topic and people. They are printed only if the person asked. */
function onAnswer(model: WindowModel, event: AnswerEvent): WindowModel {
  const completed = onAllRooms(model, event);
  if (completed) return completed;
  const text = answerLines(event).join('\n');
  const isTopic = event.what === 'rooms' && event.name !== '';
  const room = isTopic || event.what === 'names' ? findRoom(model, event.name) : undefined;
  const next = room ? changeRoomBy(model, room.name, event) : model;
  if (isTopic) return event.id === TOPIC_ID ? next : notice(next, text + topicSetter(model, event));
  return !room || room.namesAsked ? notice(next, text) : next;
}

/** Who set the topic, and when, if that line is loaded. */
function topicSetter(model: WindowModel, { name, rows }: AnswerEvent): string {
  const topic = rows[0]?.text ?? '';
  const set = [...(findRoom(model, name)?.lines ?? [])].findLast((line) => {
    return line.type === 'presence' && line.event === 'topic' && line.text === topic;
  });
  return set?.type === 'presence' ? `, set by ${set.nick} on ${dateOf(set.time)} at ${clockOf(set.time)}` : '';
}
