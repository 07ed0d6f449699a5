/**
 * The clients that balancers have assigned to this server, indexed by assignment, session and person. An assignment is
 * the number that a balancer gives to one client's connection to one server.
 */
import type { Scope } from '../../chat/rules/feature';
import type { PersonKey, SessionId } from '../../chat/values/ids';
import { addTo, removeFrom } from '../../lib/multimap';
import type { TokenBucket } from '../../lib/rate';
import type { LoginRequest } from '../../protocol/wire/client';
import type { Addressee, Assignment } from '../../protocol/wire/frames';
import type { ToGateway } from '../../protocol/wire/relay';
import type { RelayWindow } from './relay-window';

/** An upper bound on the numbers that one balancer gives to its client-to-server assignments. */
const PER_BALANCER = 2 ** 32;

/** Combines a balancer's index (from 0) and its assignment number into a number that is unique within this server. */
export function assignmentOf(balancer: number, onWire: Assignment): Assignment {
  return balancer * PER_BALANCER + onWire;
}

export function balancerOf(assignment: Assignment): number {
  return Math.floor(assignment / PER_BALANCER);
}

/** The assignment number as its balancer uses it, without the balancer's index. */
export function onWire(assignment: Assignment): Assignment {
  return assignment % PER_BALANCER;
}

/** A gateway whose clients this server serves (gateways.ts). */
export interface AttachedGateway {
  readonly session: SessionId;
  readonly channels: Map<number, AssignedClient>;
  readonly outbox: ToGateway[];
  readonly window: RelayWindow;
  /**
   * The gateway's clients that were resumed after it moved to this server, and are not yet subscribed again to their
   * settings and the chat's branding.
   */
  toSubscribe: AssignedClient[];
  /** When the gateway's last heartbeat arrived. */
  heardMs: number;
}

/** The requests that a client sends along with its `login` to save a round trip: a read of missed events, and commands. */
export type FirstRequests = Pick<LoginRequest, 'after' | 'groups'>;

export interface AssignedClient {
  readonly assignment: Assignment;
  /** Set for a client behind a gateway. */
  readonly via: { readonly gateway: AttachedGateway; readonly channel: number } | undefined;
  /** The challenge that the client must sign to open a session; undefined until it requests one. */
  nonce: Uint8Array | undefined;
  /** Whether to ignore the client's next `greet`, because the response to its `prelogin` already contained the challenge. */
  skipsNextGreet: boolean;
  /** Rate limit for the client's attempts to open a session. */
  opens: TokenBucket | undefined;
  /** '' until the client requests a session. */
  session: SessionId;
  /** The owner of the session; '' until the session is open. */
  person: PersonKey;
  /** The key of the device that last opened a session through this assignment. */
  device: PersonKey;
  /** A unique ID of the client's latest `open` entry, by which this server recognizes that entry once it is committed. */
  openId: string;
  /** The encoded `open` command that is not committed yet, when it was last proposed, and how often that has timed out. */
  opening:
    | { readonly bytes: Uint8Array; readonly first?: FirstRequests | undefined; proposedAtMs: number; retries: number }
    | undefined;
  /** Whether the client has caught up, and so receives the events of its rooms as they are committed. */
  live: boolean;
  /** The case-folded nicks whose presence the client subscribes to. */
  watched: readonly string[];
  /** Whether the client has subscribed to changes of its sidebar. */
  watchesSidebar: boolean;
  /**
   * For each query that the client subscribes to, the scope (such as a room or a person) that its result depends on;
   * see sync.ts. `lastSyncId` is the ID of the client's latest subscription request.
   */
  readonly scopes: Map<string, Scope>;
  lastSyncId: number;
  /** The sequence number of the last message sent to the client. */
  sent: number;
}

/** Returns the routing header for the next message to a client. Call once per message: it increments the sequence number. */
export function address(client: AssignedClient): Addressee {
  client.sent = (client.sent + 1) >>> 0;
  return { assignment: client.assignment, number: client.sent };
}

export class AssignedClients {
  private readonly byAssignment = new Map<Assignment, AssignedClient>();
  private readonly bySession = new Map<SessionId, AssignedClient>();
  private readonly byPerson = new Map<PersonKey, Set<AssignedClient>>();

  constructor(private readonly onClosed: (client: AssignedClient) => void) {}

  get size(): number {
    return this.byAssignment.size;
  }

  assign(assignment: Assignment, via?: AssignedClient['via']): AssignedClient {
    const client = this.byAssignment.get(assignment) ?? {
      assignment,
      via,
      nonce: undefined,
      skipsNextGreet: false,
      opens: undefined,
      session: '',
      person: '',
      device: '',
      openId: '',
      opening: undefined,
      live: false,
      watched: [],
      watchesSidebar: false,
      scopes: new Map(),
      lastSyncId: 0,
      sent: 0,
    };
    this.byAssignment.set(assignment, client);
    return client;
  }

  get(assignment: Assignment): AssignedClient | undefined {
    return this.byAssignment.get(assignment);
  }

  ofSession(session: SessionId): AssignedClient | undefined {
    return this.bySession.get(session);
  }

  /** The clients of a person whose session is open here, including those that are still catching up. */
  ofPerson(person: PersonKey): Iterable<AssignedClient> {
    return this.byPerson.get(person) ?? [];
  }

  /** The clients of a person that have caught up, and so receive updates as they happen. */
  liveOf(person: PersonKey): readonly AssignedClient[] {
    return [...this.ofPerson(person)].filter(({ live }) => live);
  }

  /** Records that the client's session is open and belongs to `person`. */
  open(client: AssignedClient, person: PersonKey): void {
    if (client.person === person) return;
    this.close(client);
    client.person = person;
    addTo(this.byPerson, person, client);
  }

  /**
   * Binds the client to the session that it requests.
   * @returns the other client that held this session on this server until now, if any
   */
  bind(client: AssignedClient, session: SessionId): AssignedClient | undefined {
    if (client.session !== '' && this.bySession.get(client.session) === client) this.bySession.delete(client.session);
    const previous = this.bySession.get(session);
    // A duplicate or late `open` of the same session changes nothing: the client ignores the response and stays live.
    if (client.session !== session) this.close(client);
    client.session = session;
    this.bySession.set(session, client);
    if (!previous || previous === client) return undefined;
    this.close(previous);
    previous.session = '';
    previous.opening = undefined;
    return previous;
  }

  /** Unbinds the client from a session that was refused or has ended. The client may then request another one. */
  release(client: AssignedClient): void {
    this.bySession.delete(client.session);
    this.close(client);
    client.session = '';
  }

  /** Ends the assignment, and returns its client if there was one. */
  unassign(assignment: Assignment): AssignedClient | undefined {
    const client = this.byAssignment.get(assignment);
    if (!client) return undefined;
    this.byAssignment.delete(assignment);
    this.close(client);
    if (this.bySession.get(client.session) === client) this.bySession.delete(client.session);
    return client;
  }

  private close(client: AssignedClient): void {
    removeFrom(this.byPerson, client.person, client);
    client.person = '';
    client.live = false;
    client.watched = [];
    client.watchesSidebar = false;
    this.onClosed(client);
  }

  all(): IterableIterator<AssignedClient> {
    return this.byAssignment.values();
  }

  /** The sessions that are open here, which means that their `open` is committed. */
  openSessions(): readonly SessionId[] {
    return [...this.bySession.values()].filter(({ opening }) => !opening).map(({ session }) => session);
  }
}
