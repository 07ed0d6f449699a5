/** Tells one IRC client who is online (MONITOR), who is away (away-notify) and who has a new name (setname). */

import type { Profile } from '../../chat/features/profiles/profiles';
import { fold } from '../../chat/values/names';
import type { RoomEvent } from '../../client/session/events';
import type { Author } from '../../client/text/names';
import { setBounded } from '../../lib/bounded-map';
import type { Connection } from './connection';
import { RPL } from './numerics';

const MAX_NAMES = 64;

export class Presence {
  /** The client's MONITOR list, by case-folded nick. */
  readonly monitored = new Map<string, string>();
  /** The monitored nicks that have been reported to the client as online. */
  private readonly online = new Set<string>();
  private refreshes = 0;
  /** The nick and text of the last AWAY sent to the client, to suppress duplicates. */
  private lastAway = '';
  /** The display names last sent with SETNAME, by user ID, to suppress duplicates. */
  private readonly names = new Map<number, string>();
  /** The user's own display name, for their JOIN lines. */
  ownName = '';

  constructor(private readonly connection: Connection) {}

  /** Asks the servers for the presence events of the nicks on the MONITOR list. */
  subscribe(): void {
    this.connection.session.watch([...this.monitored.values()]);
  }

  /** Reports the presence changes missed during an outage, by querying each nick on the MONITOR list. A new call cancels a running one. */
  async refreshMonitored(): Promise<void> {
    const refresh = ++this.refreshes;
    for (const [key, nick] of this.monitored) {
      const answer = await this.connection.session.sendQuery({ type: 'query', what: 'whois', args: { nick } });
      if (refresh !== this.refreshes || (answer.type === 'error' && answer.code !== 'not-found')) return;
      const [found] = answer.type === 'answer' && answer.what === 'whois' ? answer.rows : [];
      if (!found?.online) this.reportOffline(nick);
      else if (this.monitored.has(key) && !this.online.has(key)) this.reportOnline({ nick, author: found.person });
    }
  }

  /** Subscribes to changes of profiles, if the client shows real names. */
  async watchNames(): Promise<void> {
    const { capabilities, session } = this.connection;
    if (capabilities.has('setname') || capabilities.has('extended-join'))
      for (const own of (await session.query('profiles')) ?? []) this.onProfile(own);
  }

  onProfile({ nick, person, name }: Profile, outside = false): void {
    const { connection } = this;
    const isOwn = person === connection.person;
    if (isOwn) this.ownName = name;
    if (!connection.capabilities.has('setname') || name === (this.names.get(person) ?? '')) return;
    if (isOwn || !outside || this.follows(nick)) this.reportName({ nick, author: person }, name);
  }

  reportName(who: Author, name: string, reply = this.connection.unlabeled): void {
    setBounded(this.names, who.author ?? 0, name, MAX_NAMES);
    reply.send({ source: this.connection.cache.sourceOf(who), command: 'SETNAME', params: [name || who.nick] });
  }

  unmonitor(nicks: readonly string[]): void {
    for (const nick of nicks.map(fold)) {
      this.monitored.delete(nick);
      this.online.delete(nick);
    }
    this.subscribe();
  }

  /** Whether the client gets a user's AWAY and SETNAME even if they share no room. */
  follows(nick: string): boolean {
    return this.connection.capabilities.has('extended-monitor') && this.monitored.has(fold(nick));
  }

  /** Handles a presence event: a user came online, went offline, set their away status or changed their nick. */
  onChange({ event, nick, author, text, before, outside }: RoomEvent): void {
    const who = { nick, author };
    if (before !== undefined) return this.onNickChange(before, who);
    if (event === 'offline') this.reportOffline(nick);
    else if (this.monitored.has(fold(nick)) && !this.online.has(fold(nick))) return this.reportOnline(who);
    if (author === this.connection.person || author === undefined || (outside && !this.follows(nick))) return;
    // Offline users stay in their rooms. IRC cannot express that, so they are shown as away.
    this.reportAway(who, { online: '', offline: 'offline', away: text }[event as 'online' | 'offline' | 'away']);
  }

  onJoin(who: Author): void {
    const { cache, byPerson } = this.connection.gateway;
    const away = cache.awayOf(who.author ?? 0);
    this.lastAway = '';
    // Send the cached away status only for users of this gateway. For other users, a separate presence event follows.
    if (away !== '' && byPerson.has(who.author ?? 0)) this.reportAway(who, away);
  }

  /** Sends MONITOR updates for a nick change: the old nick is offline, and the new one is online. */
  onNickChange(before: string, who: Author): void {
    const after = fold(who.nick);
    if (fold(before) === after) return;
    this.reportOffline(before);
    if (this.monitored.has(after) && !this.online.has(after)) this.reportOnline(who);
  }

  reportOnline(who: Author, reply = this.connection.unlabeled): void {
    this.online.add(fold(who.nick));
    reply.numeric(RPL.MONONLINE, this.connection.cache.sourceOf(who));
  }

  reportOffline(nick: string): void {
    if (this.online.delete(fold(nick))) this.connection.unlabeled.numeric(RPL.MONOFFLINE, nick);
  }

  /**
   * Tells the client that a user is away or back.
   * @param text the away message; '' if the user is back
   */
  private reportAway(who: Author, text: string): void {
    const { connection } = this;
    const away = `${who.nick} ${text}`;
    if (!connection.capabilities.has('away-notify') || (text !== '' && away === this.lastAway)) return;
    this.lastAway = away;
    connection.write({ source: connection.cache.sourceOf(who), command: 'AWAY', params: text === '' ? [] : [text] });
  }
}
