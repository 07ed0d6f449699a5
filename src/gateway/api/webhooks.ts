/**
 * Incoming webhooks (ADR 43). Most senders never retry, so a request is posted even if its sender has hung up. Requests are
 * deduplicated only by Idempotency-Key or GitHub's delivery ID: two equal bodies are two messages.
 */

import type { CommandOf, PlainCommand } from '../../chat/api/commands';
import { safeName } from '../../chat/values/attachments';
import type { AckEvent, ErrorEvent } from '../../client/session/events';
import { toDate } from '../../lib/format';
import type { Caller } from '../http/callers';
import { fail, HttpError, type Problem } from '../http/error';
import { inMemory, storeFile } from '../http/files';
import { type Form, isMultipart, MAX_WEBHOOK_BYTES, parseForm, queryOf, readBody } from '../http/input';
import type { Steps } from '../http/pacer';
import type { PendingRequest } from '../http/requests';
import { json, orThrow, respond, statusOf } from '../http/responses';
import { readForm, readWebhook, senderOf, type WebhookMessage, withNote } from '../webhooks/parse';
import { keyOf } from './operations';
import { pagedHeader } from './post-details';

/** A placeholder: the servers replace any room name from a webhook with that webhook's own room. */
const WEBHOOK_ROOM = 'own';
/** The timeout for storing the files of a multipart webhook. After it, the text is posted without them. */
export const FILES_MS = 15_000;
const NO_WEBHOOK: Problem = { code: 'not-found', message: 'there is no such webhook; it may have been removed' };
const NO_ROOM: Problem = { code: 'not-in-room', message: 'this webhook no longer has a room; add a new webhook' };
const EMPTY = 'The message is empty. Send bare text, or JSON like {"text": "backup done"}.';

/** Adapts an error for a webhook's sender. The token is part of the URL, so a wrong token is a 404 and not a 401. */
export function webhookError(why: Problem): Problem {
  return why.code === 'bad-token' ? NO_WEBHOOK : why.code === NO_ROOM.code ? NO_ROOM : why;
}

/** Posts a webhook request as a message or as alerts. Text beyond the message limit is truncated. @throws HttpError, SchemaError */
export async function postWebhook(request: PendingRequest, caller: Caller): Promise<Response> {
  const { textBytes } = caller.connection.limits;
  const { headers } = request.http.incoming;
  const contentType = headers['content-type'] ?? '';
  const sender = senderOf(headers);
  const body = await readBody(
    request,
    caller,
    MAX_WEBHOOK_BYTES,
    () => caller.joinLine(request),
    caller.stateForParsing,
  );
  const form = isMultipart(request) ? await parseForm(request, caller, body) : undefined;
  const files = form?.files ?? [];
  const read = () =>
    form
      ? readForm(form.fields, files.length > 0, textBytes, sender)
      : readWebhook(body, contentType, textBytes, sender);
  const message = await caller.parseInSteps(request, converted(read));
  if (!message) return new Response(null, { status: 204 });
  const { text } = message;
  // GitHub's delivery ID stays the same on redelivery, so it serves as an idempotency key. Gitea's does not; GitLab sends its own key.
  const delivery = sender.event?.host === 'github' && headers['x-github-delivery'];
  const key = keyOf(headers, caller) ?? (delivery ? caller.hashOf('delivery', String(delivery), body) : undefined);
  // Multipart boundaries change with each attempt, so hash a form's content and not its raw body.
  const ofFiles = files.flatMap((file) => [file.name, file.content]);
  const content = form ? [message.reports ? JSON.stringify(form.fields) : text, ...ofFiles] : [body];
  const digest = key ? caller.hashOf('body', ...content) : '';
  if (files.length === 0) {
    const { commands } = message;
    const ack = await caller.withAlerts(request, commands, () =>
      commands.length > 0
        ? postAll(request, caller, commands, key, digest).then(orThrow)
        : postHeartbeat(request, caller),
    );
    const isUrgent = message.kind === 'urgent';
    return confirmation(request, caller, text, ack, isUrgent ? await pagedHeader(caller, ack.position) : {});
  }
  if (caller.stateForParsing === 'valid') await caller.until('writable', request);
  const stored: CommandOf<'share'>[] = [];
  try {
    const commands = await storeFiles(request, caller, text, files, stored);
    const outcome = await postAll(request, caller, commands, key, digest, commands[0]?.type === 'say');
    return confirmation(request, caller, text, orThrow(outcome));
  } finally {
    // Cancel each upload, so that files without a message stop counting against the quota. The servers keep posted files.
    for (const { file } of stored) void caller.session.post({ type: 'cancel-upload', file });
  }
}

/**
 * Parses a webhook request, and builds the commands that post its content other than files (no commands if it is empty). Parsing and
 * building are one job in the CPU queue. As two jobs, many parsed requests could wait between them and fill the memory.
 */
function* converted(
  read: () => WebhookMessage | undefined,
): Steps<(WebhookMessage & { commands: readonly PlainCommand[] }) | undefined> {
  const message = read();
  if (!message) return undefined;
  const { text, kind, cards, reports } = message;
  if (reports) return { ...message, commands: (yield* reports).map((one) => ({ type: 'alert', room: '', ...one })) };
  if (text === '') return { ...message, commands: [] };
  return {
    ...message,
    commands: [cards ? { type: 'post-cards', room: '', cards, urgent: kind === 'urgent' } : say(text, kind)],
  };
}

