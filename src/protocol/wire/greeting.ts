/** The gateway's first WebSocket message to the web app, sent as JSON: the settings that the web app needs to act as a client. */
export interface GatewayGreeting<Limits> {
  readonly cluster: string;
  readonly balancerKey: string;
  readonly limits: Limits;
  /** The chat's URL, if it has one. */
  readonly url?: string | undefined;
  /** The gateway's protocol version. */
  readonly version: number;
}

/** Joins a client's two frames into a binary WebSocket message. Its first byte is 0, which distinguishes it from a text line. */
export function toBinaryMessage(route: Uint8Array, payload: Uint8Array): Uint8Array<ArrayBuffer> {
  const message = new Uint8Array(2 + route.length + payload.length);
  message.set([0, route.length, ...route]);
  message.set(payload, 2 + route.length);
  return message;
}

/**
 * A client may name its first frame in the WebSocket's URL, as `?first=`. The gateway then sends the response to that
 * frame together with its greeting, which saves a round trip (ADR 76).
 */
export type FirstFrame = 'hello' | 'info-request';

/** The web app's content security policy. It may load only its own files, and open WebSockets to these gateways too. */
export function contentSecurityPolicy(gateways: readonly string[]): string {
  const sockets = gateways.map((url) => new URL(url).origin.replace('http', 'ws'));
  return [
    ...['default-src', 'base-uri', 'form-action', 'frame-ancestors'].map((name) => `${name} 'none'`),
    ...['script', 'style', 'img', 'media', 'manifest'].map((name) => `${name}-src 'self'`),
    ["connect-src 'self'", ...sockets].join(' '),
  ].join('; ');
}
