/** Encrypts and authenticates JSON values (AES-256-GCM), so that gateways can store secret state in browsers and on the servers. */

import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto';
import { attempt } from '../../lib/attempt';
import type { Machine } from '../../lib/machine';

const IV_BYTES = 12;
const TAG_BYTES = 16;

/** A value can be opened only with the `purpose` with which it was sealed. */
export class Sealer {
  constructor(
    private readonly key: Uint8Array,
    private readonly machine: Pick<Machine, 'randomBytes'>,
  ) {}

  derive(purpose: string): Buffer {
    return createHmac('sha256', this.key).update(purpose).digest();
  }

  randomId(): string {
    return Buffer.from(this.machine.randomBytes(12)).toString('base64url');
  }

  seal(purpose: string, value: object): string {
    const iv = this.machine.randomBytes(IV_BYTES);
    const cipher = createCipheriv('aes-256-gcm', this.derive(purpose), iv);
    return Buffer.concat([iv, cipher.update(JSON.stringify(value)), cipher.final(), cipher.getAuthTag()]).toString(
      'base64url',
    );
  }

  /** Decrypts a sealed value. @returns undefined if the text was changed, or sealed with another key or purpose */
  open<Value>(purpose: string, sealed: string): Value | undefined {
    const bytes = Buffer.from(sealed, 'base64url');
    return attempt(() => {
      const cipher = createDecipheriv('aes-256-gcm', this.derive(purpose), bytes.subarray(0, IV_BYTES), {
        authTagLength: TAG_BYTES,
      });
      cipher.setAuthTag(bytes.subarray(-TAG_BYTES));
      return JSON.parse(
        Buffer.concat([cipher.update(bytes.subarray(IV_BYTES, -TAG_BYTES)), cipher.final()]).toString(),
      );
    });
  }
}
