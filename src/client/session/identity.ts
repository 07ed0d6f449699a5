/** Who the session is to the servers: its id, its device, its person's nick. */
import type { Visit } from '../../chat/commands';
import type { PersonKey, SessionId } from '../../chat/ids';
import { keyText, type Signer } from '../../lib/signer';
import type { ClientRequest, ServerMessage } from '../../protocol/wire/client';
import { proofOf, sessionOf } from '../../protocol/wire/proof';
import type { SavedSession } from './saved-session';

type OpenRequest = Extract<ClientRequest, { readonly type: 'open' }>;

/** A `Signer`, or the key of a browser, which signs a moment later. */
export interface DeviceKey extends Pick<Signer, 'key'> {
  sign(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>;
}

export interface IdentityOptions {
  /** Signs with the device's key. */
  readonly signer: DeviceKey;
  /** Signs with another key, if the device belongs to somebody with another nick than the one that was asked for. */
  readonly otherSigner?: () => Signer;
  /** The person with that other key has another nick from now on. */
  readonly onOtherNick?: (before: string, after: string) => void;
  /** Whether the person must have the nick that is asked for. */
  readonly named?: boolean;
  /** Whether a new person is only a guest, and forgotten soon after leaving. */
  readonly guest?: boolean;
  /** For a session that is no chat. */
  readonly visit?: Visit;
  readonly onFirstWelcome?: () => void;
  /** What the device calls itself. Its person and operators see it. */
  readonly device: string;
  /** The code with which a new device joins its person; '' for none. */
  readonly code?: string;
  /** Makes random bytes for a new session. Its id follows from them. */
  readonly newSalt: () => Uint8Array;
  /** The balancer's public key in Z85, which may change; '' in an insecure cluster. */
  readonly balancerKey: () => string;
}

export class Identity {
  /** The number of the person; 0 before the first welcome. */
  person = 0;
  private saltBytes: Uint8Array;
  private sessionId: SessionId;
  private birthId: string;
  private isOpen: boolean;
  private signer: DeviceKey;
  /** The nick at the place that the client has read up to. Own events have it. */
  private nickThen: string;
  /** The nick at the end of the log, as far as the client was told. */
  private nickNow: string;
  /** The position up to which `nickNow` is known. */
  private toldAt = 0;
  /** A saved session needs the code only if its device was removed. After a welcome the code is used up. */
  private codeState: 'spare' | 'needed' | 'used' = 'spare';

  /**
   * @param nick the nick to ask for; the welcome replaces it with that of the person
   * @param saved the session to resume
   */
  constructor(
    nick: string,
    private readonly options: IdentityOptions,
    saved?: Pick<SavedSession, 'device' | 'salt' | 'birth' | 'nick'>,
  ) {
    this.nickThen = saved?.nick ?? nick;
    this.nickNow = this.nickThen;
    const isOther = saved !== undefined && saved.device !== keyText(options.signer.key);
    this.signer = (isOther && options.otherSigner?.()) || options.signer;
    this.saltBytes = saved?.salt ?? options.newSalt();
    this.sessionId = sessionOf(this.signer.key, this.saltBytes);
    this.birthId = saved?.birth ?? '';
    this.isOpen = this.birthId !== '';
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
  get birth(): string {
    return this.birthId;
  }

  get session(): SessionId {
    return this.sessionId;
  }

  /** Whether the person is forgotten soon after leaving. */
  get isGuest(): boolean {
    return this.options.guest === true;
  }

  /** Whether the log has this session, as far as is known. */
  get isWelcome(): boolean {
    return this.isOpen;
  }

  /** The request to open or resume the session. @param nonce the server's nonce, which is signed */
  open(
    nonce: Uint8Array,
    cluster: string,
    seen: Pick<OpenRequest, 'position' | 'epoch' | 'settled'>,
  ): OpenRequest | Promise<OpenRequest> {
    const { signer, salt, nick, session, birth, isOpen: resume } = this;
    const { device, code = '', named = false, guest = false, balancerKey } = this.options;
    const proof = proofOf(signer, { nonce, balancer: balancerKey(), cluster, session });
    const isNew = birth === '';
    const signed = (signature: Uint8Array): OpenRequest => ({
      type: 'open',
      key: signer.key,
      salt,
      signature,
      device,
      code: isNew || this.codeState === 'needed' ? code : '',
      nick,
      named: isNew && named,
      guest,
      visit: this.options.visit,
      ...seen,
      birth,
      resume,
    });
    return 'then' in proof ? proof.then(signed) : signed(proof);
  }

  /** @returns whether the client has to read on from where it was */
  onWelcome({ birth, nick, position }: Extract<ServerMessage, { readonly type: 'welcome' }>): boolean {
    const readsOn = this.birthId !== '';
    this.birthId = birth;
    this.isOpen = true;
    if (this.codeState !== 'used') this.options.onFirstWelcome?.();
    this.codeState = 'used';
    this.nickNow = nick;
    this.toldAt = position;
    if (!readsOn) this.nickThen = nick;
    return readsOn;
  }

  /** Asks for another nick, because somebody else has the last one. */
  useNick(nick: string): void {
    this.nickThen = nick;
    this.nickNow = nick;
  }

  /** The person has another nick from this position on. */
  onNick(nick: string, position: number): void {
    if (this.signer !== this.options.signer && nick !== this.nickThen) this.options.onOtherNick?.(this.nickThen, nick);
    this.nickThen = nick;
    if (position >= this.toldAt) this.nickNow = nick;
  }

  /** The client has read everything. @returns the nick before, if there was a change that no event told */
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
    if (!sameLog) this.birthId = '';
  }

  /** This device was removed. @returns whether there is a code to come back with */
  useCode(): boolean {
    if (!this.options.code || this.codeState === 'used') return false;
    this.codeState = 'needed';
    return true;
  }

  /** This device belongs to somebody with another nick. @returns whether there is another key to try */
  useOtherKey(): boolean {
    const { signer, otherSigner } = this.options;
    if (!otherSigner || this.signer !== signer) return false;
    this.signer = otherSigner();
    this.replace(false);
    return true;
  }
}
