/** Ends the pages of accounts that have lost their access, and tells people of it, because an alert may be real (ADR 98). */

import { counted } from '../../../lib/format';
import type { Application } from '../../rules/application';
import { feature } from '../../rules/feature';
import { tell, tellAdmins } from '../../rules/notices';
import { UrgentMessages } from '../../rules/urgent-calls';
import { isLockedOut } from '../../rules/visibility';
import { AlertCards } from '../../state/alerts';
import { isBot, type Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { VERSION_0_6 } from '../../values/cluster';
import { HOST_ADMIN, withoutCommand } from '../../values/ids';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { giveUp } from '../notifications/urgent';
import { isCalling } from './alert-calls';
import { Heartbeats, hasRunningHeartbeat, pauseHeartbeat } from './heartbeats';

const REPLY = 'This message pages nobody any more, because its sender has lost access.';

/** What exceeds the round's budget is left to a sweep, which follows at once. */
export function endPagesOf(application: Application, accounts: readonly Person[]): void {
  for (const account of application.state.isEnabled(VERSION_0_6) ? accounts : []) {
    if (application.work.isSpent) application.cleanUp = 'partial';
    else endPages(application, account);
  }
}

function endPages(application: Application, account: Person): void {
  const { state } = application;
  const messages = state.table(UrgentMessages);
  const cards = state.table(AlertCards);
  const stopped = cards.find('author', account.number).filter((card) => card.held || isCalling(state, card));
  const paging = messages.find('author', account.number).filter((row) => row.state === 'waiting');
  for (const row of paging.sort((a, b) => a.position - b.position))
    giveUp(application, row, REPLY, cards.ofMessage(row).length > 0 ? row.called : []);
  for (const card of stopped.sort((a, b) => a.position - b.position)) {
    // Without `calledAt`, the next alert on this card pages at once if the account returns.
    cards.put({ ...card, held: undefined, calledAt: undefined });
    const reply = { kind: 'message', target: card.index, text: REPLY, threadOnly: true, bot: true } as const;
    if (card.held) application.addEvent(state.editRoom(card.room), withoutCommand(NOTICE_SENDER_NICK), reply);
  }
  if (stopped.length > 0)
    tellOwner(
      application,
      account,
      `paging has stopped for ${counted(stopped.length, 'open alert card')}. Look at the alerts in its rooms`,
    );
  if (!hasRunningHeartbeat(state, account.key)) return;
  pauseHeartbeat(state, account.key);
  tellOwner(application, account, 'nobody is paged if its heartbeat is missing');
}

/** Tells the admins instead if the owner cannot read the notice. */
function tellOwner(application: Application, account: Person, consequence: string): void {
  const { state } = application;
  const owner = isBot(account) ? state.people.get(account.inviter) : undefined;
  const text = `${account.nick} has lost access, so ${consequence}.`;
  if (owner && owner.key !== HOST_ADMIN && !isLockedOut(state, owner.number)) tell(application, owner.key, text);
  else tellAdmins(application, text);
}

/** The accounts that are locked out, and still have a page, a held alert or a running heartbeat. The oldest come first. */
function lockedOutSenders(state: ChatState): readonly Person[] {
  const pages = [...state.table(UrgentMessages).find('state', 'waiting'), ...state.table(AlertCards).find('held', 1)];
  const webhooks = [...state.table(Heartbeats).byKey.keys()].filter((key) => hasRunningHeartbeat(state, key));
  const senders = new Set([
    ...pages.map(({ author }) => author),
    ...webhooks.map((key) => (state.people.get(key) as Person).number),
  ]);
  const found = [...senders].filter((number) => isLockedOut(state, number)).sort((a, b) => a - b);
  return found.map((number) => state.personNumbered(number) as Person);
}

export const lockedOut = feature({
  timedWork: {
    order: 7,
    isDue: (state) => lockedOutSenders(state).length > 0,
    run: (application) => endPagesOf(application, lockedOutSenders(application.state)),
  },
});
