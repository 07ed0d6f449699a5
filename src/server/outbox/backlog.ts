/**
 * The people for whom one channel may have something to send, and the choice of its next notifications. Each channel has a
 * backlog and a capacity of its own, so a slow service delays no other channel.
 */

import { type Contact, type ContactMethod, Contacts, channelOf } from '../../chat/features/outbox/contact-methods';
import { UrgentMessages } from '../../chat/rules/escalations';
import type { ChatState } from '../../chat/state/state';
import type { PersonKey } from '../../chat/values/ids';
import { MAX_CONTACT_METHODS_OF_ONE, MINUTE_MS } from '../../chat/values/limits';
import { CHANNELS, type ChannelName } from '../../chat/values/outbox';
import { addCount } from '../../lib/multimap';
import type { InFlight } from '../../protocol/wire/outbox';
import { type Due, dueOf, KINDS } from './due';

/** The maximum number of one channel's notifications in one answer. */
const MAX_CHOSEN = 32;

export interface Chosen {
  readonly contact: Contact;
  readonly method: ContactMethod;
  readonly due: Extract<Due, { readonly type: 'announce' | 'withdraw' }>;
}

/** `againMs` is the time until more may be due; infinite if that needs a change of the state, or the end of an attempt. */
interface Choice {
  readonly chosen: readonly Chosen[];
  readonly againMs: number;
}

export class Backlog {
  /** The people who may have a notification due. Those whose notifications were chosen most recently come last. */
  readonly people: Set<PersonKey>;
  /**
   * The people whose notifications are held back by a pause or by quiet hours. At night that may be everybody, so they
   * are rechecked once a minute and not at each poll.
   */
  private readonly paused = new Set<PersonKey>();
  private checkedMinute = 0;

  constructor(
    private readonly channel: ChannelName,
    chat: ChatState,
  ) {
    this.people = new Set(chat.table(Contacts).byKey.keys());
  }

  /**
   * Chooses the next notifications: the most urgent first, and otherwise round-robin among people.
   * @param time the log's wall time
   * @param inFlight the channel's notifications that the gateway is still sending
   */
  choose(chat: ChatState, time: number, inFlight: readonly InFlight[]): Choice {
    this.recheckPaused(time);
    const free = CHANNELS[this.channel].maxInFlight - inFlight.length;
    const { chosen: candidates, againMs } = free > 0 ? this.scan(chat, time, inFlight) : NOTHING;
    const chosen = candidates.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, Math.min(free, MAX_CHOSEN));
    for (const { person } of chosen.map(({ contact }) => contact))
      if (this.people.delete(person)) this.people.add(person);
    // A gateway that has no capacity left need not be told to poll at once, because it polls when an attempt ends.
    const hasMore = chosen.length === MAX_CHOSEN && free > MAX_CHOSEN;
    const nextMinuteMs = this.paused.size > 0 ? Math.ceil(MINUTE_MS - (time % MINUTE_MS)) : Number.POSITIVE_INFINITY;
    return { chosen, againMs: hasMore ? 0 : Math.min(againMs, nextMinuteMs) };
  }

  /** Finds what is due for everybody who is being paged, and for others until an answer is full. Forgets those who have nothing waiting. */
  private scan(chat: ChatState, time: number, inFlight: readonly InFlight[]): Choice {
    const busy = new Set(inFlight.map(({ id }) => id));
    const perPerson = new Map<number | undefined, number>();
    for (const { person } of inFlight) addCount(perPerson, person, 1);
    const asked = Array.from(chat.table(UrgentMessages).values('asked'), (one) => chat.personNumbered(Number(one)));
    const paged = new Set(asked.flatMap((one) => (one && this.people.has(one.key) ? one.key : [])));
    const share = Math.min(MAX_CONTACT_METHODS_OF_ONE, CHANNELS[this.channel].maxInFlight / 2);
    const chosen: Chosen[] = [];
    let againMs = Number.POSITIVE_INFINITY;
    for (const person of new Set([...paged, ...this.people])) {
      if (chosen.length >= MAX_CHOSEN && !paged.has(person)) break;
      const contact = chat.table(Contacts).get(person) as Contact;
      // Attempts for contact methods that were since removed count too. Otherwise one person could take up the channel's
      // whole capacity by subscribing again and again.
      let free = share - (perPerson.get(chat.people.get(person)?.number) ?? 0);
      let isIdle = true;
      for (const method of contact?.methods.filter((one) => channelOf(one) === this.channel) ?? []) {
        const due = dueOf(chat, contact, method, time);
        if (due?.type === 'paused') this.paused.add(person);
        if (!due || due.type === 'paused') continue;
        isIdle = false;
        if (busy.has(method.number)) continue;
        if (due.type === 'later') againMs = Math.min(againMs, due.afterMs);
        else if (free > 0) {
          chosen.push({ contact, method, due });
          free -= 1;
        }
      }
      if (isIdle) this.people.delete(person);
    }
    return { chosen, againMs };
  }

  private recheckPaused(time: number): void {
    const minute = Math.floor(time / MINUTE_MS);
    if (minute === this.checkedMinute) return;
    this.checkedMinute = minute;
    for (const person of this.paused) this.people.add(person);
    this.paused.clear();
  }
}

const NOTHING: Choice = { chosen: [], againMs: Number.POSITIVE_INFINITY };

function rankOf({ due }: Chosen): number {
  return due.type === 'withdraw' ? KINDS.message.rank : due.rank;
}
