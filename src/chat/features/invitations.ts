/**
 * Invitations. Whoever is invited is a person at once, with a nick but without a device. The link has the code with which their
 * first device joins, as any other device would (apply-open.ts). If none does in time, the person is forgotten (forgetting.ts).
 */

import { firstOf } from '../../lib/first-of';
import { count, text } from '../../lib/schema';
import type { Request } from '../application';
import { invitationsLeft, OwnBudgets, pathToRoot, refuseTreeShare } from '../budgets';
import { refuseCode, refuseMuted, refuseNewPerson } from '../checks';
import { command, feature, internal, listed, query, type Result } from '../feature';
import { endLink } from '../forgetting';
import { madeUpKey } from '../ids';
import { nickName } from '../names';
import { refuseNick } from '../nicks';
import { isBot, newPerson, type Person } from '../people';
import type { Refusal } from '../refusals';
import type { ChatState } from '../state';
import { excerpt } from '../text';

/** How long a link is valid. */
export const LINK_MS = 7 * 24 * 3600 * 1000;
/** A removed bot keeps its name for good. So a member's bots, with the removed ones, are limited to this many times `invitedPerPerson`. */
const BOT_NAMES_FACTOR = 4;

/** Makes a person for whoever knows the code, of which this is the hash. For somebody who has not joined yet, it replaces the link. */
const invitePerson = command('invite-person', { nick: text, code: text }, (request, { nick, code }): Result => {
  const { application, state, person: inviter, author } = request;
  const known = state.people.get(state.nicks.holderOf(nick) ?? '');
  const key = known?.key ?? madeUpKey('link', author.session, application.round, author.seq);
  const refusal =
    refuseInviter(state, inviter) ??
    (known
      ? refuseAgain(state, inviter, known)
      : (refuseOneMore(request) ?? refuseByTree(state, inviter) ?? refuseNick(state, nick, ''))) ??
    // An import keeps the keys of people, and counts rounds anew.
    refuseCode(state, !known && state.people.has(key) ? '' : code);
  if (refusal) return refusal;
  const until = application.steady + LINK_MS;
  const person = known
    ? state.editPerson(key)
    : state.addPerson({ ...newPerson(key, nickName(nick, state.limits) as string), until });
  // Somebody who was imported has lines, and is never forgotten.
  if (person.until > 0) person.until = until;
  state.setInviter(person, inviter.key);
  state.setCode(person, code, until, inviter.key);
  application.audit(author, `invited ${person.nick}`);
});

/** Takes a link back. If it made the person, the nick is free again. */
const uninvite = command('uninvite', { nick: text }, ({ application, state, person, author }, { nick }): Result => {
  const invited = state.people.get(state.nicks.holderOf(nick) ?? '');
  if (
    !invited ||
    isBot(invited) ||
    (![invited.inviter, invited.codeBy].includes(person.key) && !state.isOperator(person.key))
  ) {
    return { code: 'no-such-person', message: `you have not invited ${excerpt(nick)}` };
  }
  if (invited.code === '' || (invited.codeBy !== person.key && !state.isOperator(person.key))) {
    const what =
      invited.devices.length === 0 ? 'has no link of yours' : 'has joined already; an operator can remove them';
    return { code: 'bad-code', message: `${invited.nick} ${what}` };
  }
  application.audit(author, `took back the link for ${invited.nick}`);
  endLink(application, state.editPerson(invited.key));
});

