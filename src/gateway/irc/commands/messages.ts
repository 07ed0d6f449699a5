/** The IRC commands that send and delete messages: PRIVMSG, NOTICE, TAGMSG, multiline BATCH and REDACT. */

import type { Command } from '../../../chat/api/commands';
import { type MessageKind, refuseTags } from '../../../chat/features/messages/messages';
import { safeName } from '../../../chat/values/attachments';
import { fold, isService } from '../../../chat/values/names';
import { explain } from '../../../chat/values/refusals';
import type { ErrorEvent } from '../../../client/session/events';
import { correctionIn } from '../../../client/text/correction';
import { plain, readText } from '../../../client/text/irc';
import { MAX_LINES } from '../capabilities';
import type { Connection } from '../connection';
import { indexOfId } from '../ids';
import { formatTags, type Tags } from '../message';
import { ERR, RPL } from '../numerics';
import { CONCAT, SPLITS } from '../relay';
import type { Reply } from '../reply';
import { clientTags, commandOf, TYPING, targetIn } from '../tag-messages';
import { type Call, type Commands, HOW_TO_LOG_IN, listOf, refuse, roomIn, roomOrNickIn, targetsIn } from './handler';

/** A multiline batch that the client is still sending. */
export interface OpenBatch {
  readonly id: string;
  readonly target: string;
  readonly tags: Tags;
  /** The reply to the opening BATCH command. The outcome of the post is sent through it. */
  readonly reply: Reply;
  /** The offsets in `text` at which a line continues the one before it. */
  readonly splits: number[];
  /** The number of lines received so far. */
  lines: number;
  kind: 'message' | 'notice';
  text: string;
}

/** The maximum number of targets (nicks and rooms) of one message. */
export const MAX_TARGETS = 8;
const MULTILINE = 'draft/multiline';
const REDACT_FAILURES: Readonly<Record<string, string>> = {
  'not-in-room': 'INVALID_TARGET',
  'no-such-message': 'UNKNOWN_MSGID',
};

export const MESSAGE_COMMANDS: Commands = {
  PRIVMSG: { help: 'PRIVMSG room|nick :text: say something', posts: true, run: (...call) => send(...call, 'message') },
  NOTICE: {
    help: 'NOTICE room|nick :text: say something that no bot answers',
    posts: true,
    run: (...call) => send(...call, 'notice'),
  },
  TAGMSG: { help: 'TAGMSG room|nick: send only tags, such as a reaction', posts: true, min: 1, run: tagMessage },
  REDACT: {
    help: 'REDACT room|nick [msgid]: delete a message for good; without a msgid, your last one',
    min: 1,
    run: redact,
  },
  BATCH: {
    help: 'BATCH +id draft/multiline room|nick, then lines, then BATCH -id: one text of several lines',
    posts: true,
    min: 1,
    run: batch,
  },
};

function send(connection: Connection, call: Call, kind: Exclude<MessageKind, 'action'>): void {
  const { params, tags, reply } = call;
  const [targets = '', text = ''] = params;
  // A NOTICE does not count as user activity, because clients send them automatically.
  if (kind === 'message') connection.onActive();
  if (tags.batch !== undefined) return addToBatch(connection, call, kind);
  // Report errors even for a NOTICE, although the RFCs forbid it: a bot must find out that its alert was not delivered.
  if (listOf(targets).length === 0) return reply.numeric(ERR.NORECIPIENT, 'No recipient given');
  if (text === '') return reply.numeric(ERR.NOTEXTTOSEND, 'No text to send');
  const read = readText(text, kind);
  if (read === 'ctcp') return connection.notice('CTCP requests are not supported, and are not passed on');
  post(connection, call, targetsIn(reply, targets, MAX_TARGETS), read);
}

/** Posts a text to each target, and ends the reply when all posts have an outcome. */
function post(
  connection: Connection,
  { tags, reply }: Pick<Call, 'tags' | 'reply'>,
  targets: readonly string[],
  { text, kind }: { readonly text: string; readonly kind: MessageKind },
): void {
  const relayed = connection.capabilities.has('message-tags') ? clientTags(tags) : {};
  const tagText = formatTags(relayed);
  // If the tags are not acceptable, post the message without them.
  const tagError = tagText === '' ? undefined : refuseTags(tagText, connection.gateway);
  if (targets.length > 1) reply.begin();
  const outcomes = targets.map(async (target) => {
    const name = roomOrNickIn(target);
    const correction =
      kind === 'message' && correctionIn(text, name, () => connection.recent.last(name, connection.me.author));
    if (correction) return postEdit(connection, correction, reply, target);
    const message = {
      text,
      kind,
      ...(tagText !== '' && !tagError && { tags: tagText, target: targetIn(name, relayed), inRoom: true }),
    };
    const upload = kind === 'message' ? uploadIn(text) : undefined;
    const command: Command = upload
      ? { type: 'share', room: name, text, ...upload, target: message.target, inRoom: true, isLink: true }
      : { type: 'say', room: name, ...message };
    const say = (sent: Command) =>
      connection.session.say(sent, (posted, { resends }) => connection.delivery.echo(posted, reply, resends));
    let outcome = await say(command);
    // An announcements room accepts only thread-only replies. IRC clients cannot request that, so resend a refused reply as thread-only.
    if (outcome.type === 'error' && outcome.code === 'announcements' && message.target)
      outcome = await say({ ...command, inRoom: false });
    if (outcome.type === 'error') return refuseMessage(connection, reply, target, outcome);
    const warning = tagError && `the message was posted without its tags: ${explain(tagError).message}`;
    if (warning) refuse(reply, { code: tagError.code, message: warning }, target);
    if (roomIn(target) !== undefined || kind === 'notice') return;
    const other = (await connection.session.query('whois', { nick: target }))?.[0];
    if (other?.away) reply.numeric(RPL.AWAY, target, other.away);
  });
  connection.commands.onPosted(reply, outcomes);
}

