/** What passes between front and worker for one HTTP request, and the answers that say what went wrong (RFC 9457). */
import { STATUS_CODES } from 'node:http';

/** A request as the worker gets it. Its one line is this as JSON, a line break, and the body. Missing headers are ''. */
export interface RequestHead {
  /** No other request has it. */
  readonly id: string;
  readonly method: string;
  readonly url: string;
  readonly authorization: string;
  readonly contentType: string;
  /** undefined: there is no such header. */
  readonly idempotencyKey: string | undefined;
  readonly lastEventId: string;
}

/** The first line from the worker is this as JSON. Without a body it begins a stream, and the next lines are its parts. */
export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** `code` is for programs, and never changes. `message` is a sentence for people. */
export interface Problem {
  readonly code: string;
  readonly message: string;
}

/** The status of each code. All others are refusals of the chat that no other request would get past: 422. */
const CODES: Readonly<Record<number, readonly string[]>> = {
  400: ['bad-request'],
  401: ['bad-token'],
  403: ['not-allowed', 'not-operator', 'not-author', 'not-in-room', 'invite-only', 'muted', 'archived', 'no-guests'],
  404: ['not-found'],
  405: ['wrong-method'],
  408: ['too-slow'],
  409: [
    'consumer-moved',
    'locked',
    'no-claim',
    'nick-in-use',
    'room-exists',
    'already-in-room',
    'other-log',
    'nick-needed',
    'other-lease',
  ],
  411: ['length-needed'],
  413: ['too-large', 'text-too-long', 'file-too-large'],
  429: ['too-many-requests', 'slow-mode', 'too-many-questions', 'too-many-sessions', 'too-many-keys'],
  500: ['gateway-fault', 'damaged'],
  503: ['unavailable', 'unconfirmed', 'ended', 'not-posted'],
  507: ['over-quota', 'disk-full'],
};
const STATUSES = new Map(
  Object.entries(CODES).flatMap(([status, codes]) => codes.map((code) => [code, Number(status)])),
);

export function statusOf(code: string): number {
  return STATUSES.get(code) ?? (code.startsWith('no-such-') ? 404 : 422);
}

export function detailsOf({ code, message }: Problem) {
  const status = statusOf(code);
  return { title: STATUS_CODES[status], status, detail: message, code };
}

export function problem({ code, message }: Problem, more: Answer['headers'] = {}): Answer {
  const details = detailsOf({ code, message });
  const { status } = details;
  const waitS = (code === 'slow-mode' && /wait (\d+) s$/.exec(message)?.[1]) || '1';
  const headers = {
    'content-type': 'application/problem+json',
    ...(status === 401 && { 'www-authenticate': 'Bearer' }),
    ...((status === 429 || status === 503) && { 'retry-after': waitS }),
    ...more,
  };
  return { status, headers, body: `${JSON.stringify(details)}\n` };
}

export function json(value: object): Answer {
  return { status: 200, headers: { 'content-type': 'application/json' }, body: `${JSON.stringify(value)}\n` };
}

export function badRequest(message: string): Problem {
  return { code: 'bad-request', message };
}

export function wrongMethod(allowed: readonly string[]): Answer {
  return problem({ code: 'wrong-method', message: `use ${allowed.join(' or ')}` }, { allow: allowed.join(', ') });
}
