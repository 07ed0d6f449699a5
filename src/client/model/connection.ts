/** The state of the connection, and what is asked when it is back. Pure. */

import { isConversation } from '../../chat/names';
import type { DiscontinuityEvent, StatusEvent } from '../session/events';
import { missingText } from '../text/events';
import { ASK_LEVELS } from './attention';
import { andThen, noEffects, type Updated } from './effects';
import { fetchLastMessages } from './fetch-messages';
import { askAbout } from './joining';
import type { ChatModel } from './model';
import { askMarkers } from './read-markers';
import { isJoined } from './room';
import { errorNotice, roomsOf } from './rooms';

export interface Connection {
  readonly link: StatusEvent;
  /** Since when the connection is in trouble, milliseconds since the epoch; undefined if it is not. */
  readonly troubleSince: number | undefined;
  /** The attempt to connect for the first time. Until it is overdue, the missing connection is no alarm. */
  readonly connecting: FirstConnection | undefined;
  /** When the client looks for the cluster again, milliseconds since the epoch; undefined if that is not planned. */
  readonly nextTry: number | undefined;
  /** Lines that were not delivered; undefined if none were noticed. */
  readonly alarm: DiscontinuityEvent | undefined;
  /** Whether the person has dismissed the alarm. */
  readonly alarmHidden: boolean;
}

interface FirstConnection {
  /** What is happening, in words. */
  readonly what: string;
  /** From when on the connection is overdue, milliseconds since the epoch. */
  readonly until: number;
}

/** How long the first connection may take before an alarm is shown, milliseconds. */
const CONNECT_MS = 5000;
/** The same limit if the cluster starts together with the chat, on a slow machine. */
const START_MS = 30_000;

export function firstConnection(time: number, startsCluster = false): Connection {
  return {
    link: { type: 'status', state: 'connecting', server: 0, reason: 'looking for the cluster' },
    troubleSince: time,
    connecting: startsCluster
      ? { what: 'starting the cluster', until: time + START_MS }
      : { what: 'connecting', until: time + CONNECT_MS },
    nextTry: undefined,
    alarm: undefined,
    alarmHidden: false,
  };
}

export function onStatus(model: ChatModel, link: StatusEvent): Updated {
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
  return model.connecting ? andThen(asked, fetchLastMessages) : asked;
}

/** People may have come and gone while there was no server, and levels may have changed. No event tells that. */
function askAboutRooms(model: ChatModel): Updated {
  const own = roomsOf(model).filter((room) => isJoined(room) && !isConversation(room.name));
  return { model, effects: [ASK_LEVELS, ...own.flatMap(({ name }) => askAbout(name))] };
}

/** Shows that lines are missing. */
export function onAlarm(model: ChatModel, alarm: DiscontinuityEvent): ChatModel {
  return errorNotice({ ...model, alarm, alarmHidden: false }, `error: ${missingText(alarm)}`);
}
