/** The identity that a session presents to the servers: its ID, its device key and its user's nick. */
import type { Visit } from '../../chat/commands';
import type { PersonKey, SessionId } from '../../chat/ids';
import { keyText, type Signer } from '../../lib/signer';
import type { ClientRequest, ServerMessage } from '../../protocol/wire/client';
import { proofOf, sessionOf } from '../../protocol/wire/proof';
import type { SavedSession } from './saved-session';

type OpenRequest = Extract<ClientRequest, { readonly type: 'open' }>;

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
  /** Set if the session has a purpose other than chatting. */
  readonly visit?: Visit;
  readonly onFirstWelcome?: () => void;
  /** The device's name, visible to its user and to admins. */
  readonly device: string;
  /** The invitation code with which a new device is added to its user; '' for none. */
  readonly code?: string;
  /** Generates the random salt from which a new session's ID is derived. */
  readonly newSalt: () => Uint8Array;
  /** The balancer's public key in Z85, which may change; '' in an insecure cluster. */
  readonly balancerKey: () => string;
}

export class Identity {
  /** The user's numeric ID; 0 before the first welcome. */
  person = 0;
  private saltBytes: Uint8Array;
  private sessionId: SessionId;
  private knownLogId: string;
  private isOpen: boolean;
  private signer: DeviceKey;
  /** The user's nick at the position read so far. It identifies the user's own events. */
  private nickThen: string;
  /** The user's latest known nick, which may be ahead of the position read so far. */
  private nickNow: string;
  /** The log position as of which the last welcome reported `nickNow`. */
  private toldAt = 0;
  /** A restored session sends the invitation code only if its device was removed. After a welcome the code is used up. */
  private codeState: 'spare' | 'needed' | 'used' = 'spare';

  /**
   * @param nick the nick to ask for; the welcome replaces it with that of the person
   * @param saved the session to resume
   */
  constructor(
    nick: string,
    private readonly options: IdentityOptions,
    saved?: Pick<SavedSession, 'device' | 'salt' | 'logId' | 'nick'>,
  ) {
    this.nickThen = saved?.nick ?? nick;
    this.nickNow = this.nickThen;
    const isOther = saved !== undefined && saved.device !== keyText(options.signer.key);
    this.signer = (isOther && options.otherSigner?.()) || options.signer;
    this.saltBytes = saved?.salt ?? options.newSalt();
    this.sessionId = sessionOf(this.signer.key, this.saltBytes);
    this.knownLogId = saved?.logId ?? '';
    this.isOpen = this.knownLogId !== '';
  }

  get nick(): string {
    return this.nickThen;
  }

  get device(): PersonKey {
    return keyText(this.signer.key);
  }

  get salt(): Uint8Array {
    return this.saltBytes;
  }

  /** The id of the log that this client reads; '' before the first welcome. */
  get logId(): string {
    return this.knownLogId;
  }

  get session(): SessionId {
    return this.sessionId;
  }

  /** Whether the user is anonymous, and so is forgotten soon after leaving. */
  get isAnonymous(): boolean {
    return this.options.anonymous === true;
  }

  /** Whether a server has welcomed this session, which means that the session is recorded in the log. */
  get isWelcome(): boolean {
    return this.isOpen;
  }

  /** The request to open or resume the session. @param nonce the server's nonce, which is signed */
  open(
    nonce: Uint8Array,
    cluster: string,
    seen: Pick<OpenRequest, 'position' | 'epoch' | 'settled'>,
  ): OpenRequest | Promise<OpenRequest> {
    const { signer, salt, nick, session, logId, isOpen: resume } = this;
    const { device, code = '', named = false, anonymous = false, balancerKey } = this.options;
    const proof = proofOf(signer, { nonce, balancer: balancerKey(), cluster, session });
    const isNew = logId === '';
    const signed = (signature: Uint8Array): OpenRequest => ({
      type: 'open',
      key: signer.key,
      salt,
      signature,
      device,
      code: isNew || this.codeState === 'needed' ? code : '',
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

  /** @returns true if the client must resume at its previous position, false if it is new to this log */
  onWelcome({ logId, nick, position }: Extract<ServerMessage, { readonly type: 'welcome' }>): boolean {
    const readsOn = this.knownLogId !== '';
    this.knownLogId = logId;
    this.isOpen = true;
    if (this.codeState !== 'used') this.options.onFirstWelcome?.();
    this.codeState = 'used';
    this.nickNow = nick;
    this.toldAt = position;
    if (!readsOn) this.nickThen = nick;
    return readsOn;
  }

  /** Switches to another nick for the next open request, because the previous one is taken. */
  useNick(nick: string): void {
    this.nickThen = nick;
    this.nickNow = nick;
  }

  /** Records that the user's nick changed at this position. */
  onNick(nick: string, position: number): void {
    if (this.signer !== this.options.signer && nick !== this.nickThen) this.options.onOtherNick?.(this.nickThen, nick);
    this.nickThen = nick;
    if (position >= this.toldAt) this.nickNow = nick;
  }

  /** Called when the client has caught up. @returns the previous nick, if it changed without an event that reported it */
  onLive(): string | undefined {
    const before = this.nickThen;
    this.nickThen = this.nickNow;
    return before === this.nickNow ? undefined : before;
  }

  /** Starts another session of the same person. @param sameLog whether it goes on reading the same log */
  replace(sameLog: boolean): void {
    this.saltBytes = this.options.newSalt();
    this.sessionId = sessionOf(this.signer.key, this.saltBytes);
    this.isOpen = false;
    if (!sameLog) this.knownLogId = '';
  }

  /** Called when this device was removed from its user. @returns whether there is an unused invitation code to retry with */
  useCode(): boolean {
    if (!this.options.code || this.codeState === 'used') return false;
    this.codeState = 'needed';
    return true;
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
