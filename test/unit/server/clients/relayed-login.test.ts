import { acceptsLoginAt } from './relayed-login';

test.each(['https://chat.example.org/team/', 'https://old.example.org/team/', 'https://a.example.org/', undefined])(
  "a login is accepted if its signature covers one of the chat's configured URLs, or no URL (signed URL: %s)",
  (url) => expect(acceptsLoginAt(url)).toBe(true),
);

test.each([
  'https://stranger.example.org/team/',
  'https://chat.example.org/',
  'https://chat.example.org:8443/team/',
  'http://localhost:6680/',
])('a login is refused if its signature covers the URL %s, which is not configured for the chat', (url) =>
  expect(acceptsLoginAt(url)).toBe(false),
);
