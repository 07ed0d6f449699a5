/**
 * Turns the body of a webhook into a message. Pure. Senders say little that is true in their `Content-Type`, so the body decides what
 * it is: JSON, a form with `payload=`, or bare text.
 */
import { isLongerThan, utf8Length } from '../../chat/text';
import { inertWithTabs } from '../../client/text/inert';
import { jsonText, WORD_KEYS } from './formats';
import { beginningOf } from './json';

/** Stands for the end of a message that is too long. */
const CUT = '\n[the rest was left out]';
/** `[ERROR] x` and `{web1} is up` are not meant as JSON. */
const MEANT_AS_JSON = /^(?:\[\s*)?\{\s*(?:["'\\]|$)/;
/** What is left of JSON when a shell has eaten its quotes. */
const UNQUOTED_JSON = /^\{\s*\w+\s*:/;
const PAYLOAD = /^(?:\w+=[^&\s]*&){0,16}payload=/;

const DECODER = new TextDecoder();
const ENCODER = new TextEncoder();

/**
 * @param mostBytes the longest message; at least 64
 * @returns a valid message, or a sentence that says why there is none
 */
export function readWebhook(
  body: Uint8Array,
  contentType: string,
  mostBytes: number,
): { text: string } | { problem: string } {
  const typed = DECODER.decode(body);
  const source = (payloadOf(typed.trim()) ?? typed).trim();
  const saysJson = /json/i.test(contentType);
  const json = parsed(source);
  if (json === undefined && (MEANT_AS_JSON.test(source) || (saysJson && UNQUOTED_JSON.test(source)))) {
    return { problem: 'The body begins like JSON, but is none. Check its quotes and line breaks, or send bare text.' };
  }
  const isJson = typeof json === 'object' || (typeof json === 'string' && saysJson);
  const { value, isCut } = beginningOf(isJson ? json : typed, WORD_KEYS);
  const text = tidy(isJson ? jsonText(value) : (value as string));
  if (text === '') return { problem: 'The message is empty. Send bare text, or JSON like {"text": "backup done"}.' };
  return { text: isCut || isLongerThan(text, mostBytes) ? cut(text, mostBytes) : text };
}

/** The JSON in a form. `curl -d 'payload={…}'` does not encode it. @returns undefined: it is no such form */
function payloadOf(body: string): string | undefined {
  const [start] = PAYLOAD.exec(body) ?? [];
  if (start === undefined) return undefined;
  const rest = body.slice(start.length);
  if (rest.startsWith('{') && parsed(rest) !== undefined) return rest;
  const payload = new URLSearchParams(`payload=${rest.split('&', 1)[0]}`).get('payload') ?? '';
  return payload.trimStart().startsWith('{') ? payload : undefined;
}

/** @returns undefined: it is no JSON */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Without colours, and without blank lines at its ends. The first line keeps its indent, as that of a table needs it. */
function tidy(text: string): string {
  const harmless = inertWithTabs(text.replace(/\r\n?/g, '\n')).trimEnd();
  return harmless.slice(harmless.lastIndexOf('\n', harmless.search(/\S/)) + 1);
}

function cut(text: string, mostBytes: number): string {
  const { read } = ENCODER.encodeInto(text, new Uint8Array(mostBytes - utf8Length(CUT)));
  return text.slice(0, read) + CUT;
}
