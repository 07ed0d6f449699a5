/** Web Push for IRC clients on phones: `soju.im/webpush`, and the same as `draft/webpush`. */
import type { Connection } from '../connection';
import { parseTags } from '../message';
import type { Call, Commands } from './handler';

export const PUSH_COMMANDS: Commands = {
  WEBPUSH: {
    help: 'WEBPUSH REGISTER endpoint keys, WEBPUSH UNREGISTER endpoint: push notifications on your phone',
    run: webPush,
  },
};

const FAILURES: Readonly<Record<string, string>> = {
  'not-allowed': 'INTERNAL_ERROR',
  'list-full': 'MAX_REGISTRATIONS',
  ended: 'INTERNAL_ERROR',
};

async function webPush(connection: Connection, { params, reply }: Call): Promise<void> {
  const { session, gateway, capabilities } = connection;
  const [verb = '', endpoint = '', keys = ''] = [params[0]?.toUpperCase(), ...params.slice(1)];
  const about = [verb, endpoint].map((word) => (/^[^\s:]\S*$/.test(word) ? word : '*'));
  const fail = (code: string, why: string) => reply.fail('WEBPUSH', code, ...about, why);
  const isValid = params.length === (verb === 'REGISTER' ? 3 : verb === 'UNREGISTER' ? 2 : -1);
  if (!isValid) return fail('INVALID_PARAMS', 'Use REGISTER endpoint keys, or UNREGISTER endpoint');
  const [p256dh = '', auth = ''] = ['p256dh', 'auth'].map((name) => parseTags(keys)[name]?.replace(/=+$/, ''));
  const form = capabilities.has('draft/message-redaction') ? 'irc-redact' : 'irc';
  const outcome = await session.post(
    verb === 'REGISTER'
      ? { type: 'subscribe', endpoint, p256dh, auth, form, vapid: gateway.pushes.vapid, ignored: [] }
      : { type: 'unsubscribe', endpoint },
  );
  if (outcome.type === 'error') return fail(FAILURES[outcome.code] ?? 'INVALID_PARAMS', outcome.message);
  reply.send({ command: 'WEBPUSH', params: [verb, endpoint] });
}
