/**
 * The responses to one command, with IRCv3 labeled-response support. If the command had a label, a single response carries it,
 * several responses are wrapped in a labeled batch, and an empty response becomes an ACK.
 */
import { bytesLeft, type OutgoingMessage, type Tags } from './message';
import { joinWithin } from './text';

/** What a reply needs of its connection. */
interface Client {
  readonly server: string;
  readonly nick: string;
  write(answer: OutgoingMessage): void;
  newBatch(): string;
}

export class Reply {
  private first: OutgoingMessage | undefined;
  /** The ID of the labeled batch; '' until there are several responses. */
  private batch = '';
  private isOver = false;

  /** @param label the command's label. With '', each response is written at once */
  constructor(
    private readonly client: Client,
    private readonly label = '',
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

  /** Sends an IRCv3 standard reply. @param params its context, and then its description */
  fail(command: string, code: string, ...params: readonly string[]): void {
    this.send({ command: 'FAIL', params: [command, code, ...params] });
  }

  send(answer: OutgoingMessage): void {
    if (this.label === '' || this.isOver) return this.client.write(answer);
    if (this.batch !== '') return this.client.write(tagged(answer, { batch: this.batch }));
    if (!this.first) {
      this.first = answer;
      return;
    }
    this.begin();
    this.send(answer);
  }

  /** Sends the complete response. If that is one line or one batch, it carries the label itself and needs no outer batch. */
  only(answers: readonly OutgoingMessage[]): void {
    const [first, ...rest] = answers;
    const isOne = rest.length === 0 || first?.command === 'BATCH';
    if (!first || this.label === '' || this.isOver || this.first || this.batch !== '' || !isOne) {
      for (const answer of answers) this.send(answer);
      return;
    }
    this.isOver = true;
    this.client.write(tagged(first, { label: this.label }));
    for (const answer of rest) this.client.write(answer);
  }

  /** Opens the labeled batch now, for a command that will have several responses, so that the first one is not held back. */
  begin(): void {
    if (this.label === '' || this.batch !== '' || this.isOver) return;
    this.batch = this.client.newBatch();
    const start = { command: 'BATCH', params: [`+${this.batch}`, 'labeled-response'] };
    this.client.write(tagged(start, { label: this.label }));
    const { first } = this;
    this.first = undefined;
    if (first) this.send(first);
  }

  end(): void {
    if (this.label === '' || this.isOver) return;
    this.isOver = true;
    if (this.batch !== '') this.client.write({ command: 'BATCH', params: [`-${this.batch}`] });
    else this.client.write(tagged(this.first ?? { command: 'ACK', params: [] }, { label: this.label }));
  }
}

function tagged(answer: OutgoingMessage, tags: Tags): OutgoingMessage {
  return { ...answer, tags: { ...answer.tags, ...tags } };
}
