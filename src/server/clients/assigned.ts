/** The clients that balancers attached to this server, by attachment, session and person. */
import type { PersonKey, SessionId } from '../../chat/ids';
import type { TokenBucket } from '../../lib/rate';
import type { Addressee, Assignment } from '../../protocol/wire/frames';

/** Each balancer numbers its attachments by itself, below this number. */
const PER_BALANCER = 2 ** 32;

/** Within a server, the number of an attachment also says whose it is. @param balancer its place in the list, from 0 */
export function assignmentOf(balancer: number, onWire: Assignment): Assignment {
  return balancer * PER_BALANCER + onWire;
}

export function balancerOf(assignment: Assignment): number {
  return Math.floor(assignment / PER_BALANCER);
}

/** The number by which its balancer knows an attachment. */
export function onWire(assignment: Assignment): Assignment {
  return assignment % PER_BALANCER;
}

export interface AssignedClient {
  readonly assignment: Assignment;
  /** What the client has to sign to open a session; undefined until it asks. */
  nonce: Uint8Array | undefined;
  /** Limits how often it may try to open a session. */
  opens: TokenBucket | undefined;
  /** '' until it asks to open a session. */
  session: SessionId;
  /** Whose session it is; '' until it is open. */
  person: PersonKey;
  /** The key of the device that has last opened a session here. */
  device: PersonKey;
  /** Identifies this attachment of the session in the log. */
  openId: string;
  /** The encoded `open` command that is not committed yet, and when it was last proposed. */
  opening: { readonly bytes: Uint8Array; proposedAtMs: number } | undefined;
  /** Whether it gets the events of its rooms as they are committed. */
  live: boolean;
  /** The folded nicks whose presence it has asked for. */
  watched: readonly string[];
  /** The number of the last message sent to it. */
  sent: number;
}

/** The address of the client's next message. Call this once for each message, because it counts them. */
export function address(client: AssignedClient): Addressee {
  client.sent = (client.sent + 1) >>> 0;
  return { assignment: client.assignment, number: client.sent };
}

export class AssignedClients {
  private readonly byAssignment = new Map<Assignment, AssignedClient>();
  private readonly bySession = new Map<SessionId, AssignedClient>();
  private readonly byPerson = new Map<PersonKey, Set<AssignedClient>>();

  get size(): number {
    return this.byAssignment.size;
  }

  assign(assignment: Assignment): void {
    if (this.byAssignment.has(assignment)) return;
    this.byAssignment.set(assignment, {
      assignment,
      nonce: undefined,
      opens: undefined,
      session: '',
      person: '',
      device: '',
      openId: '',
      opening: undefined,
      live: false,
      watched: [],
      sent: 0,
    });
  }

  get(assignment: Assignment): AssignedClient | undefined {
    return this.byAssignment.get(assignment);
  }

  ofSession(session: SessionId): AssignedClient | undefined {
    return this.bySession.get(session);
  }

  /** The clients of a person whose session is open here. */
  ofPerson(person: PersonKey): Iterable<AssignedClient> {
    return this.byPerson.get(person) ?? [];
  }

  /** The client's session is open, and belongs to this person. */
  open(client: AssignedClient, person: PersonKey): void {
    if (client.person === person) return;
    this.close(client);
    client.person = person;
    const own = this.byPerson.get(person);
    if (own) own.add(client);
    else this.byPerson.set(person, new Set([client]));
  }

  /**
   * Connects the client with the session that it asks for.
   * @returns the other client that had this session on this server until now, if any
   */
  bind(client: AssignedClient, session: SessionId): AssignedClient | undefined {
    if (client.session !== '' && this.bySession.get(client.session) === client) this.bySession.delete(client.session);
    const previous = this.bySession.get(session);
    // A repeated or late `open` changes nothing: the client ignores its answer and stays live.
    if (client.session !== session) this.close(client);
    client.session = session;
    this.bySession.set(session, client);
    if (!previous || previous === client) return undefined;
    this.close(previous);
    previous.session = '';
    previous.opening = undefined;
    return previous;
  }

  /** The session could not be opened, or has ended. The client may ask for another one. */
  release(client: AssignedClient): void {
    this.bySession.delete(client.session);
    this.close(client);
    client.session = '';
  }

  /** Ends the attachment. */
  unassign(assignment: Assignment): AssignedClient | undefined {
    const client = this.byAssignment.get(assignment);
    if (!client) return undefined;
    this.byAssignment.delete(assignment);
    this.close(client);
    if (this.bySession.get(client.session) === client) this.bySession.delete(client.session);
    return client;
  }

  private close(client: AssignedClient): void {
    const own = this.byPerson.get(client.person);
    own?.delete(client);
    if (own?.size === 0) this.byPerson.delete(client.person);
    client.person = '';
    client.live = false;
    client.watched = [];
  }

  all(): IterableIterator<AssignedClient> {
    return this.byAssignment.values();
  }

  assignments(): readonly Assignment[] {
    return [...this.byAssignment.keys()];
  }

  /** The sessions that are open here, which means that their `open` is committed. */
  openSessions(): readonly SessionId[] {
    const open: SessionId[] = [];
    for (const [session, client] of this.bySession) if (!client.opening) open.push(session);
    return open;
  }
}
