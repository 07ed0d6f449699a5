/**
 * Slack's `chat.startStream`, `chat.appendStream` and `chat.stopStream`, with which a bot sends an answer in chunks. A stream is one
 * message that each call edits. That message is the stream's only state, so any gateway can continue it (ADR 59).
 */
import { OPEN_END } from '../../chat/values/mentions';
import { type Fields, fieldsOf, listOf, stringOf } from '../../client/text/slack/json';
import { fail } from '../http/error';
import { tooMany } from '../http/responses';
import { marked } from '../webhooks/plain-text';
import type { Call } from './call';
import { channelId } from './ids';
import { sourceOf, splitAtOpenCode } from './mrkdwn';

/** The least time between two edits of a stream. Each sends the whole text to every reader. */
export const APPEND_MS = 250;
/** How many times an append is retried because another gateway has edited the message in the meantime. */
const MAX_CONFLICTS = 8;

/** A chunk may end in half a surrogate pair. Until the next chunk, that half is stored as an invisible character from U+E0400 on. */
const HALF_PAIR = /[\ud800-\udbff]$/;
/** With the flag `u` in place of `v`, Node 26 does not find a character above U+FFFF at the end of a text. */
const WAITING_HALF = /[\u{e0400}-\u{e07ff}]$/v;
const WAITING_OFFSET = 0xe0400 - 0xd800;
const shiftedBy = (offset: number) => (one: string) => String.fromCodePoint((one.codePointAt(0) ?? 0) + offset);

function chunksOf(call: Call): Fields[] {
  const first = { type: 'markdown_text', text: call.text('markdown_text', true) };
  return [first, ...listOf(call.json('chunks')), { blocks: call.json('blocks') }].map(fieldsOf);
}

/** Appends chunks to a stream's text. The earlier text is converted again, because a chunk can end inside a mention or inside code. */
export async function streamText(call: Call, chunks = chunksOf(call), earlier = '', end = OPEN_END): Promise<string> {
  const blocks: unknown[] = [];
  let text = earlier.replace(WAITING_HALF, shiftedBy(-WAITING_OFFSET));
  for (const chunk of chunks) {
    if (chunk.type === 'markdown_text') text += stringOf(chunk.text);
    if (listOf(chunk.blocks).length === 0) continue;
    blocks.push({ type: 'markdown', text }, chunk.blocks);
    text = '';
  }
  // Disable mentions after an unclosed backtick. A later chunk may turn them into code, and a notification cannot be taken back.
  const withOpenCode = () => {
    const [settled, open] = splitAtOpenCode(text);
    return (settled + marked(open, 'keywords')).replace(HALF_PAIR, shiftedBy(WAITING_OFFSET));
  };
  if (end) text = await call.parse(withOpenCode);
  return call.markdownOf({ blocks: [...blocks, { type: 'markdown', text: text + end }] });
}

/** The latest edit in progress for each stream. While it waits for the previous edit, further appends are merged into its `chunks`. */
const latestEdits = new Map<
  string,
  { readonly chunks: Fields[]; readonly result: Promise<unknown>; isOpen: boolean }
>();

/** Appends to a stream or ends it. Calls take effect in their order of arrival, even if the bot does not wait for the responses. */
export async function continueStream(call: Call, action: 'append' | 'stop'): Promise<unknown> {
  const key = call.caller.hashOf(call.url, call.text('channel'), call.text('ts'));
  const before = latestEdits.get(key);
  const chunks = chunksOf(call);
  if (before?.isOpen && action === 'append') {
    call.request.markSubmitted();
    for (const chunk of chunks) before.chunks.push(chunk);
    return before.result;
  }
  const result: Promise<unknown> = Promise.allSettled([before?.result]).then(() => {
    latest.isOpen = false;
    return edit(call, chunks, action);
  });
  const latest = { chunks, result, isOpen: action === 'append' };
  latestEdits.set(key, latest);
  return result.finally(() => latestEdits.get(key) === latest && latestEdits.delete(key));
}

async function edit(call: Call, chunks: Fields[], action: 'append' | 'stop') {
  for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts += 1) {
    const { room, message, at } = await call.target('ts');
    if (message.author !== call.self) fail('message_not_owned_by_app', 'a bot can continue only its own streams');
    if (!message.text.endsWith(OPEN_END))
      fail('message_not_in_streaming_state', 'the message is not a stream, or its stream was stopped');
    const earlier = sourceOf({ ...message, text: message.text.slice(0, -OPEN_END.length) });
    const text = (await streamText(call, chunks, earlier, action === 'stop' ? '' : OPEN_END)) || '…';
    const edited = await call.toSlackMessage(room, { ...message, text, mentions: [], groups: [] });
    const response = { channel: channelId(room), ts: edited.ts, ...(action === 'stop' && { message: edited }) };
    if (text === message.text) return response;
    // Only one edit can replace each version of the text (`submitFirst`), so this pause limits the edit rate across all gateways.
    if (action === 'append' || conflicts > 0) await call.pause(APPEND_MS);
    if (await call.submitFirst(`${message.position} ${message.text}`, { type: 'edit', ...at, text })) return response;
  }
  throw tooMany('other API calls are updating this streamed message');
}
