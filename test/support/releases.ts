/** Which releases the tests of compatibility use. A release is recorded once, when it is made (CONTRIBUTING.md). */
import { VERSION } from '../../src/lib/version';

/** The release from which this build must be able to upgrade without downtime. */
export const PREVIOUS_RELEASE = '0.6.0';

/** The latest recorded release. Between releases, the version in package.json ends with `-dev` and is not recorded. */
export const LATEST_RELEASE = VERSION.endsWith('-dev') ? PREVIOUS_RELEASE : VERSION;

/** The protocol versions of releases, for tests of the rules that replay their stored rounds. */
export const VERSION_0_5 = 20;
export const VERSION_0_6 = 21;
