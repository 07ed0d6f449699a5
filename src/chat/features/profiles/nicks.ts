/** Changing one's nick. The old nick becomes available immediately. */
import { text } from '../../../lib/schema';
import { command, event, feature, type Result } from '../../rules/feature';
import { refuseNick } from '../../rules/nicks';
import { refuseMuted } from '../../rules/preconditions';
import { nickName } from '../../values/names';

const takeNick = command('nick', { nick: text }, ({ application, state, person, author }, { nick }): Result => {
  const shown = nickName(nick, state.limits);
  if (shown === person.nick) return undefined;
  const refusal = refuseNick(state, nick, person.key) ?? refuseMuted(state, person.key);
  if (!refusal) application.rename(person, shown as string, author);
  return refusal;
}).publish('change your username');

/** Guests may not change their nick, because the refusal of a taken nick would reveal who has an account. */
export const nicks = feature({
  commands: [takeNick],
  events: [event('nick', { format: ({ nick, text }) => `${nick} is now called ${text}` })],
});
