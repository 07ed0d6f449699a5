/** What each status of `recovery-effect` means for an account. */
export const SUSPECT_STATUSES = {
  affected: 'will be suspended',
  suspended: 'is suspended',
  recovered: 'is signed out, as the thief may have recovered that account; recover it too',
  stays: 'stays in until all servers run 0.6.0',
  unknown: 'stays in; see in the audit room who made them an admin',
};
