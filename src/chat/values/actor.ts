/** Rights belong to the credential. One with the scope `chat` has at most a member's, and gives or takes no access to an account. */

import type { PersonKey } from './ids';

/** Whose rights a check asks about: a person, with the key of the credential that they use. A session is an actor. */
export interface Actor {
  readonly person: PersonKey;
  readonly device: PersonKey;
}

/** A person with all their rights, for a check about somebody who is not the sender, such as a recipient or a bot's owner. */
export function asPerson(person: PersonKey): Actor {
  return { person, device: '' };
}
