/** Errors in the form of Slack's Web API. */

import type { Problem } from '../http/error';
import { respond, statusOf } from '../http/responses';

/** Slack's names for our error codes. Any other code is passed on with underscores in place of its hyphens. */
const ERRORS: Readonly<Record<string, string>> = {
  'bad-token': 'invalid_auth',
  'bad-request': 'invalid_arguments',
  'not-in-room': 'not_in_channel',
  'no-such-room': 'channel_not_found',
  'no-such-nick': 'user_not_found',
  'no-such-person': 'invalid_users',
  'person-gone': 'invalid_users',
  'conversation-ended': 'user_not_found',
  'no-such-message': 'message_not_found',
  'no-such-file': 'file_not_found',
  'text-too-long': 'msg_too_long',
  'too-many-people': 'too_many_users',
  'not-allowed': 'restricted_action',
  'missing-role': 'restricted_action',
  'gateway-fault': 'internal_error',
  announcements: 'restricted_action_thread_only_channel',
  muted: 'restricted_action',
  archived: 'is_archived',
  unavailable: 'service_unavailable',
  unconfirmed: 'fatal_error',
};
const UNCONFIRMED = 'the servers did not confirm the call in time; it may still take effect';

/** Slack's JavaScript client repeats a call after any status but 200, so only calls that are safe to repeat get another status. */
export function slackError({ code, message }: Problem): Response {
  const status = statusOf(code) === 429 || code === 'unavailable' ? statusOf(code) : 200;
  const error = status === 429 ? 'ratelimited' : (ERRORS[code] ?? code.replaceAll('-', '_'));
  const messages = [`[ERROR] ${code === 'unconfirmed' ? UNCONFIRMED : message}`];
  const body = JSON.stringify({ ok: false, error, response_metadata: { messages } });
  return respond(body, 'application/json', status, status === 200 ? {} : { 'Retry-After': '1' });
}
