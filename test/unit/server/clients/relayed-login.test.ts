import { acceptsLoginAt } from './relayed-login';

test.each(['https://chat.example.org/team/', 'https://old.example.org/team/', 'https://a.example.org/', undefined])(
  'a login that has signed the configured URL %s, or none, is accepted',
  (url) => expect(acceptsLoginAt(url)).toBe(true),
);

test.each([
  'https://stranger.example.org/team/',
  'https://chat.example.org/',
  'https://chat.example.org:8443/team/',
  'http://localhost:6680/',
])('a login that is relayed from %s is refused', (url) => expect(acceptsLoginAt(url)).toBe(false));
