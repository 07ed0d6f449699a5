/** Sample alerts for the client tests. A webhook named `prom` reports them in the lobby. */

import { type AlertStatus, textOfAlert } from '../../../src/chat/values/alerts';
import type { Card } from '../../../src/chat/values/cards';
import type { ClientEvent, MessageEvent } from '../../../src/client/session/events';
import type { OpenAlert } from '../../../src/ui/cards';
import { message, TIME } from './events';
import { idOfRoom } from './rows';

export const MINUTE = 60_000;
export const FIRING: AlertStatus = {
  state: 'firing',
  severity: 'critical',
  since: TIME - 12 * MINUTE,
  firing: 1,
  total: 1,
  reports: 1,
};
export const RESOLVED: AlertStatus = { ...FIRING, state: 'resolved', until: TIME - 2 * MINUTE, firing: 0 };

export function alertMessage(index: number, alert = FIRING, card: Card = { title: 'DiskFull' }): MessageEvent {
  return message({ index, nick: 'prom', bot: true, text: textOfAlert(alert, card), cards: [card], alert });
}

export function openAlert(fields: Partial<OpenAlert> = {}): OpenAlert {
  const { severity, since, reports, firing } = FIRING;
  return {
    index: 2,
    title: 'DiskFull',
    severity,
    since,
    lastAt: TIME,
    reports,
    firing,
    stale: false,
    calling: false,
    ...fields,
  };
}

/** What the server sends when the lobby's open alerts have changed. */
export function openAlerts(rows: readonly OpenAlert[]): ClientEvent {
  return { type: 'answer', what: 'alert-cards', args: { room: idOfRoom('lobby') }, rows, isNews: true };
}