/** Finds the first link to an uploaded file in a text. The servers delete an upload unless the uploader posts it in a message. */
function uploadIn(text: string): { readonly file: string; readonly name: string } | undefined {
  const [, file, name = ''] = /\/files\/([0-9a-f]{32})\/([\w.%~-]+)/.exec(text) ?? [];
  return file === undefined ? undefined : { file, name: safeName(new URLSearchParams(`n=${name}`).get('n') ?? '') };
}

/** Posts an edit. The resulting edit event serves as the reply. */
async function postEdit(connection: Connection, command: Command, reply: Reply, target: string): Promise<void> {
  const outcome = await connection.delivery.postExpecting(command, reply);
  if (outcome.type === 'error') refuseMessage(connection, reply, target, outcome);
}

async function redact(connection: Connection, { params: [target = '', id = ''], reply }: Call): Promise<void> {
  const room = roomOrNickIn(target);
  const fail = (code: string, why: string) => {
    const about = code === 'INVALID_TARGET' ? [target] : [target, id || '*'];
    reply.fail('REDACT', code, ...about, why);
  };
  const index = id === '' ? connection.recent.last(room, connection.me.author)?.index : indexOfId(room, id);
  if (index === undefined) return fail('UNKNOWN_MSGID', 'There is no such message');
  const outcome = await connection.delivery.postExpecting({ type: 'delete', room, index }, reply);
  if (outcome.type === 'error') fail(REDACT_FAILURES[outcome.code] ?? 'REDACT_FORBIDDEN', outcome.message);
}

function refuseMessage(connection: Connection, reply: Reply, target: string, error: ErrorEvent): void {
  if (error.code === 'not-in-room') return reply.numeric(ERR.CANNOTSENDTOCHAN, target, error.message);
  const mayLogIn = isService(target) && connection.account === '';
  refuse(reply, mayLogIn ? { ...error, message: `${error.message}; ${HOW_TO_LOG_IN}` } : error, target);
}

function tagMessage(connection: Connection, { params: [targets = ''], tags, reply }: Call): void {
  const relayed = clientTags(tags);
  const [first = ''] = listOf(targets);
  if (TYPING in tags) connection.session.typing(roomOrNickIn(first), tags[TYPING] === 'active');
  if (Object.keys(relayed).length === 0) return;
  const outcomes = targetsIn(reply, targets, MAX_TARGETS).map(async (target) => {
    const room = roomOrNickIn(target);
    const outcome = await connection.delivery.postExpecting(commandOf(room, relayed), reply, 'tags');
    if (outcome.type === 'error') refuse(reply, outcome, target);
  });
  connection.commands.onPosted(reply, outcomes);
}

// ---- Several lines ------------------------------------------------------------------------------------------------

function batch(connection: Connection, { params, tags, reply }: Call): void {
  const [name = '', type, target = ''] = params;
  const { openBatch } = connection;
  if (name.startsWith('+')) {
    if (type !== MULTILINE || target === '' || openBatch)
      return failBatch(connection, reply, 'MULTILINE_INVALID', 'Only one multiline batch can be open at a time');
    connection.openBatch = { id: name.slice(1), target, tags, reply, splits: [], lines: 0, kind: 'message', text: '' };
    return;
  }
  if (!openBatch || name !== `-${openBatch.id}`) return;
  connection.openBatch = undefined;
  postBatch(connection, openBatch);
}

function postBatch(connection: Connection, { target, tags, reply, splits, kind, text }: OpenBatch): void {
  if (text.trim() === '') return failBatch(connection, reply, 'MULTILINE_INVALID', 'No text to send');
  const joined = { ...tags, [SPLITS]: splits.join('.') };
  // The tag that records where lines were split is optional. Omit it if the combined tags would be rejected.
  const fits = splits.length > 0 && !refuseTags(formatTags(joined), connection.gateway);
  post(connection, { tags: fits ? joined : tags, reply }, [target], { text, kind });
}

function addToBatch(connection: Connection, { params, tags, reply }: Call, kind: OpenBatch['kind']): void {
  const { openBatch, gateway } = connection;
  const [target = '', styled = ''] = params;
  const line = plain(styled);
  const isConcat = CONCAT in tags;
  const isValid = openBatch && openBatch.id === tags.batch && fold(openBatch.target) === fold(target);
  if (!isValid || (isConcat && styled === ''))
    return failBatch(connection, reply, 'MULTILINE_INVALID', 'This line does not belong to the open multiline batch');
  if (isConcat) openBatch.splits.push(openBatch.text.length);
  openBatch.text += isConcat || openBatch.lines === 0 ? line : `\n${line}`;
  openBatch.lines += 1;
  openBatch.kind = kind;
  if (openBatch.lines > MAX_LINES)
    return failBatch(connection, reply, 'MULTILINE_MAX_LINES', String(MAX_LINES), 'Too many lines');
  if (Buffer.byteLength(openBatch.text) > gateway.textBytes)
    return failBatch(connection, reply, 'MULTILINE_MAX_BYTES', String(gateway.textBytes), 'The text is too long');
}

/** Discards the client's unfinished multiline message, and sends the error as the reply to its opening BATCH command. */
function failBatch(connection: Connection, current: Reply, code: string, ...params: string[]): void {
  const reply = connection.openBatch?.reply ?? current;
  connection.openBatch = undefined;
  reply.fail('BATCH', code, ...params);
  reply.end();
}
