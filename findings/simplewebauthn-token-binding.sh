#!/bin/sh
# Guess: a WebAuthn server that does not use token binding ignores what a client says about it.
# So instead: SimpleWebAuthn checks the status against a list of its own, and throws for a correctly signed assertion with any other
# status. The list spells the third status `notSupported`, unlike the library's own type for client data, which has `not-supported`.
# The client data is signed, so a server cannot remove the field before the check.
# Needs Node 20 or later. Seen with @simplewebauthn/server 13.3.3:
#   the type for client data has not-supported: true
#   no tokenBinding: verified
#   supported: verified
#   not-supported: Unexpected tokenBinding status not-supported
#   notSupported: verified
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 2
echo '{}' >package.json
npm install --no-audit --no-fund @simplewebauthn/server@13.3.3 >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install the library"; exit 2; }

cat >try.mjs <<'END'
import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { verifyAuthenticationResponse } from '@simplewebauthn/server';
import { isoCBOR } from '@simplewebauthn/server/helpers';

const types = readFileSync('node_modules/@simplewebauthn/server/esm/helpers/decodeClientDataJSON.d.ts', 'utf8');
console.log(`the type for client data has not-supported: ${types.includes("'not-supported'")}`);

const sha256 = (data) => createHash('sha256').update(data).digest();
const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const { x, y } = keys.publicKey.export({ format: 'jwk' });
const bytes = (text) => new Uint8Array(Buffer.from(text, 'base64url'));
const publicKey = isoCBOR.encode(new Map([[1, 2], [3, -7], [-1, 1], [-2, bytes(x)], [-3, bytes(y)]]));
const origin = 'https://example.org';
const authenticatorData = Buffer.concat([sha256('example.org'), Buffer.of(0b101, 0, 0, 0, 0)]);

for (const status of [undefined, 'supported', 'not-supported', 'notSupported']) {
  const tokenBinding = status && { status };
  const clientData = Buffer.from(JSON.stringify({ type: 'webauthn.get', challenge: 'AAAA', origin, tokenBinding }));
  const signature = sign('sha256', Buffer.concat([authenticatorData, sha256(clientData)]), keys.privateKey);
  const response = {
    clientDataJSON: clientData.toString('base64url'),
    authenticatorData: authenticatorData.toString('base64url'),
    signature: signature.toString('base64url'),
  };
  const result = await verifyAuthenticationResponse({
    response: { type: 'public-key', id: 'AAAA', rawId: 'AAAA', response, clientExtensionResults: {} },
    credential: { id: 'AAAA', publicKey, counter: 0 },
    expectedChallenge: 'AAAA',
    expectedOrigin: origin,
    expectedRPID: 'example.org',
  }).then(({ verified }) => (verified ? 'verified' : 'not verified'), ({ message }) => message);
  console.log(`${status ?? 'no tokenBinding'}: ${result}`);
}
END
seen=$(node try.mjs) || exit 2
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
