/** Loads and validates the gateway's TLS certificate, and reloads it when it is renewed. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, watchFile } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { EXIT, ExitError } from '../../lib/exit';
import { fileProblem } from '../../lib/system-errors';
import { decodeText, NOT_UTF8 } from '../../lib/user-text';

/** PEM files with the certificate and its key. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
}

/** The contents of the certificate and key files. */
interface Pems {
  readonly cert: string;
  readonly key: string;
}

/** How often the files are checked for a change. */
const POLL_MS = 5000;

/** Reads and validates the certificate and its key. @throws ExitError that names the faulty file */
export function readTls(files: TlsFiles): Pems {
  // The certificate is checked as a Buffer, because Node takes an empty string to mean that there is none.
  const cert = readPem(files.cert, 'a certificate', (pem) => createSecureContext({ cert: Buffer.from(pem) }));
  const key = readPem(files.key, 'a private key without a passphrase', (pem) => createPrivateKey(pem));
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    throw new ExitError(
      EXIT.config,
      `${files.key}: not the key of ${files.cert}; name the two files that belong together`,
    );
  return { cert, key };
}

function readPem(file: string, what: string, check: (pem: string) => unknown): string {
  let pem: string | undefined;
  try {
    pem = decodeText(readFileSync(file));
    if (pem !== undefined) check(pem);
  } catch (cause) {
    const { code, syscall } = cause as NodeJS.ErrnoException;
    if (syscall) throw new ExitError(EXIT.config, fileProblem(file, 'cannot be used', cause), { cause });
    throw new ExitError(EXIT.config, `${file}: cannot be used (${code}); it must be ${what}, in PEM format`, { cause });
  }
  if (pem === undefined) throw new ExitError(EXIT.config, `${file}: ${NOT_UTF8}, in PEM format`);
  return pem;
}

/** A certificate that is reloaded when its files change, whether they are replaced or are symlinks that get a new target. */
export class GatewayTls {
  pems: Pems;
  private readonly listeners: ((pems: Pems) => void)[] = [];

  /** @throws ExitError if the certificate or key is unusable; the message names the file */
  constructor(
    readonly files: TlsFiles,
    private readonly warn: (text: string) => void,
  ) {
    this.pems = readTls(files);
    let timer: NodeJS.Timeout | undefined;
    const onChange = () => {
      clearTimeout(timer);
      // Wait for one more check, because the certificate and the key are not written at the same moment.
      timer = setTimeout(() => this.reread(), POLL_MS + 1000).unref();
    };
    for (const file of [files.cert, files.key]) watchFile(file, { interval: POLL_MS, persistent: false }, onChange);
  }

  onRenewed(listener: (pems: Pems) => void): void {
    this.listeners.push(listener);
  }

  reread(): void {
    try {
      const pems = readTls(this.files);
      if (pems.cert === this.pems.cert) return;
      for (const listener of this.listeners) listener(pems);
      this.pems = pems;
    } catch (error) {
      this.warn(`the TLS files could not be reloaded; still using the old certificate: ${(error as Error).message}`);
    }
  }
}
