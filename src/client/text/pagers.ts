/** The words with which the terminal and the web app guide a person through setting up a pager. */

import type { RowOf } from '../../chat/api/queries';
import { PAGER_SERVICES } from '../../chat/values/pager-services';

export type PagerRow = RowOf<'pagers'>;

export const NO_PAGER_SERVICE =
  'This chat has no pager service. Whoever runs it can add one under "pagers" in cluster.json.';

const STATES: Readonly<Record<PagerRow['status'], string>> = {
  none: 'Not set up',
  testing: 'Sending the test page…',
  unconfirmed: 'Waiting for you to acknowledge the test page',
  ready: 'Ready',
  failing: 'Failing',
};

export function formatPagerState({ status, problem }: PagerRow): string {
  return problem ? `${STATES[status]}: ${problem}` : STATES[status];
}

/** What a person must do on their phone to confirm a new pager. */
export function howToConfirm({ service }: PagerRow, hasQrCode: boolean): string {
  const { title, addressName, canMakeUpAddress } = PAGER_SERVICES[service];
  if (!canMakeUpAddress) return 'Acknowledge the test page on your phone within an hour.';
  const scan = hasQrCode ? ', or scan the code' : '';
  return `Subscribe to this ${addressName} in the ${title} app${scan}. Then acknowledge the test page there, within an hour.`;
}
