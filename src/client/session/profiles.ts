/**
 * A read-through cache of profiles (ADR 57). A view looks up the people that it draws. The cache fetches those that it lacks, in
 * batches, and then has the view drawn again. So a client fetches what it shows, however many people the chat has.
 */

import type { Profile } from '../../chat/features/profiles';
import { MAX_PROFILE_NICKS } from '../../chat/limits';
import { fold } from '../../chat/names';
import type { QueryCall } from '../../chat/queries';
import { isSendableName } from '../../config/client-limits';

/** A view of the cache. Each change gives a new object, so comparing two shows whether to draw again. */
export interface ProfileLookup {
  /** A person's profile; undefined until it is fetched. @param person their number, if known: nicks can change owners */
  of(nick: string, person?: number): Profile | undefined;
  /** The cached profiles by case-folded nick. @param text also fetches those whose name or nick contains this text */
  search(text?: string): ReadonlyMap<string, Profile>;
}

export interface ProfileSource {
  /** @param then receives no rows if the query fails */
  fetch(query: QueryCall, then: (rows: readonly Profile[]) => void): void;
  soon(task: () => void): void;
  onChange(profiles: ProfileLookup): void;
}

export class ProfileCache {
  private readonly byNick = new Map<string, Profile>();
  private readonly byNumber = new Map<number, Profile>();
  /** The nicks and the search texts that were requested since the last `refresh`. */
  private readonly requested = { nicks: new Set<string>(), texts: new Set<string>() };
  private waiting = { nicks: [] as string[], texts: [] as string[] };
  private isFetching = false;

  constructor(private readonly source: ProfileSource) {}

  /** Call when changes may have been missed. Profiles are shown until they are fetched again, unless the log was replaced. */
  refresh(isOtherLog = false): void {
    for (const set of Object.values(this.requested)) set.clear();
    this.waiting = { nicks: [], texts: [] };
    if (isOtherLog) for (const map of [this.byNick, this.byNumber]) map.clear();
    this.add([]);
  }

  /** Fetches a profile again when it is next looked up. Somebody who joins a room may be new, or newly visible to a guest. */
  expire(nick: string): void {
    this.requested.nicks.delete(fold(nick));
  }

  /** Stores profiles. The view is not drawn again between the batches of a long list. */
  add(rows: readonly Profile[]): void {
    const { byNick, byNumber } = this;
    for (const row of rows) {
      const former = fold(byNumber.get(row.person)?.nick ?? '');
      if (byNick.get(former)?.person === row.person) byNick.delete(former);
      byNick.set(fold(row.nick), row);
      byNumber.set(row.person, row);
    }
    if (this.waiting.nicks.length > 0) return;
    this.source.onChange({
      of: (nick, person) => {
        const found = person === undefined ? byNick.get(fold(nick)) : byNumber.get(person);
        this.request('nicks', fold(found?.nick ?? nick));
        return found;
      },
      search: (text) => {
        if (text) this.request('texts', text);
        return byNick;
      },
    });
  }

  private request(kind: 'nicks' | 'texts', key: string): void {
    if (key === '' || !isSendableName(key) || this.requested[kind].has(key)) return;
    this.requested[kind].add(key);
    if (this.waiting[kind].push(key) === 1) this.source.soon(() => this.fetchNext());
  }

  /** Sends one query at a time. The latest requests come first, because they are the ones on screen. */
  private fetchNext(): void {
    const { nicks, texts } = this.waiting;
    if (this.isFetching || nicks.length + texts.length === 0) return;
    const text = texts.pop();
    const query: QueryCall = text
      ? { what: 'find-profiles', args: { text } }
      : { what: 'profiles', args: { nicks: nicks.splice(-MAX_PROFILE_NICKS) } };
    this.isFetching = true;
    this.source.fetch(query, (rows) => {
      this.isFetching = false;
      this.add(rows);
      this.fetchNext();
    });
  }
}
