/** Sample rows of the On call screen for the client tests. The reader is alice, and `TIME` is a Monday at 09:10. */

import { DAY_MS } from '../../../src/chat/values/limits';
import type { OnCallRow, OpenAlertRow } from '../../../src/chat/values/schedules';
import { MINUTE } from './alerts';
import { TIME } from './events';

export const ALICE = { person: 1, nick: 'alice' };
export const BOB = { person: 2, nick: 'bob' };
export const CAROL = { person: 3, nick: 'carol' };

/** 09:00 on the Monday that is this many weeks ahead. */
export const monday = (weeks: number) => TIME - 10 * MINUTE + 7 * weeks * DAY_MS;

/** A weekly schedule in which bob is on call, and then alice and carol. */
export function onCallRow(fields: Partial<OnCallRow> = {}): OnCallRow {
  const people = [ALICE, CAROL, BOB].map((one) => ({ ...one, isSkipped: false }));
  return {
    group: 'oncall',
    onCall: [{ ...BOB, by: ['push'] }],
    until: monday(1),
    next: { ...ALICE, by: [], why: 'no-device' },
    rotation: { people, days: 7, start: '2026-11-30T09:00', timeZone: 'Asia/Tokyo' },
    shifts: [BOB, ALICE, CAROL, BOB, ALICE].map((one, at) => ({ ...one, from: monday(at), to: monday(at + 1) })),
    overrides: [],
    mayManage: false,
    mayCover: true,
    ...fields,
  };
}

export function alertRow(index: number, fields: Partial<OpenAlertRow> = {}): OpenAlertRow {
  return {
    ...{ room: 'lobby', index, position: 100 + index, revision: 200 + index, title: `Alert ${index}`, sender: 'prom' },
    ...{ severity: 'critical', since: TIME - 12 * MINUTE, firing: 1, state: 'unowned' },
    ...{ pagesMe: false, mayRespond: true, mustJoin: false },
    ...fields,
  };
}
