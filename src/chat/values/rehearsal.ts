/** A rehearsal is a restored copy of a chat that sends nothing to the outside (ADR 108). */

/**
 * The cluster name of every rehearsal. Data folders, servers and clients all check the cluster's name, so this mark cannot be edited
 * away.
 */
export const REHEARSAL = 'rehearsal~copy';

export const REHEARSAL_NOTICE = 'Rehearsal: this is a copy of the chat from a backup. It notifies nobody.';
