/** One group on the On call screen: who is on call and who is next, its next four weeks, and its overrides. */

import type { OnCallRow, Responder, ShiftRow } from '../../chat/values/schedules';
import { localTimeZone } from '../../client/text/dates';
import { nameOf, whoOf } from '../../client/text/names';
import { formatReachability } from '../../client/text/on-call';
import { sanitizeLine } from '../../client/text/sanitize';
import { toDate } from '../../lib/format';
import type { ChatModel } from '../../ui/model';
import type { Chat } from '../core/chat';
import { Icon } from '../core/icon';
import { sentence } from '../core/notice-text';
import { Avatar } from './avatar';
import { calendarDateOf } from './day';
import { formatHandover, formatSpan, weekdayOf } from './shift-times';

const WEEKS = [0, 1, 2, 3];
const DAYS_OF_WEEK = [0, 1, 2, 3, 4, 5, 6];

interface Props {
  readonly chat: Chat;
  readonly row: OnCallRow;
}

function nameFor({ person, profiles }: ChatModel, who: { person: number; nick: string }): string {
  return who.person === person ? 'You' : sanitizeLine(nameOf(profiles, whoOf(who)));
}

export function OnCallGroup({ chat, row }: Props) {
  const { model } = chat;
  const { group, onCall, until, next, fallback, rotation, mayManage, mayCover } = row;
  const name = sanitizeLine(`@${group}`);
  const button = (label: string, onClick: () => void) => (
    <button type="button" aria-label={`${label}: ${name}`} onClick={onClick}>
      {label}
    </button>
  );
  return (
    <section aria-label={name}>
      <div class="section">
        <h3 aria-level={2}>{name}</h3>
        {rotation && (mayCover || mayManage) && button('Cover', () => chat.show({ coverOf: group }))}
        {mayManage && button(rotation ? 'Edit' : 'Add a schedule', () => chat.show({ scheduleOf: group }))}
      </div>
      {onCall.length === 0 && <p class="danger">Nobody is on call.</p>}
      {onCall.map((one) => (
        <Person
          key={one.person}
          model={model}
          who={one}
          when={until ? `until ${formatHandover(until, model.time)}` : 'now'}
        />
      ))}
      {next && <Person model={model} who={next} when="next" />}
      {fallback && (
        <small>
          After {fallback.afterMinutes} min, @{sanitizeLine(fallback.name)} is paged too.
        </small>
      )}
      {rotation && <Weeks model={model} shifts={row.shifts} />}
      <Overrides chat={chat} row={row} />
    </section>
  );
}

/** A person who is or will be on call, and whether a page would reach them. */
function Person({ model, who, when }: { model: ChatModel; who: Responder; when: string }) {
  const { why, nick } = who;
  return (
    <div class="responder">
      <Avatar of={whoOf(who)} />
      <p>
        <b>
          <bdi>{nameFor(model, who)}</bdi>
        </b>{' '}
        {when}
        <small class={why && 'danger'}>
          <Icon name={why ? 'bell-off' : 'check'} /> {sanitizeLine(`${nick} ${formatReachability(who)}`)}
        </small>
      </p>
    </div>
  );
}

/** Draws the four weeks that begin today, one in each line. The list below the drawing says the same in words. */
function Weeks({ model, shifts }: { model: ChatModel; shifts: readonly ShiftRow[] }) {
  const { time, person } = model;
  // Step by calendar days, because a day on which the clocks change does not have 24 hours.
  const midnight = (days: number) => toDate(toDate(time).setDate(toDate(time).getDate() + days)).setHours(0, 0, 0, 0);
  const within = (start: number, end: number) =>
    shifts.filter(({ from, to = end }) => from < end && to > Math.max(start, time));
  const bars = (start: number, end: number) =>
    within(start, end).map((shift) => {
      const [from, to] = [Math.max(shift.from, start, time), Math.min(shift.to ?? end, end)];
      const share = (ms: number) => `${(100 * ms) / (end - start)}%`;
      return (
        <bdi
          key={shift.from}
          class={`${shift.person === person ? 'own' : ''} ${shift.override ? 'override' : ''}`}
          style={{ left: share(from - start), width: share(to - from) }}
          title={`${nameFor(model, shift)}: ${formatSpan(shift, time)}`}
        >
          {nameFor(model, shift)}
        </bdi>
      );
    });
  return (
    <>
      <div class="weeks" aria-hidden="true">
        <div class="weekdays">
          {DAYS_OF_WEEK.map((day) => (
            <span key={day}>{weekdayOf(midnight(day))}</span>
          ))}
        </div>
        {WEEKS.map((week) => [
          <span key="date">{calendarDateOf(midnight(7 * week), midnight(7 * week), 'short')}</span>,
          <div key="bars" class="week">
            {bars(midnight(7 * week), midnight(7 * week + 7))}
          </div>,
        ])}
      </div>
      <details>
        <summary>These four weeks as a list ({localTimeZone()})</summary>
        <ul>
          {within(time, midnight(7 * WEEKS.length)).map((shift) => (
            <li key={shift.from} class={shift.person === person ? 'own' : undefined}>
              <bdi>{nameFor(model, shift)}</bdi>
              {shift.override && ' (covering)'}: {formatSpan(shift, time)}
            </li>
          ))}
        </ul>
      </details>
    </>
  );
}

function Overrides({ chat: { model, requests, toasts }, row: { group, overrides } }: Props) {
  const cancel = async (id: number, text: string) => {
    const outcome = await requests.post({ type: 'cancel-override', group, override: id });
    if (outcome.type === 'error') toasts.add(sanitizeLine(sentence(outcome.message)), true);
    else toasts.add(`Cancelled: ${text}`);
  };
  return (
    <ul class="overrides">
      {overrides.map((one) => {
        const text = `${nameFor(model, one)} ${one.person === model.person ? 'cover' : 'covers'} ${formatSpan(one, model.time)}`;
        // Ignore the second click of a double click, because the next override may have moved under the pointer by then.
        const onClick = ({ detail }: MouseEvent) => detail < 2 && cancel(one.id, text);
        return (
          <li key={one.id}>
            <bdi>{text}</bdi>
            {one.mayCancel && (
              <button type="button" aria-label={`Cancel: ${text}`} onClick={onClick}>
                Cancel
              </button>
            )}
          </li>
        );
      })}
    </ul>
  );
}
