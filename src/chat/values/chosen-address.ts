/** The warning about a pager's address that its person has chosen, although Synod could have made up a secret one. */

import { MADE_UP_BYTES, PAGER_SERVICES, type PagerService } from './pager-services';

const MADE_UP = new RegExp(`^synod-[\\da-f]{${2 * MADE_UP_BYTES}}$`);

/** @returns undefined if the address needs no warning */
export function chosenAddressWarning(service: PagerService, address: string): string | undefined {
  const { canMakeUpAddress, addressName } = PAGER_SERVICES[service];
  if (!canMakeUpAddress || MADE_UP.test(address)) return undefined;
  return `Synod did not make up this ${addressName}, and whoever guesses it can read and acknowledge your pages. /pager ${service} replaces it with a secret one.`;
}
