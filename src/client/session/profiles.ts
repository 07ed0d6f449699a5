/** Subscribes to the profiles of the people whom a view draws (ADR 57). So a client loads what it shows, however large the chat. */

import type { Profile } from '../../chat/features/profiles';
import { fold } from '../../chat/names';
import type { QueryCall } from '../../chat/queries';
import type { Queries } from './queries';
import type { RowStore } from './row-store';

/** Each change gives a new object, so comparing two shows whether to draw again. */
export interface ProfileLookup {
  /** A person's profile; undefined while it loads, and null if they are gone or hidden. @param person their number, if known */
  of(nick: string, person?: number): Profile | null | undefined;
  /** The loaded profiles by case-folded nick. @param text also fetches those whose name or nick contains this text */
  search(text?: string): ReadonlyMap<string, Profile>;
}

/** Beyond this many people, those who were drawn longest ago are dropped. */
export const MAX_PEOPLE = 480;

/** A person's number, or else their case-folded nick. */
type Who = number | string;
const callFor = (who: Who): QueryCall => ({
  what: 'profile',
  args: typeof who === 'number' ? { person: who } : { nick: who },
});

type Source = Pick<RowStore, 'subscribe'> & Pick<Queries, 'queryQuietly'> & { state: { rows: Pick<RowStore, 'get'> } };

export class DrawnPeople {
  private subscribed: readonly Who[] = [];
  private readonly drawn = new Set<Who>();
  private hasChanged = false;
  private searched = '';
  private found: readonly Profile[] = [];

  constructor(
    private readonly client: Source,
    private readonly timers: { soon(task: () => void): void },
    private readonly draw: (profiles: ProfileLookup) => void,
  ) {}

  /** Has the view drawn again, once for all profiles that arrive together. */
  onChange(): void {
    if (!this.hasChanged) this.timers.soon(() => this.redraw());
    this.hasChanged = true;
  }

  private redraw(): void {
    this.hasChanged = false;
    const rowsOf = (who: Who) => this.client.state.rows.get(callFor(who))?.rows as readonly Profile[] | undefined;
    const loaded = [...this.found, ...this.subscribed.flatMap((who) => rowsOf(who) ?? [])];
    const byNick = new Map(loaded.map((one) => [fold(one.nick), one]));
    this.draw({
      of: (nick, person) => {
        if (this.drawn.size === 0) this.timers.soon(() => this.subscribe());
        this.drawn.add(person ?? fold(nick));
        const rows = rowsOf(person ?? fold(nick));
        return rows ? (rows[0] ?? null) : person ? undefined : byNick.get(fold(nick));
      },
      search: (text) => {
        if (text && text !== this.searched) this.timers.soon(() => text === this.searched && this.find(text));
        this.searched = text || this.searched;
        return byNick;
      },
    });
  }

  private subscribe(): void {
    const all = new Set([...this.drawn, ...this.subscribed]);
    const hasNew = all.size > this.subscribed.length;
    this.drawn.clear();
    this.subscribed = [...all].slice(0, MAX_PEOPLE);
    if (hasNew) this.client.subscribe(this, this.subscribed.map(callFor));
  }

  private find(text: string): void {
    this.client.queryQuietly({ type: 'query', what: 'find-profiles', args: { text } }, (answer) => {
      if (answer.type === 'answer') this.found = answer.rows as readonly Profile[];
      this.redraw();
    });
  }
}
