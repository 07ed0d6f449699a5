/** The words with which the terminal and the web app guide a person through setting up a pager. */

import type { RowOf } from '../../chat/api/queries';
import { PAGER_SERVICES } from '../../chat/values/pager-services';

export type PagerRow = RowOf<'pagers'>;

export const NO_PAGER_SERVICE =
  'This chat has no pager service. Whoever runs it can add one under "pagers" in cluster.json.';

const STATES: Readonly<Record<PagerRow['status'], string>> = {
  none: 'Not set up',
  testing: 'Sending the test page…',
  unconfirmed: 'Waiting for you to confirm the test page',
  ready: 'Ready',
  failing: 'Failing',
};

export function formatPagerState({ status, problem }: PagerRow): string {
  return problem ? `${STATES[status]}: ${problem}` : STATES[status];
}

/** What a person must do to confirm a new pager. */
export function howToConfirm({ service, awaitsCode }: PagerRow, hasQrCode: boolean): string {
  const { title, addressName, canMakeUpAddress } = PAGER_SERVICES[service];
  if (!canMakeUpAddress) return 'Enter the code from the test page within an hour.';
  const scan = hasQrCode ? ', or scan the QR code' : '';
  const step = awaitsCode ? 'enter the code from the test page' : 'acknowledge the test page there';
  return `Subscribe to this ${addressName} in the ${title} app${scan}. Then ${step}, within an hour.`;
}
