/** Commands about a line need not name it. Then each kind of client says which line is meant. */
import type { MessageEvent } from '../session/events';
import { correctionIn, isCorrection } from '../text/correction';
import { type Action, ask, post, problem } from './actions';

export const NO_MESSAGE = 'there is no message here yet';
export const UNCONFIRMED = 'your last message is not confirmed yet; try again when it is';

/** What a client knows of the lines of a room. */
export interface MessagesAtHand {
  /** The index of the line that the person has picked. */
  readonly picked: number | undefined;
  /** Whether the person's last line is not among them yet. Then "my last line" would be the wrong one. */
  readonly isPosting: boolean;
  /** The index of the last line in view. */
  last(): number | undefined;
  lastOwn(): MessageEvent | undefined;
}

/**
 * An action with the index of the line that is meant, in place of 0. `s/old/new/` becomes an edit.
 * @param typed the line that was entered; '' if it may be no correction
 */
export function withMessageMeant(action: Action, typed: string, messagesIn: (room: string) => MessagesAtHand): Action {
  const anyIn = (room: string, make: (index: number) => Action) => {
    const { picked, last } = messagesIn(room);
    const index = picked ?? last();
    return index ? make(index) : problem(NO_MESSAGE);
  };
  if (action.type === 'ask' && action.question.type === 'thread' && action.question.index === 0) {
    const { question } = action;
    return anyIn(question.room, (index) => ask({ ...question, index }));
  }
  if (action.type !== 'command') return action;
  const { command } = action;
  if ((command.type === 'edit' || command.type === 'delete') && command.index === 0) {
    const { picked, isPosting, lastOwn } = messagesIn(command.room);
    if (isPosting && !picked) return problem(UNCONFIRMED);
    const index = picked ?? lastOwn()?.index;
    return index ? post({ ...command, index }) : problem(`no message of yours is in view; name one: /${command.type} #12`);
  }
  if (command.type !== 'say' && command.type !== 'direct') return action;
  const room = command.type === 'say' ? command.room : `@${command.nick}`;
  if (command.target === 0) return anyIn(room, (target) => post({ ...command, target }));
  if (!isCorrection(typed)) return action;
  const { isPosting, lastOwn } = messagesIn(room);
  const correction = correctionIn(typed, room, lastOwn);
  if (isPosting) return problem(UNCONFIRMED);
  return correction
    ? post(correction)
    : problem('your last message here does not have that text; to post this as it is, begin with a space');
}
