/** A page has one connection, to its door. The door chooses the balancer. */
import type * as Whole from '../../client/session/balancers';

export const connectBalancers: typeof Whole.connectBalancers = ({ transport }, onFrames, onLink) =>
  transport.connectDealer('', onFrames, onLink);

export const balancerKeyOf: typeof Whole.balancerKeyOf = ({ transport }) => transport.keyAt('');
