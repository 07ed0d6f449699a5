/**
 * The answers to one command. If the client has labeled it, it can tell which they are: a single answer has the label, several are in
 * a batch, and if there are none, an ACK says so (IRCv3 labeled responses).
 */
import type { Answer, Tags } from './message';

export class Reply {
  private first: Answer | undefined;
  /** The batch that has the answers; '' until there are several. */
  private batch = '';
  private isOver = false;

  /** @param label '' for none @param write sends an answer now @param newBatch makes the name of a batch */
  constructor(
    readonly label: string,
    private readonly server: string,
    private readonly write: (answer: Answer) => void,
    private readonly newBatch: () => string,
  ) {}

  send(answer: Answer): void {
    if (this.label === '' || this.isOver) return this.write(answer);
    if (this.batch !== '') return this.write(tagged(answer, 'batch', this.batch));
    if (!this.first) {
      this.first = answer;
      return;
    }
    this.begin();
    this.send(answer);
  }

  /** These are all answers, and they belong together: one line, or the lines of one batch. */
  only(answers: readonly Answer[]): void {
    const [first, ...rest] = answers;
    const isOne = rest.length === 0 || first?.command === 'BATCH';
    if (!first || this.label === '' || this.isOver || this.first || this.batch !== '' || !isOne) {
      for (const answer of answers) this.send(answer);
      return;
    }
    this.isOver = true;
    this.write(tagged(first, 'label', this.label));
    for (const answer of rest) this.write(answer);
  }

  /** Several answers will come. The first ones are sent at once, and not only when the last one is known. */
  begin(): void {
    if (this.label === '' || this.batch !== '' || this.isOver) return;
    this.batch = this.newBatch();
    this.write(this.batchLine(`+${this.batch}`, 'labeled-response'));
    const { first } = this;
    this.first = undefined;
    if (first) this.send(first);
  }

  end(): void {
    if (this.label === '' || this.isOver) return;
    this.isOver = true;
    if (this.batch !== '') this.write({ source: this.server, command: 'BATCH', params: [`-${this.batch}`] });
    else this.write(tagged(this.first ?? { source: this.server, command: 'ACK', params: [] }, 'label', this.label));
  }

  private batchLine(name: string, kind: string): Answer {
    return { tags: new Map([['label', this.label]]), source: this.server, command: 'BATCH', params: [name, kind] };
  }
}

export function tagged(answer: Answer, name: string, value: string): Answer {
  const tags: Tags = new Map([...(answer.tags ?? []), [name, value]]);
  return { ...answer, tags };
}
