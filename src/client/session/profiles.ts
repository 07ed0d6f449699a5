/**
 * Subscribes to the profiles of only those people who appear on screen (ADR 57), so that the amount that a client loads
 * does not depend on the size of the chat.
 */

import type { QueryCall } from '../../chat/api/queries';
import type { Profile } from '../../chat/features/profiles/profiles';
import type { PersonRef } from '../../chat/values/ids';
import { fold } from '../../chat/values/names';
import { setBounded } from '../../lib/bounded-map';
import type { Queries } from './queries';
import type { RowStore } from './row-store';

/**
 * Looks up profiles. Every change creates a new lookup object, so a view can compare by identity to decide whether to
 * redraw.
 */
export interface ProfileLookup {
  /** A person's profile; undefined while it loads, and null if they are gone or hidden. */
  of(who: PersonRef): Profile | null | undefined;
  /** Returns the loaded profiles by case-folded nick. With `text`, also starts loading the profiles whose name or nick contains it. */
  search(text?: string): ReadonlyMap<string, Profile>;
}

/**
 * Max profiles that are subscribed to at once. If more people are on screen, they take turns: each stays subscribed
 * until their profile has arrived.
 */
export const MAX_PEOPLE = 480;

const callFor = (nick: PersonRef): QueryCall => ({ what: 'profile', args: { nick } });

type Source = Pick<RowStore, 'subscribe'> & Pick<Queries, 'queryQuietly'> & { state: { rows: Pick<RowStore, 'get'> } };

export class DrawnPeople {
  private subscribed: readonly PersonRef[] = [];
  private readonly drawn = new Set<PersonRef>();
  /** The last profile received for each person. It is kept after the subscription has ended. */
  private readonly known = new Map<PersonRef, Profile | null>();
  private hasChanged = false;
  private searched = '';
  private found: readonly Profile[] = [];

  constructor(
    private readonly client: Source,
    private readonly timers: { soon(task: () => void): void },
    private readonly draw: (profiles: ProfileLookup) => void,
  ) {}

  /** Schedules one redraw for all the profiles that arrive together. */
  onChange(): void {
    if (!this.hasChanged) this.timers.soon(() => this.redraw());
    this.hasChanged = true;
  }

  private redraw(): void {
    this.hasChanged = false;
    for (const who of this.subscribed) {
      const answer = this.client.state.rows.get(callFor(who));
      if (answer) setBounded(this.known, who, (answer.rows[0] ?? null) as Profile | null);
    }
    const loaded = [...this.found, ...this.subscribed.flatMap((who) => this.known.get(who) ?? [])];
    const byNick = new Map(loaded.map((one) => [fold(one.nick), one]));
    this.draw({
      of: (given) => {
        const who = typeof given === 'string' ? fold(given) : given;
        if (this.drawn.size === 0) this.timers.soon(() => this.subscribe());
        this.drawn.add(who);
        return this.known.has(who) || typeof who === 'number' ? this.known.get(who) : byNick.get(who);
      },
      search: (text) => {
        if (text && text !== this.searched) this.timers.soon(() => text === this.searched && this.find(text));
        this.searched = text || this.searched;
        return byNick;
      },
    });
  }

  private subscribe(): void {
    const before = new Set(this.subscribed);
    // Only a person whose profile is still missing may displace an existing subscription. Otherwise, with more than
    // `MAX_PEOPLE` on screen, they would displace each other for ever.
    const rank = (who: PersonRef) => (!this.known.has(who) ? 0 : before.has(who) ? 1 : 2);
    const drawn = [...this.drawn].sort((a, b) => rank(a) - rank(b));
    this.drawn.clear();
    this.subscribed = [...new Set([...drawn, ...before])].slice(0, MAX_PEOPLE);
    if (this.subscribed.some((who) => !before.has(who))) this.client.subscribe(this, this.subscribed.map(callFor));
  }

  private find(text: string): void {
    this.client.queryQuietly({ type: 'query', what: 'find-profiles', args: { text } }, (answer) => {
      if (answer.type === 'answer') this.found = answer.rows as readonly Profile[];
      this.redraw();
    });
  }
}
