/** A setting that an export forgets returns to its default without a word, so each table needs a decision. */

import { TABLES } from '../../../../src/chat/snapshot';

/** What users have set or written in these tables is in the records of an export, or follows from them. */
const EXPORTED = `people rooms credentials lastCredential permissions files ownBudgets pins threads profiles identities emailAddresses
  guestEndDates branding chatRetention userGroups urgentOptOuts mailService alertGroups heartbeats`;
/** An export has their result: it lacks what was deleted. */
const APPLIED = 'deletedMessages replacedTexts movedFloors erasedAuthors deletedFiles erasures';
/** About the running cluster, or about something that is under way. */
const TRANSIENT = `sessions endedSessions usedKeys pushSender identityProvider terminals alerts lastBackup backupReports incidents
  accountRequests alarms deviceLinks urgentMessages urgentAllowances letters notificationTests monitorAlerts alertCards exportGrants`;
/** docs/reference/export.md tells users that these are left out. Of the settings, the time zone is kept. */
const LEFT_OUT = `grants markers conversationMarkers threadReaders markedReplies inbox settled outsideMentions reminders settings locks
  subscribers mailboxes joinLinks`;

test('each table of the state is either exported or left out on purpose', () => {
  const decided = [EXPORTED, APPLIED, TRANSIENT, LEFT_OUT].flatMap((names) => names.split(/\s+/));
  expect(TABLES.map(({ name }) => name).sort()).toEqual(decided.sort());
});
