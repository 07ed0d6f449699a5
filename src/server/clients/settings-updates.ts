/** Sends clients their person's settings, and the chat's name and icon: when a session opens, and after each change. */

import { Branding } from '../../chat/features/pictures';
import { ignores, ownSettings, Settings } from '../../chat/features/settings';
import type { PersonKey } from '../../chat/ids';
import type { Applied } from '../../chat/messages/events';
import { isConversation } from '../../chat/names';
import type { ServerContext } from '../context';
import type { AssignedClient } from './assigned';

/** Sends nothing if the person has never changed a setting, because clients begin with the defaults. */
export function sendSettings(
  { chat, sendToAll }: ServerContext,
  person: PersonKey,
  to: readonly AssignedClient[],
): void {
  if (to.length > 0 && chat.table(Settings).has(person))
    sendToAll(to, { type: 'answer', id: 0, what: 'own-settings', rows: [ownSettings(chat, person)] });
}

/** Call after each round. Clients get names, so a new name of a favourite room or of an ignored person is a change too. */
export function sendChangedSettings(context: ServerContext, { runs, audiences }: Applied): void {
  if (context.chat.table(Branding).changes.length > 0) sendBranding(context, context.clients.all());
  const settings = context.chat.table(Settings);
  if (settings.size === 0) return;
  const people = new Set(settings.changes.map(({ key }) => key));
  for (const [at, { kind, room, author }] of runs.entries()) {
    if (kind !== 'nick' && kind !== 'renamed') continue;
    const isRenamed = kind === 'renamed' || isConversation(room);
    for (const key of audiences[at] ?? []) {
      if (ignores(context.chat, key, author) || (isRenamed && settings.of(key).favourites.includes(room)))
        people.add(key);
    }
  }
  for (const person of people) sendSettings(context, person, [...context.clients.ofPerson(person)]);
}

/** Sends nothing if the chat never had a name or an icon. */
export function sendBranding({ chat, sendToAll }: ServerContext, clients: Iterable<AssignedClient>): void {
  const [rows, to] = [chat.table(Branding).rows(), [...clients].filter(({ person }) => person !== '')];
  if (rows.length > 0 && to.length > 0) sendToAll(to, { type: 'answer', id: 0, what: 'branding', rows });
}
