/** Extracts what the terminal and the web app would display from a client model. No other file of this test reads the model's contents. */

import type { MessageEvent } from '../../../src/client/session/events';
import { shownText } from '../../../src/client/text/events';
import { guestMark, type Named, namedLabel, nameOf, whoOf } from '../../../src/client/text/names';
import { badgesFor } from '../../../src/client/text/relevance';
import { countsOf } from '../../../src/ui/attention';
import { answeredBy, pinnedMessages } from '../../../src/ui/message-changes';
import { isHidden, messagesIn } from '../../../src/ui/messages';
import type { ChatModel } from '../../../src/ui/model';
import type { RoomModel } from '../../../src/ui/room-model';
import { foundItems } from '../../../src/ui/search';
import { roomsBySection } from '../../../src/ui/settings';

/** Clients load different amounts of history, so only a screenful is compared. */
const SCREEN_MESSAGES = 30;

/**
 * The rooms to compare between a long-open client and a new one. It leaves out those that only the long-open client shows, by design: a
 * room from which the user was kicked, and a closed conversation or a deleted room that is still on screen.
 */
export function listedRooms(model: ChatModel): readonly RoomModel[] {
  const rooms = roomsBySection(model).filter((room) => !(room.isPlaceholder && room === model.current));
  return rooms.filter(({ name, isKicked, row }) => name && !isKicked && !row?.closed);
}

export function shownOfChat(model: ChatModel) {
  const rooms = listedRooms(model);
  const byRoom = (show: (room: RoomModel) => unknown) => Object.fromEntries(rooms.map((one) => [one.name, show(one)]));
  return {
    'own name': model.nick,
    'chat name': model.branding?.name ?? '',
    settings: model.settings,
    sidebar: rooms.map(({ name }) => namedLabel(model.profiles, name)),
    unread: byRoom(countsOf),
    topics: byRoom(({ topic }) => topic),
    'room options': byRoom(({ isPrivate, level, row }) => [
      isPrivate,
      level,
      row?.repliesOnly === true,
      row?.archived === true,
    ]),
  };
}

function shownCard({ profiles }: ChatModel, message: MessageEvent) {
  return [namedLabel(profiles, message.room), message.index, nameOf(profiles, message), shownText(message)];
}

/** The search results on screen, limited to the log positions `hits`, because results that are already shown do not gain newer messages. */
export function shownOfSearch(model: ChatModel, hits: readonly number[]) {
  const found = foundItems(model).filter(({ position }) => hits.includes(position));
  return Object.fromEntries(found.map((one) => [one.position, shownCard(model, one)]));
}

export function shownOfInbox(model: ChatModel) {
  return { inbox: model.inbox?.map(({ message, ...item }) => [item, message && shownCard(model, message)]) };
}

export function shownOfRoom(model: ChatModel) {
  const { current, thread, profiles, settings, person } = model;
  const drawn = (who: Named) => nameOf(profiles, who) + guestMark(profiles, who);
  const onScreen = ({ entries }: RoomModel) =>
    messagesIn(entries)
      .filter((one) => !isHidden(one, { ignored: settings.ignored, joins: 'on', person }))
      .slice(-SCREEN_MESSAGES);
  const messages = [
    ...onScreen(current).map((one) => [`#${one.index}`, one] as const),
    ...(thread ? onScreen(thread) : []).map((one) => [`#${one.index} in the thread`, one] as const),
  ];
  const byMessage = (show: (message: MessageEvent) => unknown) =>
    Object.fromEntries(messages.map(([label, one]) => [label, show(one)]));
  return {
    members: { ...current.people.map((one) => ({ ...one, drawn: drawn(whoOf(one)) })) },
    messages: byMessage((one) => [shownText(one), one.edited === true]),
    authors: byMessage(drawn),
    'states of urgent messages': byMessage((one) => one.urgency),
    'cards and alerts': byMessage((one) => [one.cards, one.alert]),
    'open alerts': model.openAlerts,
    'reactions and pins': byMessage((one) => badgesFor(one, settings.ignored, person).filter((b) => !b.opensThread)),
    'thread summaries': byMessage(({ thread }) => thread && [thread.count, thread.lastTime]),
    'thread participants': byMessage(({ thread }) => thread?.repliers.map(drawn)),
    quotes: onScreen(current)
      .flatMap((one) => answeredBy(current, one) ?? [])
      .map((one) => shownText(one)),
    pins: pinnedMessages(model).map((one) => shownCard(model, one)),
    following: thread && onScreen(thread).length > 0 ? thread.isFollowed : undefined,
  };
}
