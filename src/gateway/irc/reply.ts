/**
 * The responses to one command, with IRCv3 labeled-response support. If the command had a label, a single response carries it,
 * several responses are wrapped in a labeled batch, and an empty response becomes an ACK.
 */

import { joinWithin } from '../../client/text/irc';
import type { Connection } from './connection';
import { bytesLeft, type OutgoingMessage, type Tags } from './message';

export class Reply {
  /** The command's first response. It is held back because it must be wrapped in an IRC batch if a second one follows. */
  private first: OutgoingMessage | undefined;
  /** The ID of the labeled batch; '' until there are several responses. */
  private batch = '';

  /** @param label the command's IRCv3 `label` tag, which is cleared when the reply ends. Without a label, responses are sent at once */
  constructor(
    private readonly client: Connection,
    private label = '',
  ) {}

  /** Sends a numeric reply. The nick is added as its first parameter. */
  numeric(command: string, ...params: readonly string[]): void {
    this.send({ command, params: [this.client.nick || '*', ...params] });
  }

  /** Sends a list as the last parameter of a numeric, split over as many lines as needed. Sends nothing for an empty list. */
  list(command: string, params: readonly string[], items: readonly string[], separator = ' '): void {
    const bytes = bytesLeft(this.client.server, command, [this.client.nick || '*', ...params, '']);
    for (const part of joinWithin(items, separator, bytes)) this.numeric(command, ...params, part);
  }

  /**
   * Sends an IRCv3 standard reply.
   * @param params its context, and then its description
   */
  fail(command: string, code: string, ...params: readonly string[]): void {
    this.send({ command: 'FAIL', params: [command, code, ...params] });
  }

  send(response: OutgoingMessage): void {
    if (this.label === '') return this.client.write(response);
    if (this.batch !== '') return this.client.write(tagged(response, { batch: this.batch }));
    if (!this.first) {
      this.first = response;
      return;
    }
    this.begin();
    this.send(response);
  }

  /** Sends the complete response. If that is one line or one batch, it carries the label itself and needs no outer batch. */
  only(responses: readonly OutgoingMessage[]): void {
    const isOne = responses.length === 1 || responses[0]?.command === 'BATCH';
    const isAlone = isOne && !this.first && this.batch === '';
    for (const response of responses) {
      this.send(response);
      if (isAlone) this.end();
    }
  }

  /** Opens the labeled batch now, for a command that will have several responses, so that the first one is not held back. */
  begin(): void {
    if (this.label === '' || this.batch !== '') return;
    this.batch = this.client.newBatch();
    const start = { command: 'BATCH', params: [`+${this.batch}`, 'labeled-response'] };
    this.client.write(tagged(start, { label: this.label }));
    if (this.first) this.send(this.first);
  }

  end(): void {
    if (this.label === '') return;
    if (this.batch !== '') this.client.write({ command: 'BATCH', params: [`-${this.batch}`] });
    else this.client.write(tagged(this.first ?? { command: 'ACK', params: [] }, { label: this.label }));
    this.label = '';
  }
}

/** Adds tags to a response without overwriting its own, so that a line of a nested batch keeps its `batch` tag. */
function tagged(response: OutgoingMessage, tags: Tags): OutgoingMessage {
  return { ...response, tags: { ...tags, ...response.tags } };
}
