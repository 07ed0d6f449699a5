/** The identity that a session presents to the servers: its ID, its device key and its user's nick. */
import type { Visit } from '../../chat/api/commands';
import type { PersonKey, SessionId } from '../../chat/values/ids';
import { keyText, type Signer } from '../../lib/signer';
import type { DialledGateway } from '../../protocol/transport/transport';
import type { OpenRequest, PasskeyProof, ServerMessage } from '../../protocol/wire/client';
import { proofOf, sessionOf } from '../../protocol/wire/proof';
import type { SavedSession } from './saved-session';

/** A `Signer`, or a browser's key, which signs asynchronously. */
export interface DeviceKey extends Pick<Signer, 'key'> {
  sign(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>;
}

export interface IdentityOptions {
  /** Signs with the device's key. */
  readonly signer: DeviceKey;
  /** Provides a second key, used if the default key belongs to a user with a different nick than the requested one. */
  readonly otherSigner?: () => Signer;
  /** Called when the user of `otherSigner`'s key changes their nick. */
  readonly onOtherNick?: (before: string, after: string) => void;
  /** Whether the requested nick is mandatory, so that the device may not log in as a user with another nick. */
  readonly named?: boolean;
  /** Whether a new user is anonymous, and so is forgotten soon after leaving. */
  readonly anonymous?: boolean;
  /** Set if the session is not for chatting, as in a one-off CLI command. It decides how servers treat an unknown device. */
  readonly visit?: Visit;
  readonly onFirstWelcome?: () => void;
  /** The device's name, visible to its user and to admins. */
  readonly device: string;
  /** The invitation code with which a new device is added to its user; '' for none. */
  readonly code?: string;
  /** Whether `code` is the sealed secret of a token. */
  readonly isToken?: boolean | undefined;
  /** For a login with a passkey: its signed assertion, which adds this device to the user's account. */
  readonly passkey?: PasskeyProof;
  /** The display name for a new user who signs up through a join link. */
  readonly fullName?: string;
  /** Generates the random salt from which a new session's ID is derived. */
  readonly newSalt: () => Uint8Array;
  /** The balancer's public key in Z85, which may change; '' on a transport without keys. */
  readonly balancerKey: () => string;
  /** Returns the gateway to which the client is connected; undefined if it is connected to a balancer. */
  readonly dialled?: () => DialledGateway | undefined;
}

export class Identity {
  /** The user's numeric ID; 0 until a server has opened the session. */
  person = 0;
  budgetOwner = 0;
  salt: Uint8Array;
  session: SessionId;
  /** The id of the log that this client reads; '' until a server has opened the session. */
  logId: string;
  /** Whether a server has accepted this session, which means that the session is recorded in the log. */
  isOpened: boolean;
  private signer: DeviceKey;
  /** The user's nick at the position read so far. IRC clients recognize their own events by it. */
  nick: string;
  /** The user's latest known nick, which may be ahead of the position read so far. */
  latestNick: string;
  /** The log position as of which the server's last `welcome` message reported `latestNick`. */
  private welcomePosition = 0;
  private wasWelcomed = false;
  private wasTokenRefused = false;

  /**
   * @param nick the nick to ask for; if the device already belongs to a user, the server returns that user's nick instead
   * @param saved the session to resume
   */
  constructor(
    nick: string,
    private readonly options: IdentityOptions,
    saved?: Pick<SavedSession, 'device' | 'salt' | 'logId' | 'nick'>,
  ) {
    this.nick = saved?.nick ?? nick;
    this.latestNick = this.nick;
    const isOther = saved !== undefined && saved.device !== keyText(options.signer.key);
    this.signer = (isOther && options.otherSigner?.()) || options.signer;
    this.salt = saved?.salt ?? options.newSalt();
    this.session = sessionOf(this.signer.key, this.salt);
    this.logId = saved?.logId ?? '';
    this.isOpened = this.logId !== '';
  }

  get device(): PersonKey {
    return keyText(this.signer.key);
  }

  /**
   * The URL to include in the login's signature, which is that of the gateway in use. A signature without a URL would be valid at every
   * gateway and balancer. So the client never gives such a signature to a gateway, whatever that gateway claims to be.
   */
  get signedUrl(): string | undefined {
    return this.options.dialled?.()?.url;
  }

  /** Builds the request that opens or resumes the session. It includes a signature over the server's `nonce`. */
  open(
    nonce: Uint8Array,
    cluster: string,
    seen: Pick<OpenRequest, 'position' | 'epoch' | 'settled'>,
  ): OpenRequest | Promise<OpenRequest> {
    const { signer, salt, nick, session, logId, isOpened: resume } = this;
    const { device, code = '', named = false, anonymous = false, balancerKey, passkey, fullName } = this.options;
    const proof = proofOf(signer, { nonce, balancer: balancerKey(), cluster, session, url: this.signedUrl });
    const isNew = logId === '';
    const signed = (signature: Uint8Array): OpenRequest => ({
      type: 'open',
      fullName,
      passkey: isNew ? passkey : undefined,
      key: signer.key,
      salt,
      signature,
      device,
      code: isNew ? code : '',
      nick,
      named: isNew && named,
      anonymous,
      visit: this.options.visit,
      ...seen,
      logId,
      resume,
    });
    return 'then' in proof ? proof.then(signed) : signed(proof);
  }

  /**
   * Handles the server's `welcome`. Returns true if the client must resume at its previous position, and false if it is new to this log.
   */
  onWelcome({
    logId,
    nick,
    person,
    payer: budgetOwner,
    position,
  }: Extract<ServerMessage, { readonly type: 'welcome' }>): boolean {
    const resumes = this.logId !== '';
    this.logId = logId;
    this.person = person;
    this.budgetOwner = budgetOwner;
    this.isOpened = true;
    if (!this.wasWelcomed) this.options.onFirstWelcome?.();
    this.wasWelcomed = true;
    this.latestNick = nick;
    this.welcomePosition = position;
    if (!resumes) this.nick = nick;
    return resumes;
  }

  /**
   * Allows one more login attempt with a refused token, because the server may not have applied the round that
   * created the token. It has by the time that it refuses the login, since a login goes through the log too.
   * @returns whether to retry
   */
  retryToken(): boolean {
    if (!this.options.isToken || this.wasTokenRefused) return false;
    this.wasTokenRefused = true;
    return true;
  }

  /** Switches to another nick for the next open request, because the previous one is taken. */
  useNick(nick: string): void {
    this.nick = nick;
    this.latestNick = nick;
  }

  /** Records that the user's nick changed at this position. */
  onNick(nick: string, position: number): void {
    if (this.signer !== this.options.signer && nick !== this.nick) this.options.onOtherNick?.(this.nick, nick);
    this.nick = nick;
    if (position >= this.welcomePosition) this.latestNick = nick;
  }

  /** Starts a new session for the same user. `sameLog` is false if the cluster was restored or recreated. */
  replace(sameLog: boolean): void {
    this.salt = this.options.newSalt();
    this.session = sessionOf(this.signer.key, this.salt);
    this.isOpened = false;
    if (!sameLog) this.logId = '';
  }

  /** Switches to `otherSigner`, because the default key belongs to another user. @returns false if there is no key left to try */
  useOtherKey(): boolean {
    const { signer, otherSigner } = this.options;
    if (!otherSigner || this.signer !== signer) return false;
    this.signer = otherSigner();
    this.replace(false);
    return true;
  }
}
