/** Join links: one link for a whole team. Unlike an invitation it names nobody, and each newcomer chooses a username. */

import { counted } from '../../../lib/format';
import { count, flag, listOf, oneOf, text } from '../../../lib/schema';
import { feature, listed, query } from '../../rules/feature';
import { refuseOtherSignIn } from '../../rules/identity-state';
import { onlyAdminsMay, refuseCode } from '../../rules/preconditions';
import { type Credential, Credentials } from '../../state/credentials';
import type { ChatState } from '../../state/state';
import { DAY_MS, JOIN_LINK_FIELDS, JOIN_LINKS } from '../../values/limits';
import { refuse } from '../../values/refusals';
import { type JoinLink, JoinLinks, roomsOfLink, statusOfLink } from '../credentials/join-link-table';
import { issue } from '../credentials/sign-in';
import { type AdminResult, adminCommand } from '../rooms/moderation';

const credentialOf = (state: ChatState, { code }: JoinLink) => state.credentialWithHash(code) as Credential;

const add = adminCommand(
  'add-join-link',
  { ...JOIN_LINK_FIELDS, code: text },
  ({ application, state, person, credential }, { days, uses, rooms: names, code }): AdminResult => {
    const refusal = refuseOtherSignIn(state, 'member') ?? refuseCode(state, code);
    if (refusal) return refusal;
    const missing = names.find((name) => !state.roomNamed(name));
    if (missing !== undefined) return refuse('no-room-for-link', missing);
    const table = state.table(JoinLinks);
    const links = table.rows();
    if (links.length >= JOIN_LINKS.maxLinks) {
      const ended = links.find((link) => !state.isUsable(credentialOf(state, link)));
      if (!ended) return refuse('too-many-join-links', links.length);
      table.delete(ended.code);
      state.table(Credentials).deleteAll([credentialOf(state, ended)]);
    }
    const found = [...new Set(names.flatMap((name) => state.roomNamed(name) ?? []))];
    const rooms = found.map(({ key, options }) => ({ room: key, wasPrivate: options.includes('invite-only') }));
    const number = (links.at(-1)?.number ?? 0) + 1;
    const expiry = state.expiryIn(days * DAY_MS);
    issue(application, credential, { kind: 'join link', owner: person.key, hash: code, expiry, usesLeft: uses });
    table.put({ number, code, maxUses: uses, rooms, joined: [] });
    const terms = [counted(uses, 'use'), counted(days, 'day'), ...found.map(({ name }) => `#${name}`)];
    return `created join link ${number}: ${terms.join(', ')}`;
  },
);

const revoke = adminCommand('revoke-join-link', { number: count }, ({ state }, { number }): AdminResult => {
  const table = state.table(JoinLinks);
  const link = table.rows().find((one) => one.number === number);
  if (!link) return refuse('no-such-join-link', number);
  state.revoke(credentialOf(state, link));
  return `revoked join link ${number}`;
}).publish('revoke a join link; the people who came by it stay; for admins');

const list = query('join-links', {
  summary: 'the join links, newest first, each with the people who came by it; for admins',
  row: {
    number: count,
    status: oneOf(['open', 'revoked', 'used up', 'expired']),
    by: text,
    until: count,
    maxUses: count,
    rooms: listOf(text),
    joined: listOf(text),
  },
  answer: ({ state, actor }) => {
    if (!state.actsAsAdmin(actor)) return onlyAdminsMay(state, actor, 'see join links');
    const table = state.table(JoinLinks);
    return table
      .rows()
      .toReversed()
      .map((link) => ({
        number: link.number,
        status: statusOfLink(state, credentialOf(state, link)),
        by: state.nickOf(credentialOf(state, link).owner),
        until: Math.max(0, state.expiryOf(credentialOf(state, link))),
        maxUses: link.maxUses,
        rooms: roomsOfLink(state, link).map((room) => state.nameOf(room)),
        joined: link.joined.flatMap((number) => state.personNumbered(number)?.nick ?? []),
      }));
  },
  format: (rows, _, dateOf) =>
    listed('join links', rows, ({ number, status, by, until, maxUses, rooms, joined }) => [
      `${number}: ${status === 'open' ? `open until ${dateOf(until)}` : status}, created by ${[by, ...rooms].join(', #')}`,
      `   ${joined.length} of ${maxUses} joined${joined.length > 0 ? ': ' : ''}${joined.join(', ')}`,
    ]),
});

function dropRoom(state: ChatState, key: string): void {
  for (const link of state.table(JoinLinks).rows()) {
    const rooms = link.rooms.filter(({ room }) => room !== key);
    if (rooms.length < link.rooms.length) state.table(JoinLinks).put({ ...link, rooms });
  }
}

const removalEffect = query('removal-effect', {
  summary: 'whether removing a person ends all open join links, which it always does; for admins',
  row: { endsLinks: flag },
  answer: ({ state, actor }) =>
    state.actsAsAdmin(actor) ? [{ endsLinks: true }] : onlyAdminsMay(state, actor, 'see join links'),
  format: () => ['a removal ends all join links'],
});

export const joinLinks = feature({
  commands: [add, revoke],
  queries: [list, removalEffect],
  tables: [JoinLinks],
  triggers: { roomDeleted: dropRoom, roomRemoved: dropRoom },
  access: { accounts: ['add-join-link', 'revoke-join-link'] },
});
