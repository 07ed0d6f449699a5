/**
 * Prevents a direct message from going to the wrong person after a change of nicks (ADR 66). A conversation has no ID
 * before its first message, and drafts are saved by name, so a nick may belong to somebody else by the time the message
 * is sent. The model therefore records the numeric IDs of the intended recipients, and the servers refuse a post that
 * would reach anybody else. Pure.
 */

import { queryOf } from '../chat/api/queries';
import { MAX_IN_CONVERSATION } from '../chat/values/limits';
import { fold, isConversation, nicksIn } from '../chat/values/names';
import type { ClientEvent, ErrorEvent } from '../client/session/events';
import { noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import type { ChatModel } from './model';
import { findRoom, replaceRoom, requestedRoom, roomsOf } from './rooms';

/**
 * Records the numeric IDs of the people in a conversation that is new or has a draft. Uses the loaded member lists, and
 * queries the server for the rest.
 */
export function identifyRecipients(model: ChatModel, name = model.current.name): Updated {
  const room = isConversation(name) ? findRoom(model, name) : undefined;
  if (!room || room.recipients || room.lostName || (room.id > 0 && room.draft === '')) return noEffects(model);
  const members = roomsOf(model).flatMap(({ people }) => people);
  const nicks = nicksIn(name).slice(0, MAX_IN_CONVERSATION).map(fold);
  const recipients = nicks.map((nick) => members.find((one) => fold(one.name) === nick)?.person ?? 0);
  const effects = nicks.flatMap((nick, at) =>
    recipients[at] ? [] : queryFor({ type: 'recipient', key: room.key, at }, queryOf('profile', { nick })),
  );
  return { model: replaceRoom(model, room, { ...room, recipients }), effects };
}

export function onRecipient(model: ChatModel, { key, at }: PurposeOf<'recipient'>, event: ClientEvent): ChatModel {
  const room = findRoom(model, key);
  const found = event.type === 'answer' && event.what === 'profile' && event.rows[0];
  if (!found || room?.recipients?.[at] !== 0) return model;
  return replaceRoom(model, room, { ...room, recipients: room.recipients.with(at, found.person) });
}

/**
 * Forgets the recorded recipients after a post or upload was refused because they had changed. The user has now been
 * warned, so the next attempt goes to the current owners of the nicks.
 */
export function forgetRecipients(model: ChatModel, { id, uploadedTo }: ErrorEvent): ChatModel {
  const postedIn = [...roomsOf(model), model.thread].find((one) => one?.echoes.some((echo) => echo.id === id));
  const room = requestedRoom(model, uploadedTo ?? postedIn?.name ?? '');
  return room?.recipients ? replaceRoom(model, room, { ...room, recipients: room.recipients.map(() => 0) }) : model;
}
