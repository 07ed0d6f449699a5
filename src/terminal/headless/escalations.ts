/**
 * Prints a notice in `--plain` mode for each urgent message that pages the user, and repeats it until the paging stops.
 * This includes rooms whose ordinary messages are not printed.
 */

import { queryOf, type RowOf } from '../../chat/api/queries';
import { URGENT_REPEAT_MS } from '../../chat/values/limits';
import { roomLabel } from '../../chat/values/names';
import type { Client } from '../../client/session/client';
import type { ClientEvent } from '../../client/session/events';
import { sanitizeLine } from '../../client/text/sanitize';

type Escalation = RowOf<'urgent-messages'>;

interface Reader {
  write(text: string): void;
  /** Whether an ordinary notification from this room would be suppressed, by a pause or because the room is muted. */
  isSilenced(room: string): boolean;
  ring(): void;
}

export class Escalations {
  private waiting: readonly Escalation[] = [];
  private allowsUrgent = true;
  private repeat: NodeJS.Timeout | undefined;

  constructor(
    client: Pick<Client, 'subscribe'>,
    private readonly reader: Reader,
  ) {
    // Subscribe to the user's setting first, because it decides whether an urgent message rings during a pause.
    client.subscribe(this, [queryOf('urgent-setting'), queryOf('urgent-messages')]);
  }

  /** Handles an update of the user's urgent messages or of their setting for them. Returns false for any other event. */
  take(event: ClientEvent): boolean {
    if (event.type !== 'answer' || !event.isNews) return false;
    if (event.what === 'urgent-setting') this.allowsUrgent = event.rows[0]?.on ?? true;
    if (event.what !== 'urgent-messages') return event.what === 'urgent-setting';
    const before = this.waiting;
    this.waiting = event.rows.filter(({ state }) => state === 'waiting');
    for (const escalation of without(before, this.waiting)) this.tell(escalation, 'no longer pages you');
    if (without(this.waiting, before).length > 0) this.announce();
    return true;
  }

  private announce(): void {
    clearTimeout(this.repeat);
    if (this.waiting.length === 0) return;
    for (const escalation of this.waiting) this.tell(escalation, 'pages you: /inbox shows it, /ack acknowledges it');
    if (this.allowsUrgent || this.waiting.some(({ room }) => !this.reader.isSilenced(room))) this.reader.ring();
    this.repeat = setTimeout(() => this.announce(), URGENT_REPEAT_MS).unref();
  }

  private tell({ room, index }: Escalation, what: string): void {
    this.reader.write(`-- urgent message ${index} in ${sanitizeLine(roomLabel(room))} ${what}\n`);
  }
}

function without(escalations: readonly Escalation[], others: readonly Escalation[]): readonly Escalation[] {
  return escalations.filter(({ room, index }) => !others.some((one) => one.room === room && one.index === index));
}