/** The links for others that one has made and that still work, the latest first; for operators, those of everybody. `by`: a nick. */
const openLinks = query(
  'invitations',
  { name: text, by: text, until: count },
  {
    answer: ({ state, person, limit }) => {
      const all = state.isOperator(person)
        ? [...state.people.values()]
        : state.linksOf(person).flatMap((key) => state.people.get(key) ?? []);
      const open = all.filter(
        ({ key, code, codeBy, codeUntil }) => code !== '' && codeBy !== key && codeUntil > state.steady,
      );
      return firstOf(open, limit, (a, b) => b.codeUntil - a.codeUntil || b.number - a.number).map(
        ({ nick, codeBy, codeUntil }) => ({
          name: nick,
          by: codeBy && state.nickOf(codeBy),
          until: state.time + codeUntil - state.steady,
        }),
      );
    },
    scans: ({ state, person }) => (state.isOperator(person) ? state.people.size : 0),
    format: (rows, _, dateOf) =>
      listed(
        'open invitations',
        rows.map(({ name, by, until }) => `${name}: ${by && `by ${by}, `}until ${dateOf(until)}`),
      ),
  },
);

export const invitations = feature({ commands: [internal(invitePerson), uninvite], queries: [openLinks] });

function refuseInviter(state: ChatState, { key, role }: Person): Refusal | undefined {
  if (role !== 'guest' && !isBot({ role })) return refuseMuted(state, key);
  return { code: 'not-operator', message: `a ${role} cannot invite people` };
}

/** Whoever makes a link can use it. So a member gets a new one only for a plain member whom their own link has made. */
function refuseAgain(
  state: ChatState,
  inviter: Person,
  { nick, role, state: now, ...known }: Person,
): Refusal | undefined {
  const isOperator = state.isOperator(inviter.key);
  if (now === 'invited' && (isOperator || (known.inviter === inviter.key && known.until > 0 && role === 'member')))
    return undefined;
  const advice =
    isOperator && role !== 'guest' && !isBot({ role })
      ? `; for a new link to the same person: synod people recover ${nick}`
      : '';
  return { code: 'nick-in-use', message: `${nick} belongs to somebody else${advice}` };
}

/** Refuses a member one more invitee or bot. Those who were removed or have a budget of their own do not count. Operators can always add one. */
export function refuseOneMore({ application, state, person: { key } }: Request): Refusal | undefined {
  if (state.isOperator(key)) return undefined;
  if (state.isUnlimited(key)) return refuseNewPerson(state, false);
  const { people, limits } = state;
  const most = limits.invitedPerPerson;
  const counted = [...state.inviteesOf(key), ...state.botsOf(key)].filter(
    (one) => state.isLegacy || (people.get(one)?.state !== 'removed' && !state.table(OwnBudgets).has(one)),
  );
  if (counted.length >= most) {
    const why =
      most === 0 ? 'only operators may invite people' : `you have invited ${most} people and bots, the most allowed`;
    return tooManyPeople(`${why}; ask an operator`);
  }
  const table = {
    name: 'accounts',
    code: 'too-many-people',
    capacity: limits.people,
    used: people.size,
    usedBy: () => 1,
  } as const;
  return refuseNewPerson(state, false) ?? refuseTreeShare(application, key, table);
}

/** Refuses a member a bot with a new name. */
export function refuseBotName(state: ChatState, { key }: Person): Refusal | undefined {
  const max = BOT_NAMES_FACTOR * state.limits.invitedPerPerson;
  if (state.botsOf(key).size < max || state.isOperator(key) || state.isUnlimited(key)) return undefined;
  return tooManyPeople(
    `you have made ${max} bots and webhooks, the most allowed; use the name of one that you removed`,
  );
}

/** Invitations count against everybody above the inviter in their invitation tree, too. */
function refuseByTree(state: ChatState, { key }: Person): Refusal | undefined {
  if (state.isLegacy || state.isOperator(key) || state.isUnlimited(key) || invitationsLeft(state, key) > 0)
    return undefined;
  const root = pathToRoot(state, key).at(-1) ?? key;
  const others = root === key ? 'the people whom you invited' : `${state.nickOf(root)} and their invitees`;
  return tooManyPeople(
    `you have no invitations left, as you share them with ${others}; ask an admin to invite this person`,
  );
}

function tooManyPeople(message: string): Refusal {
  return { code: 'too-many-people', message };
}
