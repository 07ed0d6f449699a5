/** One call of the Web API: its arguments, and the commands that it submits. Its methods throw HttpError. */
import type { Command } from '../../chat/commands';
import type { MessageEvent } from '../../client/session/events';
import type { Caller } from '../http/api/callers';
import { orThrow } from '../http/api/responses';
import type { PendingRequest } from '../http/requests';
import { fail } from '../http-error';
import { type Fields, stringOf, truncateJson } from '../webhooks/json';
import { cleanText } from '../webhooks/parse';
import { plainMessage } from '../webhooks/slack-message';
import { personOf, roomQueryOf } from './ids';
import { Lookup, whichRoom } from './lookup';

/** The maximum number of different users and channels that one message names. Each costs a query. */
const MAX_REFERENCES = 500;

/** What a URL permits without a token: opening a WebSocket, or uploading the file with this secret and size. */
export interface Grants {
  readonly socket: object;
  readonly upload: { readonly secret: string; readonly bytes: number };
}

export class Call extends Lookup {
  /** @param grant makes a short-lived URL that acts for the caller */
  constructor(
    caller: Caller,
    url: string,
    private readonly request: PendingRequest,
    private readonly args: Fields,
    readonly grant: <Use extends keyof Grants>(use: Use, details: Grants[Use]) => string,
  ) {
    super(caller, url);
  }

  /** @returns '' for a missing argument. A list is joined with commas, as in a form */
  text(name: string): string {
    return [this.args[name]].flat().map(stringOf).join().toWellFormed();
  }

  flag(name: string): boolean {
    return /^(?:1|true)$/i.test(this.text(name));
  }

  /** @returns 0 for a missing argument */
  count(name: string, error = 'invalid_arguments'): number {
    return /^\d{0,15}$/.test(this.text(name))
      ? Number(this.text(name))
      : fail(error, `${name} has to be a whole number`);
  }

  /** An argument that a form has as a JSON string. */
  json(name: string, error = `invalid_${name}`): unknown {
    const value = this.args[name] || undefined;
    try {
      return typeof value === 'string' ? JSON.parse(value) : value;
    } catch {
      return fail(error, `${name} is not valid JSON`);
    }
  }

  channel() {
    return this.room(this.text('channel'));
  }

  /** The message that `channel` and a timestamp name, and the fields by which a command names it. */
  async target(argument: string) {
    const room = await this.channel();
    const message = await this.message(room, this.text(argument));
    if (message.deleted) fail('message_not_found', 'the message was deleted');
    return { room, message, at: { room: whichRoom(room), index: message.index } };
  }

  /** The Markdown for a text argument together with `blocks` and `attachments`; '' if they show nothing. */
  async content(argument = 'text'): Promise<string> {
    if (this.text('markdown_text')) return cleanText(this.text('markdown_text'));
    const sent = { text: this.text(argument), blocks: this.json('blocks'), attachments: this.json('attachments') };
    const { value, isCut } = truncateJson(sent, []);
    const ids = new Set(JSON.stringify(value).match(/(?<=<[@#]|_id":")[UC]0[\dA-Z]{9,11}/g));
    if (isCut || ids.size > MAX_REFERENCES)
      fail('msg_too_long', 'the message has too much text, or too many blocks or mentions');
    const names = new Map<string, string | undefined>();
    for (const id of ids) {
      if (personOf(id)) names.set(id, (await this.rows('users', { person: personOf(id) }))?.[0]?.nick);
      else names.set(id, (await this.rows('own-rooms', roomQueryOf(id)))?.[0]?.name);
    }
    return cleanText(plainMessage(value, { nameOf: (id) => names.get(id), mayQuote: () => true, leaveOut() {} }));
  }

  /** Submit only after all lookups: one that failed afterwards would make the client repeat the call. */
  async submit(command: Command): Promise<void> {
    this.request.markSubmitted();
    orThrow(await this.caller.session.post(command));
  }

  /** Like `submit`, for a command that posts a message. */
  async post(command: Command): Promise<MessageEvent> {
    const posted: MessageEvent[] = [];
    this.request.markSubmitted();
    orThrow(await this.caller.session.say(command, (message) => posted.push(message)));
    return posted[0] as MessageEvent;
  }
}
