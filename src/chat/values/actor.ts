/**
 * Permissions depend on both the person and the credential that they use. A credential with the scope `chat` has at
 * most the rights of an ordinary member, even if its owner is an admin, and cannot grant or revoke access to an
 * account.
 */

import type { PersonKey } from './ids';

/**
 * The subject of a permission check: a person, and the key of the credential that they use. Every session fits this
 * type.
 */
export interface Actor {
  readonly person: PersonKey;
  readonly device: PersonKey;
}

/**
 * Returns an actor with all of the person's rights, whatever their credential. Use it to check somebody other than the
 * sender of a command, such as a recipient or a bot's owner.
 */
export function asPerson(person: PersonKey): Actor {
  return { person, device: '' };
}
