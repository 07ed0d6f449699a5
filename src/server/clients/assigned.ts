/** The clients that balancers attached to this server, by attachment, session and person. */
import type { PersonKey, SessionId } from '../../chat/ids';
import type { TokenBucket } from '../../lib/rate';
import type { Addressee, Attachment } from '../../protocol/wire/frames';

/** Each balancer numbers its attachments by itself, below this number. */
const PER_BALANCER = 2 ** 32;

/** Within a server, the number of an attachment also says whose it is. @param balancer its place in the list, from 0 */
export function attachmentOf(balancer: number, onWire: Attachment): Attachment {
  return balancer * PER_BALANCER + onWire;
}

export function balancerOf(attachment: Attachment): number {
  return Math.floor(attachment / PER_BALANCER);
}

/** The number by which its balancer knows an attachment. */
export function onWire(attachment: Attachment): Attachment {
  return attachment % PER_BALANCER;
}

export interface AttachedClient {
  readonly attachment: Attachment;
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
export function address(client: AttachedClient): Addressee {
  client.sent = (client.sent + 1) >>> 0;
  return { attachment: client.attachment, number: client.sent };
}

export class AttachedClients {
  private readonly byAttachment = new Map<Attachment, AttachedClient>();
  private readonly bySession = new Map<SessionId, AttachedClient>();
  private readonly byPerson = new Map<PersonKey, Set<AttachedClient>>();

  get size(): number {
    return this.byAttachment.size;
  }

  attach(attachment: Attachment): void {
    if (this.byAttachment.has(attachment)) return;
    this.byAttachment.set(attachment, {
      attachment,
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

  get(attachment: Attachment): AttachedClient | undefined {
    return this.byAttachment.get(attachment);
  }

  ofSession(session: SessionId): AttachedClient | undefined {
    return this.bySession.get(session);
  }

  /** The clients of a person whose session is open here. */
  ofPerson(person: PersonKey): Iterable<AttachedClient> {
    return this.byPerson.get(person) ?? [];
  }

  /** The client's session is open, and belongs to this person. */
  open(client: AttachedClient, person: PersonKey): void {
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
  bind(client: AttachedClient, session: SessionId): AttachedClient | undefined {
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
  release(client: AttachedClient): void {
    this.bySession.delete(client.session);
    this.close(client);
    client.session = '';
  }

  /** Ends the attachment. */
  detach(attachment: Attachment): AttachedClient | undefined {
    const client = this.byAttachment.get(attachment);
    if (!client) return undefined;
    this.byAttachment.delete(attachment);
    this.close(client);
    if (this.bySession.get(client.session) === client) this.bySession.delete(client.session);
    return client;
  }

  private close(client: AttachedClient): void {
    const own = this.byPerson.get(client.person);
    own?.delete(client);
    if (own?.size === 0) this.byPerson.delete(client.person);
    client.person = '';
    client.live = false;
    client.watched = [];
  }

  all(): IterableIterator<AttachedClient> {
    return this.byAttachment.values();
  }

  attachments(): readonly Attachment[] {
    return [...this.byAttachment.keys()];
  }

  /** The sessions that are open here, which means that their `open` is committed. */
  openSessions(): readonly SessionId[] {
    const open: SessionId[] = [];
    for (const [session, client] of this.bySession) if (!client.opening) open.push(session);
    return open;
  }
}
