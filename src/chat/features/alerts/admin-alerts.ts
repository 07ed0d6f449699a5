/** The servers' own alerts, which each admin gets as a card in their conversation with `_synod` (ADR 63). */

import type { Application } from '../../rules/application';
import { adminConversations, tellAdmins } from '../../rules/notices';
import { AlertCards, Alerts, alertKey } from '../../state/alerts';
import type { AlertReport } from '../../values/alerts';
import { maxCardBytes } from '../../values/cards';
import { withoutCommand } from '../../values/ids';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { shorten } from '../../values/text';
import { applyReport } from './reports';

/**
 * Shows one of the servers' own alerts to every admin, as a card.
 * @param text a plain message that is sent instead to each admin whose card this report does not change. That happens if the admin has
 * resolved the card by hand or has too many cards, or if the alert began before they became an admin or before the upgrade from 0.4.0
 */
export function alertAdmins(application: Application, sent: AlertReport, text: string): void {
  const { state } = application;
  const card = sent.card && { ...sent.card, text: shorten(sent.card.text ?? '', maxCardBytes(state.limits)) };
  const keys = sent.alerts.map(({ key }) => key);
  // Include former admins who still have an open card for this alert, or their card would never be resolved.
  const known = state.table(Alerts).find('author', 0);
  const open = known.flatMap((one) => (one.state === 'firing' && keys.includes(one.key) ? one.room : []));
  for (const room of new Set([...adminConversations(state), ...open.sort()])) {
    const cardNow = () => state.table(AlertCards).get(alertKey(0, room, sent.cardKey ?? ''));
    const before = cardNow();
    applyReport(application, withoutCommand(NOTICE_SENDER_NICK), room, { ...sent, card });
    if (cardNow() === before) tellAdmins(application, text, [room]);
  }
}
