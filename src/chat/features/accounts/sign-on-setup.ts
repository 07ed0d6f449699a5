/**
 * Supports the admins who set up single sign-on (ADR 56): the command that accepts a changed issuer, and the facts that
 * `synod doctor` reports.
 */
import { count, listOf, text, textTo } from '../../../lib/schema';
import { feature, gatewayCommand, query } from '../../rules/feature';
import { Identities, IdentityProvider, issuerOfLinks, signInRules, undecidedIssuers } from '../../rules/identity-state';
import { ISSUER } from '../../values/access-rules';
import { MAX_LACK_UNITS } from '../../values/limits';
import { refuse } from '../../values/refusals';
import { type AdminResult, adminCommand } from '../rooms/moderation';

const reportRefusal = gatewayCommand(
  'report-refusal',
  { lack: textTo(MAX_LACK_UNITS) },
  ({ state }, { lack }): undefined => {
    state.table(IdentityProvider).merge({ lack, lackedAt: state.time });
  },
);

const acceptIssuer = adminCommand('accept-issuer', { sameAs: ISSUER }, ({ state }, { sameAs }): AdminResult => {
  const { issuer } = signInRules(state);
  const links = state.table(Identities).rows();
  if (sameAs !== '' && !links.some((link) => link.issuer === sameAs)) return refuse('unused-issuer');
  if (sameAs !== '' && issuer === '') return refuse('unknown-provider');
  // Mark the identity provider as possibly faulty. After moving to a new issuer URL, it may refuse the refresh tokens
  // that it issued before, and those refusals must not suspend anybody.
  state.table(IdentityProvider).merge({ acceptedIssuer: issuer, sameAs, suspectedAt: state.monotonicTime });
  return `accepted the issuer ${issuer}, with ${sameAs === '' ? 'new accounts' : `the accounts of ${sameAs}`}`;
}).publish('say which former issuer had the same accounts as the present one, or none; for admins');

const health = query('sign-on-health', {
  summary: 'how many linked people with access can be checked, and why sign-ins are refused',
  row: { linked: count, checked: count, undecided: listOf(ISSUER), lack: text, at: count },
  isForGateways: true,
  answer: ({ state }) => {
    const issuer = issuerOfLinks(state);
    const links = state.table(Identities).rows();
    const active = links.filter((one) => !one.standing.isSuspended && state.people.get(one.person)?.state === 'active');
    const checked = active.filter((one) => one.issuer === issuer && one.token !== '' && one.standing.graceUntil === 0);
    const { lack, lackedAt: at } = state.table(IdentityProvider).of();
    return [{ linked: active.length, checked: checked.length, undecided: undecidedIssuers(state), lack, at }];
  },
  format: () => [],
});

export const signOnSetup = feature({
  commands: [reportRefusal, acceptIssuer],
  queries: [health],
  access: { accounts: ['accept-issuer'] },
});
