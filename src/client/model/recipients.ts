/**
 * A conversation has no ID before its first message, and its nicks may change hands while the user writes or is offline. So the
 * model notes who had them when it was opened, and the servers refuse a post that would reach somebody else (ADR 66). Pure.
 */

import { fold, isConversation, nicksIn } from '../../chat/names';
import { queryOf } from '../../chat/queries';
import type { ClientEvent } from '../session/events';
import { noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import type { ChatModel } from './model';
import { findRoom, replaceRoom, roomsOf } from './rooms';

/** Finds the people of a new conversation among the loaded members, and asks the server for the others. */
export function identifyRecipients(model: ChatModel, name = model.current.name): Updated {
  const room = isConversation(name) ? findRoom(model, name) : undefined;
  if (!room || room.id > 0 || room.recipients) return noEffects(model);
  const members = roomsOf(model).flatMap(({ people }) => people);
  const nicks = nicksIn(name).map(fold);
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

/** The refusal of the post or upload with this ID has warned the user, so their next one goes to whoever has the nicks now. */
export function forgetRecipients(model: ChatModel, id: string | undefined): ChatModel {
  const room = roomsOf(model).find(({ echoes }) => echoes.some((echo) => echo.id === id)) ?? model.current;
  return room.recipients ? replaceRoom(model, room, { ...room, recipients: undefined }) : model;
}
