/**
 * A conversation has no ID before its first message, and a draft is saved by name. The nicks may change hands before it is sent. So
 * the model notes who has them, and the servers refuse a post that would reach somebody else (ADR 66). Pure.
 */

import { queryOf } from '../chat/api/queries';
import { MAX_IN_CONVERSATION } from '../chat/values/limits';
import { fold, isConversation, nicksIn } from '../chat/values/names';
import type { ClientEvent, ErrorEvent } from '../client/session/events';
import { noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import type { ChatModel } from './model';
import { findRoom, replaceRoom, requestedRoom, roomsOf } from './rooms';

/** Finds the people of a conversation that is new or has a draft among the loaded members, and asks the server for the others. */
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

/** The refusal of a post or upload has warned the user, so their next one goes to whoever has the nicks now. */
export function forgetRecipients(model: ChatModel, { id, uploadedTo }: ErrorEvent): ChatModel {
  const postedIn = [...roomsOf(model), model.thread].find((one) => one?.echoes.some((echo) => echo.id === id));
  const room = requestedRoom(model, uploadedTo ?? postedIn?.name ?? '');
  return room?.recipients ? replaceRoom(model, room, { ...room, recipients: room.recipients.map(() => 0) }) : model;
}
