/** Keeps the texts that release 0.3.0 saved. They become drafts, because nobody can tell whether they were posted before the export. */

import { REPLY_PREFIX } from './drafts';
import type { Drafts } from './model';

/** The commands with a text, by their numbers in 0.3.0: a message, a direct message and an edit. */
const [SAY, DIRECT, EDIT] = [0, 1, 448];
/** Where the row of a saved session has these fields. */
const [SETTLED, DONE, COMMANDS] = [7, 9, 10] as const;

/** The texts of a saved session's unconfirmed commands. @throws TypeError if the row is damaged */
export function fromOldOutbox(saved: unknown): Drafts {
  const row = saved as { [SETTLED]: number; [DONE]: number[]; [COMMANDS]: unknown[][] };
  return row[COMMANDS].flatMap(([type, to, first, second], at) => {
    if (row[DONE].includes(row[SETTLED] + at + 1) || (type !== SAY && type !== DIRECT && type !== EDIT)) return [];
    return { name: `${type === DIRECT ? '@' : ''}${to}`, text: String(type === EDIT ? second : first) };
  });
}

/** An import numbers the messages anew, so the draft of a reply moves to its room. */
export function fromOldDrafts(drafts: Drafts): Drafts {
  return drafts.map(({ name, text }) => ({
    name: name.replace(/^thread \d+ /, ''),
    text: text.replace(REPLY_PREFIX, ''),
  }));
}
