/** The contents of the pane that `/pager` opens: the state of each pager, and what to do next. Pure. */

import { chosenAddressWarning } from '../../chat/values/chosen-address';
import { PAGER_SERVICES } from '../../chat/values/pager-services';
import { formatPagerState, howToConfirm, NO_PAGER_SERVICE, type PagerRow } from '../../client/text/pagers';
import { printableLine, wrap } from '../state/cells';
import { qrRows } from './qr-code';
import { BLACK_ON_WHITE, SGR } from './style';

/** A QR code stands beside its text, so that it fits a window of 24 rows. It is left out if less than this width remains. */
const MIN_TEXT_CELLS = 30;

/** @param unicode whether the terminal has the characters for a QR code */
export function pagerRows(pagers: readonly PagerRow[], width: number, unicode: boolean): readonly string[] {
  if (pagers.length === 0) return wrap(NO_PAGER_SERVICE, width, '');
  // A pager that waits for its confirmation comes first, so that its QR code is not cut off.
  const sorted = pagers.toSorted((a, b) => Number(isNew(b)) - Number(isNew(a)));
  return sorted.flatMap((pager) => [...rowsOf(pager, width, unicode), '']);
}

function isNew({ status, isConfirmed }: PagerRow): boolean {
  return status !== 'none' && !isConfirmed;
}

function rowsOf(pager: PagerRow, width: number, unicode: boolean): readonly string[] {
  const { service, subscribeUrl } = pager;
  const code = unicode && subscribeUrl && isNew(pager) ? qrRows(subscribeUrl, width - MIN_TEXT_CELLS) : [];
  const blank = code[0] ? ' '.repeat(code[0].length) : '';
  const wrapped = (line: string) => wrap(` ${printableLine(line)}`, width - blank.length, ' ');
  const heading = wrapped(`${PAGER_SERVICES[service].title}: ${formatPagerState(pager)}`);
  const text = [
    ...heading.map((row) => SGR.bold + row + SGR.reset),
    ...stepsOf(pager, code.length > 0).flatMap(wrapped),
  ];
  return Array.from(
    { length: Math.max(code.length, text.length) },
    (_, at) => (code[at] ? BLACK_ON_WHITE + code[at] + SGR.reset : blank) + (text[at] ?? ''),
  );
}

function stepsOf(pager: PagerRow, hasQrCode: boolean): readonly string[] {
  const { service, status, isConfirmed, serverUrl, address, phoneSetting } = pager;
  const { addressName, canMakeUpAddress } = PAGER_SERVICES[service];
  if (status === 'none')
    return [`To set it up, enter /pager ${service}${canMakeUpAddress ? '' : ` and your ${addressName}`}`];
  const warning = address && chosenAddressWarning(service, address);
  return [
    ...(warning ? [warning] : []),
    ...(isConfirmed ? [] : [howToConfirm(pager, hasQrCode)]),
    ...(pager.awaitsCode ? ['/pager CODE confirms it.'] : []),
    ...(serverUrl ? [`server: ${serverUrl}`] : []),
    ...(address ? [`${addressName}: ${address}`] : []),
    phoneSetting,
    `${isConfirmed ? 'Silence your phone, and /test it. ' : ''}/pager ${service} off removes it.`,
  ];
}
