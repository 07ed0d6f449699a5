/** The certificate of a door: read, checked, and read again when it is renewed. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, unwatchFile, watchFile } from 'node:fs';
import { createSecureContext, type Server as TlsServer } from 'node:tls';
import { EXIT, ExitError } from '../lib/exit';
import { fileProblem } from '../lib/system-errors';

/** PEM files with the certificate and its key. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
}

/** How often the files are checked for a change. */
const LOOK_MS = 5000;

/** @throws ExitError that names the file */
export function readTls(files: TlsFiles) {
  const cert = readPem(files.cert, 'a certificate', (pem) => createSecureContext({ cert: pem }));
  const key = readPem(files.key, 'a private key without a passphrase', (pem) => createPrivateKey(pem));
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    throw new ExitError(
      EXIT.config,
      `${files.key}: not the key of ${files.cert}; name the two files that belong together`,
    );
  return { cert, key };
}

function readPem(file: string, what: string, check: (pem: Buffer) => unknown): Buffer {
  try {
    const pem = readFileSync(file);
    check(pem);
    return pem;
  } catch (cause) {
    const { code, syscall } = cause as NodeJS.ErrnoException;
    if (syscall) throw new ExitError(EXIT.config, fileProblem(file, 'cannot be used', cause), { cause });
    throw new ExitError(EXIT.config, `${file}: cannot be used (${code}); it must be ${what}, in PEM format`, { cause });
  }
}

/** Uses a new certificate for new connections. The files may be replaced, or be links that lead elsewhere later. */
export function followTls(server: TlsServer, files: TlsFiles, warn: (text: string) => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const reread = () => {
    clearTimeout(timer);
    // The two files are written one after the other.
    timer = setTimeout(() => {
      try {
        server.setSecureContext(readTls(files));
      } catch (error) {
        warn(`the old certificate stays: ${(error as Error).message}`);
      }
    }, LOOK_MS + 1000);
  };
  for (const file of [files.cert, files.key]) watchFile(file, { interval: LOOK_MS }, reread);
  return () => {
    clearTimeout(timer);
    for (const file of [files.cert, files.key]) unwatchFile(file, reread);
  };
}
