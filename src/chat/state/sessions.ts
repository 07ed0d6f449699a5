/**
 * A session is one client of a person. It survives reconnects, and records which of its commands are in the log. (This is the
 * session table of Ongaro's dissertation, Consensus: Bridging Theory and Practice, section 6.3.)
 */
import { count, flag, type Of, optional, rebuilt, record, text } from '../../lib/schema';
import { PersonKey, SessionId, Via } from '../values/ids';
import { OutcomeList, Outcomes } from './outcomes';
import { type Editable, table } from './table';

const SessionFields = record({
  id: SessionId,
  person: PersonKey,
  /** The key of the device that opened it. */
  device: PersonKey,
  /** The log's last position when the session was opened. */
  since: count,
  /** The position up to which the client had read when it last connected. */
  read: count,
  /**
   * The server that last opened the session. Use `serverOf` for the current one, since a hosted session moves with its
   * gateway.
   */
  server: count,
  assignment: text,
  online: flag,
  /** The highest sequence number that was applied. */
  lastSeq: count,
  /** The time of the session's last command, connect or disconnect, on the log's monotonic clock. */
  lastActive: count,
  /** How many messages the session has posted. They are added to the person's count when the session ends. */
  messages: count,
  /** The outcomes of the latest commands. */
  outcomes: Outcomes,
  via: optional(Via),
});
export type Session = Of<typeof SessionFields>;
export const Session = rebuilt(SessionFields, copySession);

/** A mutable `Session` record, as returned by `ChatState.edit`. */
export interface EditableSession extends Editable<Session, 'id' | 'person'> {
  outcomes: OutcomeList;
}

export const Sessions = table('sessions', {
  row: Session,
  key: ({ id }) => id,
  indexes: { person: ({ person }) => person },
  copy: copySession,
  bounds: (limits) => ({ rows: limits.sessions, assignment: 32, 'outcomes.runs': limits.sessionWindow }),
});

/** How many ended sessions are remembered, to reject late duplicates of their requests. Those arrive within seconds. */
export const MAX_ENDED = 8192;

/** The latest sessions that ended after they had sent commands. */
export const EndedSessions = table('endedSessions', {
  row: SessionId,
  key: (id) => id,
  bounds: () => ({ rows: MAX_ENDED }),
});

/** The server that serves a session, directly or through its gateway; 0 if that gateway's session has ended. */
export function serverOf(sessions: ReadonlyMap<SessionId, Session>, id: SessionId): number | undefined {
  const session = sessions.get(id);
  return session?.via ? (sessions.get(session.via.gateway)?.server ?? 0) : session?.server;
}

export function newSession(
  opened: Pick<Session, 'id' | 'person' | 'device' | 'since' | 'read' | 'lastActive'>,
): Session {
  return { server: 0, assignment: '', online: false, lastSeq: 0, messages: 0, outcomes: new OutcomeList(), ...opened };
}

export function copySession(session: Session): Session {
  // Copy field by field: iterating over objects that were made by spreading takes ten times as long.
  const { id, person, device, since, read, server, assignment, online, lastSeq, lastActive, outcomes } = session;
  return {
    id,
    person,
    device,
    since,
    read,
    server,
    assignment,
    online,
    lastSeq,
    lastActive,
    messages: session.messages,
    outcomes: outcomes.copy(),
    via: session.via,
  };
}
