/**
 * Sessions. A session is one attached client of a person. It outlives reconnects, and remembers which of its commands are in
 * the log. (The session table of Ongaro's dissertation, Consensus: Bridging Theory and Practice, section 6.3.)
 */
import { count, flag, type Of, record, text } from '../lib/schema';
import type { Editable } from './editable';
import { PersonKey, SessionId } from './ids';
import { OutcomeList, Outcomes } from './outcomes';
import type { Refusal } from './refusals';

export const SESSION_GONE: Refusal = { code: 'session-gone', message: 'the session has ended' };

const facts = {
  id: SessionId,
  /** The person whose session it is. */
  person: PersonKey,
  /** The key of the device that opened it. */
  device: PersonKey,
  /** The log's last position when the session was opened. */
  since: count,
  /** The position up to which the client had read when it was last attached. */
  read: count,
  server: count,
  attachment: text,
  online: flag,
  /** The highest sequence that was applied. */
  lastSeq: count,
  /** The time of its last command, or when it last came or went, on the log's steady clock. */
  lastActive: count,
  /** How many lines it has posted. Its person gets them when it ends. */
  messages: count,
};

/** The fields of a session that are not lists. */
export const SessionFacts = record(facts);

export const Session = record({
  ...facts,
  /** The outcomes of the latest commands. */
  outcomes: Outcomes,
});
export type Session = Of<typeof Session>;

/** A session that may be changed. `ChatState.edit` returns it. */
export interface EditableSession extends Editable<Omit<Session, 'outcomes'>> {
  outcomes: OutcomeList;
}

export function newSession(
  opened: Pick<Session, 'id' | 'person' | 'device' | 'since' | 'read' | 'lastActive'>,
): Session {
  // The spread comes last, or each session would get a hidden class of its own (findings/node-spread-classes.sh).
  return { server: 0, attachment: '', online: false, lastSeq: 0, messages: 0, outcomes: new OutcomeList(), ...opened };
}

/** A copy that can be changed without changing the original. */
export function editableSession(session: Session, edition: number): EditableSession {
  // Field by field: walking over objects that were made by spreading takes ten times as long.
  const { id, person, device, since, read, server, attachment, online, lastSeq, lastActive, outcomes } = session;
  return {
    id,
    person,
    device,
    since,
    read,
    server,
    attachment,
    online,
    lastSeq,
    lastActive,
    messages: session.messages,
    outcomes: new OutcomeList(outcomes, outcomes.droppedThrough),
    edition,
  };
}
