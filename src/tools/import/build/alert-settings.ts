/** Imports a bot's or webhook's alert settings: the group that its alerts page, and the heartbeat that it expects. */

import { expectHeartbeat, Heartbeats, MAX_HEARTBEATS } from '../../../chat/features/alerts/heartbeats';
import type { ChatMachine } from '../../../chat/machine';
import { trustIfOwnerMay } from '../../../chat/rules/paging-rights';
import { AlertGroups } from '../../../chat/state/alerts';
import { isBot, type Person } from '../../../chat/state/people';
import type { UserGroup } from '../../../chat/state/user-groups';
import { IMPORT_ROUND } from '../../../chat/values/events';
import { badInput, type RecordOf, shown } from '../../export/records';

/**
 * @param groupOf finds a group by its name in the import
 * @throws ExitError
 */
export function addAlertSettings(
  state: ChatMachine,
  person: Person,
  { alertGroup, heartbeatSeconds }: Partial<RecordOf<'person'>>,
  groupOf: (written: string) => UserGroup | undefined,
): void {
  if (person.state === 'removed') return;
  const invalid = (what: string) => badInput(`the person ${shown(person.nick)}`, what);
  if (alertGroup) {
    const group = groupOf(alertGroup.name);
    if (!isBot(person)) throw invalid('only a bot or a webhook can have the field "alertGroup"; remove it');
    if (!group) throw invalid('the field "alertGroup" must name a group in the import');
    state.table(AlertGroups).put({ author: person.number, group: group.number, severity: alertGroup.severity });
    trustIfOwnerMay(state, person.number);
  }
  if (heartbeatSeconds) {
    if (person.role !== 'webhook') throw invalid('only a webhook can have the field "heartbeatSeconds"; remove it');
    // Check only the chat's total limit on heartbeats, not the limit per budget owner. A valid chat can exceed the
    // latter, if a webhook that had its own budget has gone back to sharing its owner's.
    if (state.table(Heartbeats).size >= MAX_HEARTBEATS.ofAll)
      throw invalid(`a chat has at most ${MAX_HEARTBEATS.ofAll} heartbeats; remove some`);
    expectHeartbeat(state.newApplication(IMPORT_ROUND, state.time, state.monotonicTime), person, heartbeatSeconds);
  }
}
