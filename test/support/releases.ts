/** Which releases the tests of compatibility use. A release is recorded once, when it is made (CONTRIBUTING.md). */
import { VERSION } from '../../src/lib/version';

/** The release from which this build must be able to upgrade without downtime. */
export const PREVIOUS_RELEASE = '0.5.0';

/** The latest recorded release. Between releases, the version in package.json ends with `-dev` and is not recorded. */
export const LATEST_RELEASE = VERSION.endsWith('-dev') ? PREVIOUS_RELEASE : VERSION;
