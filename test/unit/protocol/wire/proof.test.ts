/** Tests that a login signature is valid for only one connection, cluster, session and key. */
import { isKeyText, keyText } from '../../../../src/lib/signer';
import { isProof, proofOf, sessionOf } from '../../../../src/protocol/wire/proof';
import { person, salt } from '../../../support/people';

const { key } = person(1);
const proven = {
  nonce: new Uint8Array(32).fill(1),
  balancer: 'b'.repeat(40),
  cluster: 'test',
  session: sessionOf(key, salt(1)),
};
const signature = proofOf(person(1), proven);

test('a login signature is valid only for the key, nonce, balancer, cluster and session for which it was made', () => {
  expect(isProof(key, signature, proven)).toBe(true);
  expect(isProof(person(2).key, signature, proven)).toBe(false);
  for (const other of [
    { nonce: new Uint8Array(32).fill(2) },
    // This is the balancer of another cluster, which could relay the nonce to the client.
    { balancer: 'c'.repeat(40) },
    { balancer: '' },
    { balancer: proven.balancer.slice(1), cluster: `b${proven.cluster}` },
    { cluster: 'tesT' },
    { cluster: '' },
    { session: sessionOf(key, salt(2)) },
    // These fields concatenate to the same bytes as the signed ones. Only the boundary between them has moved.
    { cluster: `test${proven.session.slice(0, 1)}`, session: proven.session.slice(1) },
  ]) {
    expect(isProof(key, signature, { ...proven, ...other })).toBe(false);
  }
});

test('a login signature that covers a URL is valid only for that URL, and a signature without a URL is valid only if the verifier expects none', () => {
  const urls = [undefined, 'https://chat/', 'https://chat/team/', 'https://chat:8443/', 'http://localhost:1/'];
  for (const url of urls) {
    const signed = proofOf(person(1), { ...proven, url });
    expect(urls.filter((other) => isProof(key, signed, { ...proven, url: other }))).toEqual([url]);
  }
  const spelled = proofOf(person(1), { ...proven, url: 'https://CHAT:443/' });
  expect(isProof(key, spelled, { ...proven, url: 'https://chat/' })).toBe(true);
});

test.each([
  ['64 identical bytes', new Uint8Array(64).fill(1)],
  ['one flipped bit', signature.map((byte, at) => (at === 5 ? byte ^ 1 : byte))],
])('a forged signature with %s is refused', (_, forged) => {
  expect(isProof(key, forged, proven)).toBe(false);
  // An invalid public key fails the check without throwing.
  expect(isProof(new Uint8Array(32).fill(255), forged, proven)).toBe(false);
});

test('a session ID depends on both the key and the salt', () => {
  const ids = [sessionOf(key, salt(1)), sessionOf(key, salt(2)), sessionOf(person(2).key, salt(1))];
  expect(new Set(ids).size).toBe(3);
  for (const id of ids) expect(id).toMatch(/^[0-9a-f]{16}$/);
});

test('only the canonical base64url form of a key is accepted', () => {
  const text = keyText(key);
  expect(isKeyText(text)).toBe(true);
  const last = text.slice(-1);
  const twin = text.slice(0, -1) + String.fromCharCode(last.charCodeAt(0) + 1);
  expect(Buffer.from(twin, 'base64url')).toEqual(Buffer.from(key));
  for (const other of [twin, text.slice(1), `${text}A`, ` ${text.slice(1)}`, text.replace(/.$/, '=')]) {
    expect(isKeyText(other)).toBe(false);
  }
});
