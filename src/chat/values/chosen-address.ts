/** The rules for a pager's address that its person has typed or chosen, and that Synod has not made up. */

import { MADE_UP_BYTES, PAGER_SERVICES, type PagerService } from './pager-services';

const MADE_UP = new RegExp(`^synod-[\\da-f]{${2 * MADE_UP_BYTES}}$`);

/**
 * Whether an address may be a stranger's, so that its person must enter the code from its test page. Only its own person knows
 * a made-up address, so there it is enough to acknowledge that page.
 */
export function needsCode(service: PagerService, address: string): boolean {
  return !PAGER_SERVICES[service].canMakeUpAddress || !MADE_UP.test(address);
}

/** Warns of a chosen address where Synod could have made up a secret one. @returns undefined if the address needs no warning */
export function chosenAddressWarning(service: PagerService, address: string): string | undefined {
  const { canMakeUpAddress, addressName } = PAGER_SERVICES[service];
  if (!canMakeUpAddress || !needsCode(service, address)) return undefined;
  return `Synod did not make up this ${addressName}, and whoever guesses it can read and acknowledge your pages. /pager ${service} replaces it with a secret one.`;
}
