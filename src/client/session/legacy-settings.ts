/** Version 0.2.0 kept keywords and ignored people on each device. They are added to the person's settings once. */

import type { Command } from '../../chat/commands';
import type { LegacyPreferences } from '../../config/preferences';
import type { Requests } from './requests';

/** The refusals that a later attempt would get too. */
const FINAL = ['no-such-nick', 'bad-nick', 'bad-text', 'text-too-long', 'list-full', 'not-allowed'];

/** @returns a notice for each item that was refused; undefined if it has to be tried again, as during an upgrade of the servers */
export async function migrateSettings(
  session: Pick<Requests, 'post'>,
  { highlights = [], ignored = [] }: LegacyPreferences,
): Promise<readonly string[] | undefined> {
  const items: readonly (readonly [string, Command])[] = [
    ...highlights.map((text) => [`${text} is no longer a keyword`, { type: 'keyword', text, on: true }] as const),
    ...ignored.map((nick) => [`${nick} is no longer ignored`, { type: 'ignore', nick, on: true }] as const),
  ];
  const notices: string[] = [];
  for (const [loss, command] of items) {
    const outcome = await session.post(command);
    if (outcome.type !== 'error') continue;
    if (!FINAL.includes(outcome.code)) return undefined;
    notices.push(`${loss}: ${outcome.message}`);
  }
  return notices;
}
