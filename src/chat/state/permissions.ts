/** What the admins allow others to do in the whole chat. */

import { oneOf, record } from '../../lib/schema';
import { singleRow } from './table';

/**
 * The choices for who may invite people. `chosen` means admins, and the members to whom an admin has granted
 * invitations (allowances.ts).
 */
export const INVITERS = ['admins', 'chosen', 'members'] as const;
/** Who may set a room's retention, and delete a room that has messages. */
export const DELETERS = ['admins', 'moderators'] as const;

export const PERMISSIONS = { invite: oneOf(INVITERS), deleteHistory: oneOf(DELETERS) };
export const Permissions = singleRow('permissions', record(PERMISSIONS), { invite: 'chosen', deleteHistory: 'admins' });
