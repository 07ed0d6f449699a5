/**
 * "Save for later" and reminders: a person keeps a message in their inbox, either at once or from a chosen time (ADR
 * 68). A reminder fires in a sweep, which is an entry of the log, so it fires exactly once, whichever server is the
 * leader.
 */

import { count, flag, nameOrId, type Of, record, text, withDefault } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { aboutMessage, command, feature, listed, personalScope, query, type Result } from '../../rules/feature';
import { checkedMessage, notInRoom, readableRoom, refuseEndDate } from '../../rules/preconditions';
import { mayRead } from '../../rules/visibility';
import { isBot } from '../../state/people';
import type { ChatState } from '../../state/state';
import { personalKey, table } from '../../state/table';
import { asPerson } from '../../values/actor';
import { PersonKey } from '../../values/ids';
import { DAY_MS } from '../../values/limits';
import { roomLabel } from '../../values/names';
import { refuse } from '../../values/refusals';
import { queueReminder } from '../outbox/queue';
import { settleChecked } from './inbox';

export const MAX_REMINDERS = 100;
/** How many reminders one sweep fires. The next sweep then follows at once. */
const MAX_FIRED = 256;

const Reminder = record({
  person: PersonKey,
  room: text,
  index: count,
  position: count,
  author: count,
  /** When to notify the person, in milliseconds since the epoch; 0 if they saved the message without a reminder. */
  at: count,
  isDue: flag,
});
type Reminder = Of<typeof Reminder>;

export const Reminders = table('reminders', {
  row: Reminder,
  key: (reminder) => personalKey(reminder.person, reminder),
  indexes: {
    person: ({ person }) => person,
    author: ({ author }) => author,
    waitingDay: ({ at, isDue }) => (isDue ? undefined : at - (at % DAY_MS)),
  },
  bounds: (limits) => ({ rows: MAX_REMINDERS * limits.people }),
  message: (reminder) => reminder,
  outlivesMessage: true,
  deleteOn: { personRemoved: ['person'], personForgotten: ['person'], personErased: ['person'] },
});

const later = command(
  'later',
  { room: nameOrId, index: count, at: withDefault(count, 0), on: withDefault(flag, true) },
  (request, { room: name, index, at, on }): Result => {
    const { application, state, person } = request;
    if (isBot(person)) return refuse('bot-settings');
    const room = readableRoom(request, name);
    if (!room) return notInRoom(name);
    const reminders = state.table(Reminders);
    const key = personalKey(person.key, { room: room.key, index });
    if (!on) return reminders.has(key) ? reminders.delete(key) : refuse('not-kept-for-later');
    const checked = checkedMessage(request, room, index);
    const outlived = 'code' in checked && state.isPastFormat(20) ? reminders.get(key) : undefined;
    const message = refuseEndDate(application, at) ?? outlived ?? checked;
    if ('code' in message) return message;
    const own = reminders.find('person', person.key);
    application.work.chargeScan(person.key, own.length);
    // Drop the reminders in rooms that the person can no longer read. They cannot see or remove those, which would fill
    // their list.
    reminders.deleteAll(own.filter((one) => !mayRead(state, asPerson(person.key), one.room)));
    if (!reminders.has(key) && reminders.count('person', person.key) >= MAX_REMINDERS)
      return refuse('own-list-full', MAX_REMINDERS, 'reminders');
    const { position, author } = message;
    reminders.put({ person: person.key, room: room.key, index, position, author, at, isDue: at === 0 });
    if (!('at' in message)) settleChecked(request, message);
  },
).publish('keep a message in your inbox, or have it return there with a notification at a time; on: false removes it');

/** The reminders that are due at `time`, on the log's wall clock, and have not fired yet, earliest first. */
function remindersToFire(state: ChatState, time: number): readonly Reminder[] {
  const reminders = state.table(Reminders);
  return [...reminders.values('waitingDay')]
    .flatMap((day) => (Number(day) <= time ? reminders.find('waitingDay', day) : []))
    .filter(({ at }) => at <= time)
    .sort((a, b) => a.at - b.at || a.position - b.position || (a.person < b.person ? -1 : 1));
}

function fireReminders(application: Application): void {
  const { state, time } = application;
  const waiting = remindersToFire(state, time);
  for (const reminder of waiting.slice(0, MAX_FIRED)) {
    const { person, room, index, position, at } = reminder;
    state.table(Reminders).put({ ...reminder, isDue: true });
    queueReminder(state, person, { room, index, position, time: at });
  }
  if (waiting.length > MAX_FIRED) application.cleanUp = 'partial';
}

const list = query('reminders', {
  summary: 'the messages that you keep for later, the earliest first; those that are due are in your inbox',
  row: { room: text, index: count, at: count, due: flag },
  scope: personalScope,
  answer: ({ state, person, actor }) =>
    state
      .table(Reminders)
      .find('person', person)
      .filter(({ room }) => mayRead(state, actor, room))
      .sort((a, b) => a.at - b.at || a.position - b.position)
      .map(({ room, index, at, isDue }) => ({ room: state.nameFor(person, room), index, at, due: isDue })),
  format: (rows, _, dateOf) =>
    listed(
      'saved for later',
      rows,
      ({ room, index, at, due }) => `${roomLabel(room)}: message ${index}${due ? '' : `, ${dateOf(at, true)}`}`,
    ),
});

export const reminders = feature({
  commands: [aboutMessage(later)],
  queries: [list],
  tables: [Reminders],
  triggers: {
    personErased(state, { number }) {
      const table = state.table(Reminders);
      // The rules of format 20 delete the reminders of the person's messages.
      if (!state.isPastFormat(20)) table.deleteAll(table.find('author', number));
    },
  },
  access: { guests: ['later', 'reminders'] },
  timedWork: { order: 5, isDue: (state, { time }) => remindersToFire(state, time).length > 0, run: fireReminders },
});
