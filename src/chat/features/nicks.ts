/** Taking, releasing and offering nicks. claims.ts says whom a nick belongs to. */
import { flag, text } from '../../lib/schema';
import { refusePosting } from '../checks';
import { type Claim, claimNick, keyOf, noSuchPerson, refuseNick } from '../claims';
import type { Refusal } from '../events';
import { command, event, feature, listed, query, type Result } from '../feature';
import { fold, nickName } from '../names';
import type { Person } from '../people';
import { excerpt } from '../text';

const takeNick = command('nick', { nick: text }, ({ application, state, person, author }, { nick }): Result => {
  const refusal = refuseNick(state, nick, person.key);
  if (refusal) return refusal;
  const shown = nickName(nick, state.limits) as string;
  const blocked = shown === person.nick ? undefined : refusePosting(application, person.key, person.rooms.keys());
  if (blocked) return blocked;
  claimNick(application, person.key, shown);
  if (shown !== person.nick) application.rename(person, shown, author);
});

/** Releases a nick that the person owns: anybody can take it then. */
const release = command('release', { nick: text }, ({ state, person }, { nick }): Result => {
  const claim = state.claims.of(nick);
  if (claim?.key !== person.key) return notYours(nick);
  const refusal = refusePresent(person, claim);
  if (!refusal) state.removeClaim(claim);
  return refusal;
});

/** Offers a nick that the person owns to somebody else, who owns it after taking it with `nick`. `to`: a key or a nick. */
const give = command('give', { nick: text, to: text }, ({ state, person }, offer): Result => {
  const claim = state.claims.of(offer.nick);
  if (claim?.key !== person.key) return notYours(offer.nick);
  const to = keyOf(state, offer.to);
  if (to === undefined) return noSuchPerson(offer.to);
  const refusal = refusePresent(person, claim);
  if (refusal) return refusal;
  const alike = [...state.claims.lookalikes(claim.nick)].find(({ nick, key }) => nick !== claim.nick && key !== to);
  if (alike) {
    const message = `${claim.nick} looks like ${alike.nick}, which is yours too; /release that one first`;
    return { code: 'nick-in-use', message };
  }
  state.setClaim({ ...claim, offered: to });
});

/** The nicks that the person owns or is offered. `offeredTo`: a key; '' for nobody. */
const ownNicks = query(
  'nicks',
  { name: text, own: flag, offeredTo: text },
  {
    answer: ({ state, person, limit }) =>
      [...state.claims]
        .filter(({ key, offered }) => key === person || offered === person)
        .slice(0, limit)
        .map(({ nick, key, offered }) => ({
          name: nick,
          own: key === person,
          offeredTo: offered === key ? '' : offered,
        })),
    scans: ({ state }) => state.claims.size,
    words: (rows) =>
      listed(
        'your nicks',
        rows.map(({ name, own, offeredTo }) =>
          offeredTo === '' ? name : `${name}: offered to ${own ? offeredTo : 'you: /nick takes it'}`,
        ),
      ),
  },
);

export const nicks = feature({
  commands: [takeNick, release, give],
  events: [event('nick', { words: ({ nick, text }) => `${nick} is now called ${text}` })],
  queries: [ownNicks],
});

/** Refuses to part with the nick by which a person is called now. */
function refusePresent({ nick }: Person, claim: Claim): Refusal | undefined {
  if (fold(claim.nick) !== fold(nick)) return undefined;
  return { code: 'nick-in-use', message: `you are called ${nick}; take another /nick first` };
}

function notYours(nick: string): Refusal {
  return { code: 'not-your-nick', message: `${excerpt(nick)} is not your nick` };
}
