/** Validates arguments at run time, as callers may not use TypeScript, and builds commands. Throws SynodError `bad-option`. */
import { type Command, type CommandOf, PUBLIC_COMMANDS } from '../../chat/api/commands';
import { Cards } from '../../chat/values/cards';
import { type Fields, fromJson, SchemaError, type ValuesOf } from '../../lib/schema';
import { EDIT_FIELDS, editCommandOf, TEXT_OR_CARDS } from '../session/content';
import type { ChatCommand, Content, PostOptions } from './chat';
import { SynodError } from './error';

export function badOption(name: string, allowed: string): SynodError {
  return new SynodError('bad-option', `${name} has to be ${allowed}`);
}

export function checkTexts(given: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(given)) if (typeof value !== 'string') throw badOption(name, 'a string');
}

export function checkNumber(name: string, value: unknown, min: number, max = Number.MAX_SAFE_INTEGER): void {
  if (Number.isInteger(value) && Number(value) >= min && Number(value) <= max) return;
  throw badOption(name, `a whole number from ${min} ${max === Number.MAX_SAFE_INTEGER ? 'on' : `to ${max}`}`);
}

export function checkSignal(signal: unknown): void {
  if (signal !== undefined && !(signal instanceof AbortSignal)) throw badOption('signal', 'an AbortSignal');
}

export function messageCommandOf(
  room: string,
  content: Content,
  options: PostOptions = {},
): CommandOf<'say' | 'post-cards'> {
  const { target, inRoom, isNotice, urgent } = options;
  checkTexts({ room });
  if (target !== undefined) checkNumber('target', target, 1);
  const where = { room, target, ...(inRoom && { inRoom: true }) };
  if (Array.isArray(content)) {
    if (isNotice) throw badOption('isNotice', 'false for cards');
    return { type: 'post-cards', ...where, ...valuesOf({ cards: Cards }, { cards: content }), urgent: Boolean(urgent) };
  }
  if (typeof content !== 'string') throw badOption('text', 'a string');
  if (urgent && isNotice) throw badOption('isNotice', 'false for an urgent message');
  const kind = urgent ? 'urgent' : isNotice ? 'notice' : 'message';
  return { type: 'say', ...where, text: content, kind };
}

export function commandOf(given: ChatCommand): Command {
  if (given?.type === 'edit') {
    const edit = editCommandOf(valuesOf(EDIT_FIELDS, given));
    if (edit) return edit;
    throw new SynodError('bad-option', TEXT_OR_CARDS);
  }
  const described = PUBLIC_COMMANDS.find(({ type }) => type === given?.type);
  if (!described) throw badOption('type', 'the name of a command');
  return { type: described.type, ...valuesOf(described.fields, given) } as Command;
}

function valuesOf<Described extends Fields>(fields: Described, given: object): ValuesOf<Described> {
  try {
    return fromJson(fields, given);
  } catch (error) {
    throw error instanceof SchemaError ? new SynodError('bad-option', error.message) : error;
  }
}