/** Fires the webhook's test alert, whatever the request's body is. @throws HttpError */
export async function testWebhook(request: PendingRequest, caller: Caller): Promise<Response> {
  await readBody(request, caller, MAX_WEBHOOK_BYTES);
  request.markSubmitted();
  return confirmation(request, caller, '', orThrow(await caller.session.post({ type: 'test-alert', nick: '' })));
}

/** Treats an empty message as a heartbeat. @throws HttpError 400 unless the webhook expects heartbeats */
async function postHeartbeat(request: PendingRequest, { session }: Caller): Promise<AckEvent> {
  request.markSubmitted();
  const outcome = await session.post({ type: 'heartbeat' });
  if (outcome.type === 'error' && outcome.code === 'bad-text') fail('bad-request', EMPTY);
  return orThrow(outcome);
}

/**
 * Posts the commands of one webhook request. A request with files is normally posted as one message per file. If storing the files
 * failed, it is posted as a single text-only message instead (`isVariant`). A retry may take the other path than the first attempt, so
 * the two paths use different request hashes: the servers then refuse the retry's first command, and nothing is posted twice.
 * @returns the outcome of the first command
 * @throws HttpError if a later command fails
 */
async function postAll(
  request: PendingRequest,
  caller: Caller,
  commands: readonly PlainCommand[],
  key: string | undefined,
  digest: string,
  isVariant = false,
): Promise<AckEvent | ErrorEvent> {
  const postFirst = (asVariant: boolean) =>
    caller.post(commands[0] as PlainCommand, key, () => (asVariant ? caller.hashOf('fallback', digest) : digest));
  await caller.waitInLine(request);
  request.markSubmitted();
  const posted = postFirst(isVariant);
  // The session keeps commands in order, so the next request may proceed as soon as this request's last command is submitted.
  if (commands.length === 1) caller.leaveLine(request);
  const first = await posted;
  // `key-reused` may mean that an earlier attempt took the other path (with or without files). Use its hash to get its acknowledgement.
  if (first.type === 'error') return first.code === 'key-reused' ? postFirst(!isVariant) : first;
  const outcomes = commands
    .slice(1)
    .map((command, at) => caller.post(command, key && caller.hashOf(key, String(at + 1)), () => digest));
  caller.leaveLine(request);
  const failed = (await Promise.all(outcomes)).find((one) => one.type === 'error');
  if (failed) fail('unconfirmed', failed.message);
  return first;
}

function say(text: string, kind: WebhookMessage['kind'] = 'message'): PlainCommand {
  return { type: 'say', room: '', text, kind };
}

/**
 * Stores the files of a webhook request.
 * @param stored receives a `share` command for each file that was stored
 * @returns the commands to post: one per file, of which the first carries the text. If an upload fails or times out, a single command
 * with the text and a note that the files were left out
 */
async function storeFiles(
  request: PendingRequest,
  caller: Caller,
  text: string,
  files: Form['files'],
  stored: CommandOf<'share'>[],
): Promise<readonly PlainCommand[]> {
  const { limits, machine } = caller.connection;
  const timeout = new AbortController();
  // On a timeout, post only the text. A request without text keeps storing its files, but no longer holds up the webhook's later requests.
  const cancelTimeout = machine.timers.after(FILES_MS, () => (text ? timeout.abort() : caller.leaveLine(request)));
  try {
    for (const { name: wanted, content } of files) {
      const destination = { room: WEBHOOK_ROOM, name: safeName(wanted) };
      const file = await storeFile(request, caller.session, { ...destination, ...inMemory(content) }, timeout);
      stored.push({ type: 'share', ...destination, file, text: stored.length === 0 ? text : '' });
    }
    return stored;
  } catch (error) {
    if (!(error instanceof HttpError) || text === '' || statusOf(error.code) === 503) throw error;
    const why = error.code === 'cancelled' ? 'the upload took too long' : error.message;
    return [say(withNote(text, `[files were left out: ${why}]`, limits.textBytes))];
  } finally {
    cancelTimeout();
  }
}

/** The success response. Alertmanager requires exactly `ok`. Discord senders that pass `wait=true` expect a Discord message object. */
function confirmation(
  request: PendingRequest,
  { session }: Caller,
  content: string,
  { position }: AckEvent,
  otherHeaders = {},
): Response {
  const headers = { 'synod-position': String(position), ...otherHeaders };
  if (!/(?:^|&)wait=(?:true|1)(?:&|$)/i.test(queryOf(request))) return respond('ok', 'text/plain', 200, headers);
  const author = { id: String(session.person), username: session.nick, discriminator: '0000', avatar: null, bot: true };
  const message = { id: String(position), type: 0, channel_id: '0', author, content };
  const times = { timestamp: toDate(session.state.time).toISOString(), edited_timestamp: null };
  const unused = { attachments: [], embeds: [], mentions: [], mention_roles: [] };
  return json({ ...message, ...times, ...unused, mention_everyone: false, pinned: false, tts: false }, headers);
}
