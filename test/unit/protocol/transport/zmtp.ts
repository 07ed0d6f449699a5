/** The handshake bytes of a ZMTP 3 peer (https://rfc.zeromq.org/spec/37), for tests that inspect the raw connection. */

/** Returns the 64-byte greeting with which a peer announces its security mechanism. */
export function greeting(mechanism: string): Buffer {
  const bytes = Buffer.alloc(64);
  bytes.set([0xff, 0, 0, 0, 0, 0, 0, 0, 0, 0x7f, 3, 1]);
  bytes.write(mechanism, 12, 'latin1');
  return bytes;
}

/** The command with which a DEALER ends the handshake if there is no encryption. */
export const READY = Buffer.from('\x04\x1c\x05READY\x0bSocket-Type\0\0\0\x06DEALER', 'latin1');
